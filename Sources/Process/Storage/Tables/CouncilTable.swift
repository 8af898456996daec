internal import Chain
internal import Journals
internal import Primitives

/// The councils that have followed that of the genesis.
final class CouncilTable {
    private let path: String
    private let write, readSealing, readAll, forget: Statement

    init(_ database: Database) {
        path = database.path
        write = database.prepare("INSERT INTO councils(height, council, crc) VALUES (?1, ?2, ?3)")
        readSealing = database.prepare(
            "SELECT height, council, crc FROM councils WHERE height < ?1 ORDER BY height DESC LIMIT 1")
        readAll = database.prepare("SELECT height, council, crc FROM councils ORDER BY height LIMIT ?1")
        forget = database.prepare("DELETE FROM councils WHERE height > ?1")
    }

    /// Forgets the changes by blocks above `height`.
    func forget(above height: Height) throws(StorageError) { try forget.bind(1, height).run() }

    /// Notes that `council` seals the blocks after `height`.
    func insert(_ council: Council, after height: Height) throws(StorageError) {
        let encoded = council.rlp
        try write.bind(1, height).bind(2, encoded).bind(3, UInt64(Checksum.of(encoded))).run()
    }

    /// The council that seals the block at `height`; nil for that of the genesis.
    func council(sealing height: Height) throws(StorageError) -> Council? {
        readSealing.bind(1, height)
        return try readSealing.first { (row) throws(StorageError) in try change(in: row).council }
    }

    /// The first changes of the council, ascending.
    func changes(countMax: Int) throws(StorageError) -> [CouncilHandover] {
        var found: [CouncilHandover] = []
        readAll.bind(1, Int64(countMax))
        try readAll.rows { (row) throws(StorageError) in
            found.append(try change(in: row))
            return true
        }
        return found
    }

    private func change(in row: Statement) throws(StorageError) -> CouncilHandover {
        let bytes = row.bytes(1)
        guard row.uint64(2) == UInt64(Checksum.of(bytes)) else { throw row.damaged(1, "a wrong checksum") }
        do throws(RLPError) {
            return CouncilHandover(height: row.uint64(0), council: try Council(rlp: bytes))
        } catch {
            throw row.damaged(1, "\(error)")
        }
    }
}
