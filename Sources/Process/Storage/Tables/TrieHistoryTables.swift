internal import Primitives

/// The tries of the past, as they were at some heights: checkpoints.
///
/// The history of accounts and words gives the tries of every other height, by undoing the few blocks between it and
/// the next checkpoint.
///
/// Rows are grouped into segments of consecutive checkpoints. A flush writes only to the last segment, so its writes do
/// not scatter over the whole history. A read probes each later segment until it finds a whole node.
final class TrieHistoryTables {
    struct Checkpoint {
        let height: Height
        /// The root as it was computed: a lax council may have sealed a header that names another.
        let root: Hash32
        /// Its place among the versions of each node: the height, and more where the chain has gone back.
        let moment: Height
    }

    /// On average, one of this many versions of a node is kept whole. That limits the deltas that a read applies.
    static let versionsPerWholeNode: UInt64 = 16
    /// A segment is closed once it has this many rows, about 15 MB.
    static let segmentRowsMax = 1 << 17
    /// Has the rows from before version 5, and the checkpoints that are added below them.
    static let migratedSegment: Int64 = 0

    private let writeNode, addNode, readNodes, findSegment, extendSegment, addSegment: Statement
    private let closeSegments, pruneNodes, pruneSegments, pruneCheckpoints, findUnneededSegment: Statement
    private let writeCheckpoint, nextCheckpoint, lastCheckpoint, laterSegment: Statement
    private let forgetNodes, forgetCheckpoints, forgetRollbacks, writeRollback, readLead: Statement

    init(_ database: Database) {
        writeNode = database.prepare(
            "INSERT OR REPLACE INTO trie_deltas(segment, owner, path, height, node) VALUES (?1, ?2, ?3, ?4, ?5)")
        addNode = database.prepare(
            "INSERT OR IGNORE INTO trie_deltas(segment, owner, path, height, node) VALUES (?1, ?2, ?3, ?4, ?5)")
        readNodes = database.prepare(
            """
            SELECT node FROM trie_segments CROSS JOIN trie_deltas
            WHERE last > ?3 AND segment = id AND owner = ?1 AND path = ?2 AND height > ?3 ORDER BY id, height
            """)
        findSegment = database.prepare(
            "SELECT id FROM trie_segments WHERE id = (SELECT max(id) FROM trie_segments) AND last = ?1")
        laterSegment = database.prepare("SELECT last FROM trie_segments ORDER BY id DESC LIMIT 1 OFFSET ?1")
        findUnneededSegment = database.prepare("SELECT id FROM trie_segments WHERE last <= ?1")
        extendSegment = database.prepare(
            """
            UPDATE trie_segments SET last = ?1, room = room - ?2
            WHERE id = (SELECT max(id) FROM trie_segments) AND room > 0 RETURNING id
            """)
        addSegment = database.prepare(
            "INSERT INTO trie_segments(first, last, room) VALUES (?1, ?1, \(Self.segmentRowsMax) - ?2) RETURNING id")
        closeSegments = database.prepare("UPDATE trie_segments SET room = 0 WHERE first <= ?1 AND room > 0")
        pruneNodes = database.prepare(
            """
            DELETE FROM trie_deltas WHERE (segment, owner, path, height) IN (
                SELECT segment, owner, path, height FROM trie_deltas
                WHERE segment <= (SELECT max(id) FROM trie_segments WHERE last <= ?1) LIMIT ?2)
            """)
        pruneSegments = database.prepare(
            "DELETE FROM trie_segments WHERE last <= ?1 AND NOT EXISTS (SELECT 1 FROM trie_deltas WHERE segment = id)")
        pruneCheckpoints = database.prepare("DELETE FROM trie_checkpoints WHERE height < ?1")
        writeCheckpoint = database.prepare(
            "INSERT OR REPLACE INTO trie_checkpoints(height, root) VALUES (?1, ?2)")
        nextCheckpoint = database.prepare(
            "SELECT height, root, \(Self.lead) FROM trie_checkpoints WHERE height >= ?1 ORDER BY height LIMIT 1")
        lastCheckpoint = database.prepare(
            "SELECT height, root, \(Self.lead) FROM trie_checkpoints WHERE height <= ?1 ORDER BY height DESC LIMIT 1")
        forgetNodes = database.prepare(
            """
            DELETE FROM trie_deltas WHERE segment IN (SELECT id FROM trie_segments WHERE last > ?3)
                AND owner = ?1 AND path = ?2 AND height > ?3
            """)
        forgetCheckpoints = database.prepare("DELETE FROM trie_checkpoints WHERE height > ?1")
        forgetRollbacks = database.prepare("DELETE FROM rewinds WHERE height >= ?1")
        writeRollback = database.prepare("INSERT INTO rewinds(height, lead) VALUES (?1, ?2)")
        readLead = database.prepare("SELECT lead FROM rewinds WHERE height <= ?1 ORDER BY height DESC LIMIT 1")
    }

    /// How much higher the checkpoint of a row stands than its height says.
    private static let lead = """
        coalesce((SELECT lead FROM rewinds WHERE rewinds.height <= trie_checkpoints.height
            ORDER BY rewinds.height DESC LIMIT 1), 0)
        """

    /// The segment for about `rowCount` rows at `moment`, which is not below any earlier one. Each step of a flush gets the
    /// same segment, also after a crash.
    func segment(for moment: Height, rowCount: Int) throws(StorageError) -> Int64 {
        var id: Int64? = try findSegment.bind(1, moment).first { $0.int64(0) }
        for statement in [extendSegment, addSegment] where id == nil {
            try statement.bind(1, moment).bind(2, Int64(rowCount)).rows { row in
                id = row.int64(0)
                return true
            }
        }
        guard let id else { preconditionFailure("an insert returns its row") }
        return id
    }

    /// Keeps the row at `columns` for the checkpoints below `moment`, at which it is replaced. Nil is no row.
    ///
    /// - Parameter later: What takes its place; nil for nothing, or to keep it whole.
    func write(
        _ node: Bytes?, at columns: TrieColumns, in segment: Int64, below moment: Height, before later: Bytes? = nil
    ) throws(StorageError) {
        try bind(node, to: writeNode, at: columns, in: segment, below: moment, before: later).run()
    }

    /// As `write`, for a row that the flush may have replaced before: after a bucket was split, or if an earlier
    /// release has begun the flush. The first version then stays, and is encoded against `new`.
    func keep(
        _ old: Bytes?, at columns: TrieColumns, in segment: Int64, below moment: Height, before new: Bytes?
    ) throws(StorageError) {
        if try bind(old, to: addNode, at: columns, in: segment, below: moment, before: new).runAndCheckChange() {
            return
        }
        try write(node(at: columns, moment - 1, latest: old), at: columns, in: segment, below: moment, before: new)
    }

    private func bind(
        _ node: Bytes?, to statement: Statement, at columns: TrieColumns, in segment: Int64, below moment: Height,
        before later: Bytes?
    ) -> Statement {
        var stored = node ?? []
        // A hash chooses the whole versions, because counting the earlier ones would take a read.
        let mixed = (moment &* 0x9e37_79b9_7f4a_7c15) ^ columns.pathPrefix
        let draw = ((mixed ^ (mixed >> 32)) &* 0xd6e8_feb8_6659_fd93) >> 40
        if let node, let later, !draw.isMultiple(of: Self.versionsPerWholeNode) {
            let delta = DeltaEncoder(reference: later).encode(node)
            if delta.count < node.count { stored = delta }
        }
        statement.bind(1, segment).bind(2, columns.owner).bind(3, columns.path)
        return statement.bind(4, moment).bind(5, stored)
    }

    func hasSegments(after moment: Height, moreThan count: Int) throws(StorageError) -> Bool {
        try laterSegment.bind(1, Int64(count)).first { $0.uint64(0) > moment } ?? false
    }

    /// The versions of the node at `columns` from the checkpoint at `moment` on, the earliest first, up to the first whole
    /// one. Empty if the node has not changed since.
    func versions(_ columns: TrieColumns, from moment: Height) throws(StorageError) -> [Bytes] {
        var found: [Bytes] = []
        try readNodes.bind(1, columns.owner).bind(2, columns.path).bind(3, moment).rows { row in
            let version = row.bytes(0)
            found.append(version)
            return Delta.isDelta(version)
        }
        return found
    }

    /// Forgets the checkpoints below `height`, and at most `rowsMax` rows of the segments that only they need.
    ///
    /// - Returns: Whether such rows are left.
    func forget(below height: Height, rowsMax: Int) throws(StorageError) -> Bool {
        guard let moment = try checkpoint(from: height)?.moment else { return false }
        try pruneCheckpoints.bind(1, height).run()
        try closeSegments.bind(1, moment).run()
        try pruneNodes.bind(1, moment).bind(2, Int64(rowsMax)).run()
        try pruneSegments.bind(1, moment).run()
        return try findUnneededSegment.bind(1, moment).first { _ in true } ?? false
    }

    func writeCheckpoint(at height: Height, root: Hash32) throws(StorageError) {
        try writeCheckpoint.bind(1, height).bind(2, root).run()
    }

    /// The lowest checkpoint that is not below `height`.
    func checkpoint(from height: Height) throws(StorageError) -> Checkpoint? {
        try first(nextCheckpoint.bind(1, height))
    }

    /// The highest checkpoint that is not above `height`.
    func checkpoint(through height: Height) throws(StorageError) -> Checkpoint? {
        try first(lastCheckpoint.bind(1, height))
    }

    private func first(_ statement: Statement) throws(StorageError) -> Checkpoint? {
        try statement.first { (row) throws(StorageError) in
            Checkpoint(height: row.uint64(0), root: try row.hash(1), moment: row.uint64(0) + row.uint64(2))
        }
    }

    // MARK: Going back

    /// How much higher a checkpoint at `height` stands among the versions of nodes.
    func lead(at height: Height) throws(StorageError) -> Height {
        readLead.bind(1, height)
        return try readLead.first { (row) throws(StorageError) in row.uint64(0) } ?? 0
    }

    /// What the node at `columns` was at the checkpoint with this moment.
    func node(at columns: TrieColumns, _ moment: Height, latest: Bytes?) throws(StorageError) -> Bytes? {
        var node = latest
        for version in try versions(columns, from: moment).reversed() {
            node = Delta.isDelta(version) ? node.flatMap { Delta.decode(version, reference: $0) } : version
        }
        return node?.isEmpty == true ? nil : node
    }

    /// Forgets how the node at `columns` was after the checkpoint with this moment.
    func forget(_ columns: TrieColumns, after moment: Height) throws(StorageError) {
        try forgetNodes.bind(1, columns.owner).bind(2, columns.path).bind(3, moment).run()
    }

    /// Forgets the checkpoints above `height`; from there on, those to come stand higher by `lead`.
    func rewind(to height: Height, lead: Height) throws(StorageError) {
        try forgetCheckpoints.bind(1, height).run()
        try forgetRollbacks.bind(1, height).run()
        try writeRollback.bind(1, height).bind(2, lead).run()
    }
}
