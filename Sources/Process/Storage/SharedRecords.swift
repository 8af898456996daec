package import Primitives

/// Values in an SQLite file that several processes share, grouped by a hash. Owned by one thread at a time.
///
/// A process that is killed loses nothing that it has added. A power failure may lose the latest values.
package final class SharedRecords {
    package typealias Record = (key: String, value: Bytes)

    private let database: Database
    private let reading, adding, replacing, counting: Statement
    private var recordsSinceCheckpoint: Int = 0

    private static let applicationID: Int = 0x4654_4f43
    private static let version: Int = 1
    /// The number of locks that `claim` spreads keys over.
    package static let claimsMax: Int = 64
    /// A record takes about three pages, so the write-ahead log stays near SQLite's usual 1,000 pages.
    static let recordsPerCheckpointMax: Int = 256

    /// - Parameters:
    ///   - locks: A directory that all processes name alike.
    ///   - isOneFile: Does without a write-ahead log. Writing is slower, but the file can be copied by itself.
    package init(path: String, locks: String, isOneFile: Bool) throws(StorageError) {
        // SQLite does not wait for others while it changes the journal mode, so processes take turns.
        let turn: File
        do throws(FileError) {
            turn = try Self.lockFile("open", in: locks)
            try turn.waitForLock()
        } catch { throw .file(error) }
        defer { withExtendedLifetime(turn) {} }
        database = try Database(path: path, mode: .owner)
        try database.execute("PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0")
        if try ChainStore.isEmpty(database) {
            try database.execute(
                """
                PRAGMA journal_mode = \(isOneFile ? "DELETE" : "WAL"); BEGIN IMMEDIATE;
                PRAGMA application_id = \(Self.applicationID); PRAGMA user_version = \(Self.version);
                CREATE TABLE IF NOT EXISTS records(block BLOB NOT NULL, key TEXT NOT NULL, value BLOB NOT NULL,
                    UNIQUE(block, key));
                COMMIT
                """)
        } else {
            guard try database.text("PRAGMA application_id") == "\(Self.applicationID)" else {
                throw .notAChain(path: path, reason: "it is another kind of SQLite database")
            }
            let found: Int = try database.text("PRAGMA user_version").flatMap { Int($0) } ?? 0
            guard found <= Self.version else { throw .newerVersion(path: path, newest: Self.version, found: found) }
        }
        reading = database.prepare("SELECT value FROM records WHERE block = ?1 AND key = ?2")
        adding = database.prepare("INSERT OR IGNORE INTO records VALUES(?1, ?2, ?3)")
        replacing = database.prepare("INSERT OR REPLACE INTO records VALUES(?1, ?2, ?3)")
        counting = database.prepare("SELECT coalesce(max(rowid), 0) FROM records")
    }

    package func value(for key: String, of block: Hash32) throws(StorageError) -> Bytes? {
        try reading.bind(1, block).bind(2, key).first { $0.bytes(0) }
    }

    /// Adds all of them or none. A key keeps its first value, unless `replaces` is set.
    package func add(_ records: [Record], of block: Hash32, replaces: Bool = false) throws(StorageError) {
        try database.transaction { () throws(StorageError) in
            for (key, value) in records {
                try (replaces ? replacing : adding).bind(1, block).bind(2, key).bind(3, value).run()
            }
        }
        try checkpointIfDue(after: records.count)
    }

    /// SQLite's automatic checkpoints run beside other writers, which before 3.51.3 can corrupt the file (the "WAL-reset
    /// bug"). A full checkpoint takes the write lock first.
    private func checkpointIfDue(after added: Int) throws(StorageError) {
        recordsSinceCheckpoint += added
        guard recordsSinceCheckpoint >= Self.recordsPerCheckpointMax else { return }
        recordsSinceCheckpoint = 0
        try database.execute("PRAGMA wal_checkpoint(FULL)")
    }

    /// Grows with each value that any process adds.
    package func additions() throws(StorageError) -> UInt64 { try counting.first { $0.uint64(0) } ?? 0 }

    /// Adds the values of `block` that `other` lacks.
    ///
    /// - Returns: How many values of that block this file has.
    @discardableResult
    package func copy(_ block: Hash32, to other: SharedRecords) throws(StorageError) -> Int {
        let all: Statement = database.prepare("SELECT key, value FROM records WHERE block = ?1")
        let count: Int = try other.database.transaction { () throws(StorageError) in
            var count: Int = 0
            try all.bind(1, block).rows { row throws(StorageError) in
                try other.adding.bind(1, block).bind(2, row.text(0)).bind(3, row.bytes(1)).run()
                count += 1
                return true
            }
            return count
        }
        try other.checkpointIfDue(after: count)
        return count
    }

    /// The right to work on some keys. It ends when it is released, or when its process ends.
    package struct Claim {
        fileprivate let file: File
    }

    /// Nil if another thread or process has claimed this number, which is below `claimsMax`.
    package static func claim(_ number: Int, in locks: String) throws(StorageError) -> Claim? {
        do throws(FileError) {
            let file: File = try lockFile(String(number), in: locks)
            return try file.lock() ? Claim(file: file) : nil
        } catch { throw .file(error) }
    }

    private static func lockFile(_ name: String, in locks: String) throws(FileError) -> File {
        try File.makeDirectory(locks)
        return try File("\(locks)/\(name)", .any)
    }
}
