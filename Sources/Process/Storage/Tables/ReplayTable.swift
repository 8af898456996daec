public import Primitives
public import Replays

/// The transactions that the latest rollback has discarded on one node, counted.
public struct ReplayTotals: Hashable, Sendable {
    public var discarded: UInt64 = 0
    public var undecided: UInt64 = 0
    /// Equal on nodes that have discarded the same transactions.
    public var digest: UInt64 = 0
}

/// A transaction of the replay queue.
public struct DiscardedTransaction: Hashable, Sendable {
    public let position: UInt64
    public let hash: Hash32
    public let state: ReplayEntry.State
    /// Only of a dropped one.
    public let reason: String?
}

/// The replay queue (Sources/Node/Replays/README.md).
public struct ReplayTable: ReplayStore {
    private static let columns: String = "position, batch, state, is_override, hash, content, traits, code_hash"
    private static let isOpen: String = "state IN ('waiting', 'deferred', 'pending')"

    private let insert, readState, readLast, readAnyOpen, readTotals, readPage, readEnd: Statement
    private let include, forgetApplied, forgetOpen, decide, delete, deleteAll, deleteThrough, requeue: Statement

    init(_ database: Database) {
        insert = database.prepare(
            """
            INSERT INTO replay(batch, state, is_override, hash, content, traits, code_hash)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
            """)
        readState = database.prepare("SELECT \(Self.columns) FROM replay WHERE state = ?1 ORDER BY position LIMIT ?2")
        readLast = database.prepare(
            "SELECT \(Self.columns) FROM replay WHERE state = ?1 ORDER BY position DESC LIMIT 1")
        readAnyOpen = database.prepare("SELECT 1 FROM replay WHERE \(Self.isOpen) LIMIT 1")
        readTotals = database.prepare(
            "SELECT hash, state IN ('waiting', 'deferred') FROM replay WHERE \(Self.isDiscarded)")
        readPage = database.prepare(
            """
            SELECT position, hash, state, reason FROM replay NOT INDEXED
            WHERE position >= ?1 AND \(Self.isDiscarded) AND (?2 OR state != 'included') ORDER BY position LIMIT ?3
            """)
        readEnd = database.prepare("SELECT coalesce(max(position), 0) FROM replay")
        // Without the hint, SQLite may search by state, and read the whole queue for each transaction.
        let matching: String = "replay INDEXED BY replay_by_hash"
        include = database.prepare(
            "UPDATE \(matching) SET state = 'included', content = x'', height = ?2 WHERE hash = ?1 AND \(Self.isOpen)")
        forgetApplied = database.prepare(
            "DELETE FROM \(matching) WHERE hash = ?1 AND (is_override OR state = 'pending' OR ?2)")
        forgetOpen = database.prepare("DELETE FROM \(matching) WHERE hash = ?1 AND \(Self.isOpen)")
        decide = database.prepare("UPDATE replay SET state = ?2, reason = ?3, height = ?4 WHERE position = ?1")
        delete = database.prepare("DELETE FROM replay WHERE position = ?1")
        // Without a condition, SQLite would write a page even if the table is empty.
        deleteAll = database.prepare("DELETE FROM replay WHERE position > 0")
        deleteThrough = database.prepare("DELETE FROM replay WHERE position <= ?1")
        requeue = database.prepare(
            """
            INSERT INTO replay(batch, state, is_override, hash, content, traits, code_hash, height, reason)
            SELECT ?2 + dense_rank() OVER (ORDER BY batch) - 1, iif(state = 'deferred', 'waiting', state), is_override,
                hash, content, traits, code_hash, height, reason
            FROM replay WHERE position <= ?1 AND (\(Self.isOpen) OR state = 'dropped' AND ?3) ORDER BY position
            """)
    }

    private static let isDiscarded: String = "NOT is_override AND state != 'pending'"

    // MARK: Reading

    public func entries(in state: ReplayEntry.State, countMax: Int, bytesMax: Int) throws(StorageError) -> [ReplayEntry]
    {
        var found: [ReplayEntry] = []
        var bytes: Int = 0
        try readState.bind(1, state.rawValue).bind(2, Int64(countMax)).rows { row throws(StorageError) in
            found.append(try Self.entry(in: row))
            bytes += found[found.count - 1].content.count
            return bytes < bytesMax
        }
        return found
    }

    public func lastEntry(in state: ReplayEntry.State) throws(StorageError) -> ReplayEntry? {
        try readLast.bind(1, state.rawValue).first(Self.entry)
    }

    func hasOpenEntries() throws(StorageError) -> Bool { try readAnyOpen.first { _ in true } ?? false }

    public func totals() throws(StorageError) -> ReplayTotals {
        var totals: ReplayTotals = .init()
        try readTotals.rows { row throws(StorageError) in
            totals.discarded += 1
            totals.undecided += row.uint64(1)
            totals.digest &+= try row.hash(0).word0
            return true
        }
        return totals
    }

    /// - Parameter withIncluded: If false, the result has only undecided and dropped transactions.
    public func transactions(from position: UInt64, withIncluded: Bool, countMax: Int) throws(StorageError)
        -> [DiscardedTransaction]
    {
        var found: [DiscardedTransaction] = []
        readPage.bind(1, min(position, .max >> 1)).bind(2, Int64(withIncluded ? 1 : 0)).bind(3, Int64(countMax))
        try readPage.rows { row throws(StorageError) in
            let state: ReplayEntry.State = try Self.state(in: row)
            found.append(
                DiscardedTransaction(
                    position: row.uint64(0), hash: try row.hash(1), state: state,
                    reason: state == .dropped ? row.text(3) : nil))
            return true
        }
        return found
    }

    private static func entry(in row: Statement) throws(StorageError) -> ReplayEntry {
        var entry: ReplayEntry = .init(
            group: row.uint64(1), state: try state(in: row), isOverride: row.int64(3) != 0, key: try row.hash(4),
            content: row.bytes(5), traits: .init(rawValue: row.uint64(6)))
        entry.position = row.uint64(0)
        entry.codeHash = row.isNull(7) ? nil : try row.hash(7)
        return entry
    }

    private static func state(in row: Statement) throws(StorageError) -> ReplayEntry.State {
        guard let state = ReplayEntry.State(rawValue: row.text(2)) else { throw row.damaged(2, row.text(2)) }
        return state
    }

    // MARK: Writing

    func append(_ entries: [ReplayEntry]) throws(StorageError) {
        for entry in entries {
            insert.bind(1, entry.group).bind(2, entry.state.rawValue).bind(3, Int64(entry.isOverride ? 1 : 0))
            if let code = entry.codeHash { insert.bind(7, code) } else { insert.bindNull(7) }
            try insert.bind(4, entry.key).bind(5, entry.content).bind(6, entry.traits.rawValue).run()
        }
    }

    /// Settles the entries that the block at `height` has.
    ///
    /// - Parameter wasKept: Whether the rollback has kept that block, so that its transactions were never discarded.
    func settle(_ keys: [Hash32], at height: UInt64, wasKept: Bool) throws(StorageError) {
        for key in keys {
            try forgetApplied.bind(1, key).bind(2, Int64(wasKept ? 1 : 0)).run()
            try include.bind(1, key).bind(2, height).run()
        }
    }

    func apply(_ changes: [ReplayChange], at height: UInt64) throws(StorageError) {
        for change in changes {
            switch change {
            case .deferred(let position): try decide.bind(1, position).bind(2, "deferred").bindNull(3).bindNull(4).run()
            case .dropped(let position, let reason):
                try decide.bind(1, position).bind(2, "dropped").bind(3, reason).bind(4, height).run()
            case .released(let position): try delete.bind(1, position).run()
            }
        }
    }

    func forget(_ hashes: [Hash32]) throws(StorageError) {
        for hash in hashes { try forgetOpen.bind(1, hash).run() }
    }

    func clear() throws(StorageError) { try deleteAll.run() }

    /// The position of the last entry, or 0.
    func end() throws(StorageError) -> UInt64 { try readEnd.first { $0.uint64(0) } ?? 0 }

    /// Moves the undecided entries of an earlier replay to the end, and deletes the others.
    ///
    /// - Parameters:
    ///   - end: The last position of the earlier replay.
    ///   - keepsDropped: Whether its dropped transactions stay listed. They never run again.
    func requeue(through end: UInt64, asGroup group: UInt64, keepsDropped: Bool) throws(StorageError) {
        try requeue.bind(1, end).bind(2, group).bind(3, Int64(keepsDropped ? 1 : 0)).run()
        try deleteThrough.bind(1, end).run()
    }
}
