package import Chain
internal import Platform
package import Primitives
internal import Synchronization

/// The sidecars of blob transactions, in an SQLite file that the first write creates. Any thread may use it.
///
/// The node decides what is kept (blobs.md), and the reader of a sidecar checks it against its digests.
package final class SidecarStore: Sendable {
    private static let version: Int = 1
    private static let hashesMax: Int = 1_024
    /// The hashes of this many expired blobs are remembered, so that clients can be told what became of them.
    private static let expiredHashesMax: Int = 1 << 18
    private static let schema: String = """
        CREATE TABLE sidecars(
            id INTEGER PRIMARY KEY AUTOINCREMENT,
            transaction_hash BLOB NOT NULL UNIQUE,
            versioned_hashes BLOB NOT NULL, -- An RLP list.
            digests BLOB NOT NULL,          -- An RLP list with the SHA-256 of each item of the sidecar.
            sidecar BLOB NOT NULL           -- An RLP list of [blob, commitment, proofs].
        );
        CREATE TABLE inclusions(            -- The blob transactions of sealed blocks, within the retention limit.
            transaction_hash BLOB NOT NULL UNIQUE,
            height INTEGER NOT NULL,
            block_hash BLOB NOT NULL,
            versioned_hashes BLOB NOT NULL,
            is_required INTEGER NOT NULL    -- 0 if the transaction is valid without a sidecar.
        );
        CREATE TABLE expiry(height INTEGER NOT NULL); -- The latest block of which a sidecar has expired.
        CREATE TABLE expired_blobs(versioned_hash BLOB NOT NULL UNIQUE, height INTEGER NOT NULL);
        CREATE INDEX expired_blobs_by_height ON expired_blobs(height);
        INSERT INTO expiry VALUES(0);
        PRAGMA user_version = \(version);
        """

    package let path: String
    private let database: Mutex<Database?> = .init(nil)

    /// - Parameter directory: The data directory of a node.
    package init(in directory: String) { path = directory + "/" + Self.fileName }

    package static let fileName: String = "blobs.sqlite"

    /// Writes a database as a node does, to find out whether the file system and the length of the path allow that. The
    /// caller deletes its files.
    package static func writeTrial(in directory: String) throws(StorageError) {
        try Database(path: directory + "/" + fileName, mode: .owner)
            .execute("PRAGMA synchronous = OFF; PRAGMA journal_mode = WAL; CREATE TABLE trial(value)")
    }

    private var exists: Bool { FileManager.default.fileExists(atPath: path) }

    package func inventory() throws(StorageError) -> SidecarInventory {
        guard exists else { return SidecarInventory() }
        return try withDatabase { database throws(StorageError) in
            var found: SidecarInventory = .init()
            try database.prepare("SELECT id, transaction_hash, versioned_hashes, digests FROM sidecars ORDER BY id")
                .rows {
                    row throws(StorageError) in
                    try found.held.append(
                        HeldSidecar(
                            row: row.uint64(0), transaction: row.hash(1), versionedHashes: Self.hashes(row, 2),
                            digests: Self.hashes(row, 3)))
                    return true
                }
            try database.prepare("SELECT * FROM inclusions ORDER BY height, rowid").rows { row throws(StorageError) in
                try found.inclusions.append(
                    BlobInclusion(
                        height: row.uint64(1), block: row.hash(2), transaction: row.hash(0),
                        versionedHashes: Self.hashes(row, 3), isRequired: row.int64(4) != 0))
                return true
            }
            found.expiredThrough = try database.prepare("SELECT height FROM expiry").first { $0.uint64(0) } ?? 0
            return found
        }
    }

    /// Replaces any other sidecar of the transaction, and returns once the new one is durable.
    package func insert(
        _ encoded: Bytes, of transaction: Hash32, versionedHashes: [Hash32], digests: [Hash32]
    ) throws(StorageError) -> HeldSidecar {
        let row: UInt64 = try withDatabase { database throws(StorageError) in
            try database.prepare("INSERT OR REPLACE INTO sidecars VALUES(NULL, ?1, ?2, ?3, ?4)").bind(1, transaction)
                .bind(2, Self.list(versionedHashes)).bind(3, Self.list(digests)).bind(4, encoded).run()
            return try database.prepare("SELECT last_insert_rowid()").first { $0.uint64(0) } ?? 0
        }
        return HeldSidecar(row: row, transaction: transaction, versionedHashes: versionedHashes, digests: digests)
    }

    package func sidecar(of transaction: Hash32) throws(StorageError) -> (encoded: Bytes, digests: [Hash32])? {
        try withDatabase { database throws(StorageError) in
            try database.prepare("SELECT sidecar, digests FROM sidecars WHERE transaction_hash = ?1").bind(
                1, transaction
            )
            .first { row throws(StorageError) in (row.bytes(0), try Self.hashes(row, 1)) }
        }
    }

    package func hasExpired(_ versionedHash: Hash32) throws(StorageError) -> Bool {
        guard exists else { return false }
        return try withDatabase { database throws(StorageError) in
            try database.prepare("SELECT 1 FROM expired_blobs WHERE versioned_hash = ?1").bind(1, versionedHash)
                .first { _ in true } ?? false
        }
    }

    /// While it waits for the disk, others can still read.
    package func apply(_ change: SidecarChange, patience: DiskPatience<StorageError>?) throws(StorageError) {
        try patience.insist { () throws(StorageError) in
            try withDatabase { database throws(StorageError) in
                try database.transaction { () throws(StorageError) in try Self.write(change, to: database) }
            }
        }
    }

    private static func write(_ change: SidecarChange, to database: Database) throws(StorageError) {
        let deleting: Statement = database.prepare("DELETE FROM sidecars WHERE id = ?1")
        for row in change.deletedRows { try deleting.bind(1, row).run() }
        let excluding: Statement = database.prepare("DELETE FROM inclusions WHERE transaction_hash = ?1")
        for transaction in change.excluded { try excluding.bind(1, transaction).run() }
        let including: Statement = database.prepare("INSERT OR REPLACE INTO inclusions VALUES(?1, ?2, ?3, ?4, ?5)")
        for entry in change.included {
            try including.bind(1, entry.transaction).bind(2, entry.height).bind(3, entry.block)
                .bind(4, list(entry.versionedHashes)).bind(5, Int64(entry.isRequired ? 1 : 0)).run()
        }
        guard let height = change.expiredThrough else { return }
        try database.prepare("UPDATE expiry SET height = ?1").bind(1, height).run()
        try database.prepare("DELETE FROM expired_blobs WHERE height > ?1").bind(1, height).run()
        let expiring: Statement = database.prepare("INSERT OR IGNORE INTO expired_blobs VALUES(?1, ?2)")
        for entry in change.expired {
            for hash in entry.versionedHashes { try expiring.bind(1, hash).bind(2, entry.height).run() }
        }
        try database.execute(
            "DELETE FROM expired_blobs WHERE rowid <= (SELECT max(rowid) FROM expired_blobs) - \(expiredHashesMax)")
    }

    /// Copies the file, if there is one, to another data directory. A node may be using it.
    package func copy(to directory: String) throws(StorageError) {
        guard exists else { return }
        try Database(path: path, mode: .reader).copy(into: Database(path: Self(in: directory).path, mode: .owner))
    }

    package func close() { database.withLock { $0 = nil } }

    private func withDatabase<Answer: Sendable>(
        _ body: @Sendable (Database) throws(StorageError) -> Answer
    ) throws(StorageError) -> Answer {
        try database.withLock { known throws(StorageError) in
            if let known { return try body(known) }
            let opened: Database = try Self.open(path)
            known = opened
            return try body(opened)
        }
    }

    private static func open(_ path: String) throws(StorageError) -> Database {
        let database: Database = try .init(path: path, mode: .owner)
        let found: Int = try database.text("PRAGMA user_version").flatMap { Int($0) } ?? 0
        guard found <= version else { throw .newerVersion(path: path, newest: version, found: found) }
        try database.execute(Schema.ownerPragmas(for: path))
        if found == 0 { try database.transaction { () throws(StorageError) in try database.execute(schema) } }
        return database
    }

    private static func list(_ hashes: [Hash32]) -> Bytes {
        var encoder: RLPEncoder = .init()
        encoder.append(list: hashes)
        return encoder.bytes
    }

    private static func hashes(_ row: Statement, _ column: Int32) throws(StorageError) -> [Hash32] {
        let bytes: Bytes = row.bytes(column)
        var decoder: RLPDecoder = .init(bytes)
        do { return try decoder.array(of: Hash32.self, max: hashesMax) } catch { throw row.damaged(column, "\(error)") }
    }
}
