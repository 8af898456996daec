internal import Primitives

/// What opening a store of an earlier version has changed in it.
public struct StoreConversion: Hashable, Sendable {
    public let from, to: Int
    /// In words, one for each step.
    public let changes: [String]
    public let duration: Duration
}

/// One step by which a store of an earlier version becomes one of today's.
struct Migration {
    /// The version that it starts from; it leads to the next.
    let version: Int
    /// What it changes, for the log.
    let change: String
    let statements: @Sendable (MetaTable) throws(StorageError) -> [String]
    /// What SQL alone cannot do. It runs after the statements.
    var rewrite: (@Sendable (Database, Context) throws(StorageError) -> Void)?

    /// What the steps need from whoever opens the store.
    struct Context {
        let compression: () -> BlockCompression
        /// Receives a line about the progress.
        let report: (String) -> Void

        /// Passes on the first line, and then one each `reportPeriod`.
        static func throttled(_ report: @escaping (String) -> Void) -> (String) -> Void {
            var due = ContinuousClock.now
            return { line in
                guard ContinuousClock.now >= due else { return }
                due = ContinuousClock.now + reportPeriod
                report("migrating the database to version \(Schema.version): \(line)")
            }
        }

        private static let reportPeriod: Duration = .seconds(1)
    }

    /// The table of versions 3 and 4.
    static let trieHistory = """
        CREATE TABLE IF NOT EXISTS trie_history( -- The tries at past checkpoints: the nodes changed since
            -- the checkpoint before `height`. A node at checkpoint h is the row with the lowest height above h, or
            -- else the row in trie_nodes. Other heights follow from account_history and storage_history.
            owner BLOB NOT NULL,
            path BLOB NOT NULL,
            height INTEGER NOT NULL,
            head INTEGER NOT NULL, -- length of the prefix shared with the next row of this node, or with trie_nodes
            tail INTEGER NOT NULL, -- length of the shared suffix
            run INTEGER NOT NULL, -- how many rows of this node, ending with this one, share bytes with the next
            node BLOB NOT NULL, -- the bytes between prefix and suffix: the whole node if head and tail are 0
            PRIMARY KEY (owner, path, height)
        ) STRICT, WITHOUT ROWID;
        """

    /// Ascending without gaps up to `Schema.version`. Steps stay as they are for ever.
    ///
    /// Version 1 lived for some hours: nobody accepts the signatures of its chains.
    static let all = [
        Migration(version: 2, change: "adds trie history and council changes, and drops the verdicts table") {
            (meta) throws(StorageError) in
            let (height, root) = try meta.state()
            // Checkpoints are of use only where the newest is of the stored tries: an earlier program, which keeps none,
            // may have used the file in between.
            let areStale = "(SELECT coalesce(max(height), -1) FROM trie_checkpoints) < \(height)"
            return [
                trieHistory,
                Schema.trieCheckpoints,
                "DELETE FROM trie_history WHERE \(areStale)",
                "DELETE FROM trie_checkpoints WHERE \(areStale)",
                "INSERT OR IGNORE INTO trie_checkpoints(height, root) VALUES (\(height), x'\(root.hex.dropFirst(2))')",
                Schema.councils,
                "DROP TABLE IF EXISTS verdicts",
            ]
        },
        Migration(version: 3, change: "adds the tables for rollbacks") { (_) throws(StorageError) in
            [Schema.eras]
        },
        Migration(
            version: 4, change: "indexes logs, and stores blocks and trie history more compactly",
            statements: { (_) throws(StorageError) in [Schema.trieDeltas, Schema.logHeights] },
            rewrite: { (database, context) throws(StorageError) in try convertToVersion5(database, context) }),
        Migration(
            version: 5, change: "lets the state be written between blocks, and gives the account trie its own table",
            statements: { (_) throws(StorageError) in
                [
                    "ALTER TABLE accounts RENAME TO account_rows", "ALTER TABLE storage RENAME TO storage_rows",
                    "ALTER TABLE trie_nodes RENAME TO trie_rows", Schema.stateViews, Schema.accountTrie,
                ]
            },
            rewrite: { (database, context) throws(StorageError) in try moveAccountTrie(database, context) }),
        Migration(
            version: 6, change: "adds the replay queue, and indexes transactions by address",
            statements: { (_) throws(StorageError) in [Schema.replay, Schema.addressTransactions] },
            rewrite: { (database, context) throws(StorageError) in try indexAddresses(database, context) }),
        Migration(
            version: 7, change: "stores the values of slots apart from their keys",
            statements: { (_) throws(StorageError) in [Schema.slots] },
            rewrite: { (database, context) throws(StorageError) in try numberSlots(database, context) }),
    ]

    static let oldestVersion = all.map(\.version).min() ?? Schema.version

    /// Converts the store where it is of an earlier version: wholly, or after a crash or an error not at all.
    static func run(on database: Database, _ context: Context) throws(StorageError) -> StoreConversion? {
        let meta = MetaTable(database)
        let version = try meta.version()
        guard version < Schema.version else { return nil }
        let start = ContinuousClock.now
        try database.transaction { () throws(StorageError) in
            for step in all where step.version >= version {
                for statement in try step.statements(meta) { try database.execute(statement) }
                try step.rewrite?(database, context)
            }
            try meta.set(.schemaVersion, UInt64(Schema.version))
            context.report("committing")
        }
        return StoreConversion(
            from: version, to: Schema.version, changes: all.filter { $0.version >= version }.map(\.change),
            duration: ContinuousClock.now - start)
    }
}
