package import Primitives

/// Values by key in an SQLite file that only this process has open. Owned by one thread.
package final class RecordStore {
    private let database: Database
    private let reading, scanning, writing, deleting: Statement
    /// Shows commands that the service runs, as the lock of a chain does for a node.
    private let lock: File

    /// - Parameter version: Of the owner's records. A file with a higher one is refused and left alone.
    package init(path: String, version: Int) throws(StorageError) {
        database = try Database(path: path, mode: .owner)
        // The lock is kept from the first access on, so a second process fails here.
        try database.execute("PRAGMA locking_mode = EXCLUSIVE")
        let found: Int = try database.text("PRAGMA user_version").flatMap { Int($0) } ?? 0
        guard found <= version else { throw .newerVersion(path: path, newest: version, found: found) }
        try database.execute(
            """
            PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA fullfsync = ON; PRAGMA user_version = \(version);
            CREATE TABLE IF NOT EXISTS records(key BLOB PRIMARY KEY, value BLOB NOT NULL) WITHOUT ROWID
            """)
        lock = try ChainStore.lock(path)
        reading = database.prepare("SELECT value FROM records WHERE key = ?1")
        scanning = database.prepare("SELECT value FROM records WHERE key >= ?1 AND key < ?2 ORDER BY key")
        writing = database.prepare("INSERT OR REPLACE INTO records VALUES(?1, ?2)")
        deleting = database.prepare("DELETE FROM records WHERE key = ?1")
    }

    package func value(for key: Bytes) throws(StorageError) -> Bytes? { try reading.bind(1, key).first { $0.bytes(0) } }

    /// In the order of their keys.
    package func values(from first: Bytes, before end: Bytes) throws(StorageError) -> [Bytes] {
        var values: [Bytes] = []
        try scanning.bind(1, first).bind(2, end).rows { row in
            values.append(row.bytes(0))
            return true
        }
        return values
    }

    /// Returns when all changes are on the medium, or throws and makes none. A nil value deletes its key.
    package func commit(_ changes: [(key: Bytes, value: Bytes?)]) throws(StorageError) {
        try database.transaction { () throws(StorageError) in
            for (key, value) in changes {
                if let value { try writing.bind(1, key).bind(2, value).run() } else { try deleting.bind(1, key).run() }
            }
        }
    }
}
