internal import Primitives

/// The tries of the past, as they were at some heights: checkpoints.
///
/// The history of accounts and words gives the tries of every other height, by undoing the few blocks between it and
/// the next checkpoint.
final class TrieHistoryTables {
    struct Checkpoint {
        let height: Height
        /// The root as it was computed: a lax council may have sealed a header that names another.
        let root: Hash32
        /// Its place among the versions of each node: the height, and more where the chain has gone back.
        let moment: Height
    }

    /// The most rows that are read for one node: every so many versions of it one is kept whole.
    static let versionsMax = 16

    private let readRun, writeNode, readNodes: Statement
    private let writeCheckpoint, nextCheckpoint, lastCheckpoint: Statement
    private let forgetNodes, forgetCheckpoints, forgetRollbacks, writeRollback, readLead: Statement

    init(_ database: Database) {
        readRun = database.prepare(
            "SELECT run FROM trie_history WHERE owner = ?1 AND path = ?2 ORDER BY height DESC LIMIT 1")
        writeNode = database.prepare(
            """
            INSERT OR REPLACE INTO trie_history(owner, path, height, head, tail, run, node)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
            """)
        readNodes = database.prepare(
            """
            SELECT head, tail, node FROM trie_history WHERE owner = ?1 AND path = ?2 AND height > ?3 ORDER BY height
            """)
        writeCheckpoint = database.prepare(
            "INSERT OR REPLACE INTO trie_checkpoints(height, root) VALUES (?1, ?2)")
        nextCheckpoint = database.prepare(
            "SELECT height, root, \(Self.lead) FROM trie_checkpoints WHERE height >= ?1 ORDER BY height LIMIT 1")
        lastCheckpoint = database.prepare(
            "SELECT height, root, \(Self.lead) FROM trie_checkpoints WHERE height <= ?1 ORDER BY height DESC LIMIT 1")
        forgetNodes = database.prepare("DELETE FROM trie_history WHERE owner = ?1 AND path = ?2 AND height > ?3")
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

    /// Keeps the node at `columns` for the checkpoints below `moment`, at which it is replaced.
    ///
    /// - Parameter later: What takes its place; nil for nothing, or to keep it whole.
    func write(
        _ node: Bytes, at columns: TrieColumns, below moment: Height, before later: Bytes? = nil
    ) throws(StorageError) {
        var earlier = EarlierNode(middle: node)
        var run = 0
        if let later {
            readRun.bind(1, columns.owner).bind(2, columns.path)
            run = try readRun.first { (row) throws(StorageError) in Int(clamping: row.int64(0)) } ?? 0
            if run < Self.versionsMax - 1 { earlier = EarlierNode(node, before: later) }
        }
        writeNode.bind(1, columns.owner).bind(2, columns.path).bind(3, moment)
        writeNode.bind(4, Int64(earlier.head)).bind(5, Int64(earlier.tail))
        try writeNode.bind(6, Int64(earlier.isWhole ? 0 : run + 1)).bind(7, earlier.middle).run()
    }

    /// What the node at `key` was from the checkpoint at `moment` on, the earliest first, until it can be told: up to
    /// a whole one, or else up to the latest node. None where that has not changed since.
    func nodes(_ columns: TrieColumns, from moment: Height) throws(StorageError) -> [EarlierNode] {
        var found: [EarlierNode] = []
        readNodes.bind(1, columns.owner).bind(2, columns.path).bind(3, moment)
        try readNodes.rows { (row) throws(StorageError) in
            let earlier = EarlierNode(
                head: Int(clamping: row.int64(0)), tail: Int(clamping: row.int64(1)), middle: row.bytes(2))
            found.append(earlier)
            return !earlier.isWhole
        }
        return found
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
        let versions = try nodes(columns, from: moment)
        var node = versions.last?.isWhole == true ? [] : latest
        for earlier in versions.reversed() { node = node.flatMap { earlier.node(before: $0) } }
        return node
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
