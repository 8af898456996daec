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
                Schema.trieHistory,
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
    ]

    static let oldestVersion = all.map(\.version).min() ?? Schema.version

    /// All that makes a store of `version` one of today's, the new version number last.
    static func statements(from version: Int, _ meta: MetaTable) throws(StorageError) -> [String] {
        var statements: [String] = []
        for step in all where step.version >= version { statements += try step.statements(meta) }
        return statements + ["UPDATE meta SET value = \(Schema.version) WHERE key = 'schema_version'"]
    }

    /// Converts the store where it is of an earlier version: wholly, or after a crash or an error not at all.
    static func run(on database: Database) throws(StorageError) -> StoreConversion? {
        let meta = MetaTable(database)
        let version = try meta.version()
        guard version < Schema.version else { return nil }
        let start = ContinuousClock.now
        try database.transaction { () throws(StorageError) in
            for statement in try statements(from: version, meta) { try database.execute(statement) }
        }
        return StoreConversion(
            from: version, to: Schema.version, changes: all.filter { $0.version >= version }.map(\.change),
            duration: ContinuousClock.now - start)
    }
}
