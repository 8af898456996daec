internal import Chain
internal import Crypto
internal import Journals
internal import Primitives

/// What rangers found: faults, and the certified blocks above a head that a fault has frozen.
final class ReportTables {
    private let path: String
    private let insertFault, countFaults, dropFault, readFault, readFaults, readNewest, readProof: Statement
    private let insertFollowed, readFollowed, lastFollowed, forgetFollowed, allFollowed: Statement

    private static let faultColumns = """
        id, kind, rule, height, round, block, guilty, expected, found, origin, first_seen_ms
        """

    init(_ database: Database) {
        path = database.path
        insertFault = database.prepare(
            """
            INSERT OR IGNORE INTO faults(\(Self.faultColumns), proof)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12) RETURNING 1
            """)
        countFaults = database.prepare("SELECT coalesce(max(rowid), 0), count(*) FROM faults")
        dropFault = database.prepare("DELETE FROM faults WHERE id = ?1")
        readFault = database.prepare("SELECT \(Self.faultColumns), rowid FROM faults WHERE id = ?1")
        readFaults = database.prepare(
            "SELECT \(Self.faultColumns), rowid FROM faults WHERE kind = ?1 AND height >= ?2 ORDER BY height, id")
        readNewest = database.prepare("SELECT \(Self.faultColumns), rowid FROM faults ORDER BY rowid DESC LIMIT ?1")
        readProof = database.prepare("SELECT proof FROM faults WHERE id = ?1")
        insertFollowed = database.prepare(
            "INSERT OR REPLACE INTO followed(height, hash, block, crc) VALUES (?1, ?2, ?3, ?4)")
        readFollowed = database.prepare(
            "SELECT block, crc FROM followed WHERE height = ?1 ORDER BY hash LIMIT ?2")
        lastFollowed = database.prepare("SELECT DISTINCT height FROM followed ORDER BY height DESC LIMIT ?1")
        allFollowed = database.prepare("SELECT height, block FROM followed WHERE height > ?1 ORDER BY height, hash")
        forgetFollowed = database.prepare("DELETE FROM followed WHERE height <= ?1")
    }

    // MARK: Faults

    /// Whether the fault was new.
    func insert(_ fault: StoredFault, proof: Bytes) throws(StorageError) -> Bool {
        insertFault.bind(1, fault.id).bind(2, fault.kind).bind(3, fault.rule).bind(4, fault.height)
        if let round = fault.round { insertFault.bind(5, round) } else { insertFault.bindNull(5) }
        insertFault.bind(6, fault.block).bind(7, fault.guilty.flatMap(\.bytes))
        insertFault.bind(8, fault.expected).bind(9, fault.found).bind(10, fault.origin)
        insertFault.bind(11, fault.firstSeenMilliseconds).bind(12, proof)
        return try insertFault.first { (_) throws(StorageError) in true } ?? false
    }

    /// The newest row is never deleted, so SQLite does not use a row id twice.
    func faultCounts() throws(StorageError) -> (total: Int, kept: Int) {
        try countFaults.first { (row) throws(StorageError) in (Int(row.int64(0)), Int(row.int64(1))) } ?? (0, 0)
    }

    func fault(_ id: Hash32) throws(StorageError) -> StoredFault? {
        readFault.bind(1, id)
        return try readFault.first { (row) throws(StorageError) in try fault(in: row) }
    }

    func drop(_ id: Hash32) throws(StorageError) { try dropFault.bind(1, id).run() }

    func faults(kind: String, from height: Height) throws(StorageError) -> [StoredFault] {
        try faults(readFaults.bind(1, kind).bind(2, height))
    }

    func newestFaults(countMax: Int) throws(StorageError) -> [StoredFault] {
        try faults(readNewest.bind(1, Int64(countMax))).reversed()
    }

    private func faults(_ statement: Statement) throws(StorageError) -> [StoredFault] {
        var found: [StoredFault] = []
        try statement.rows { (row) throws(StorageError) in
            found.append(try fault(in: row))
            return true
        }
        return found
    }

    func proof(_ id: Hash32) throws(StorageError) -> Bytes? {
        readProof.bind(1, id)
        guard let proof = try readProof.first({ (row) throws(StorageError) in row.bytes(0) }) else { return nil }
        guard keccak256(proof) == id else {
            throw .corrupted(path: path, what: "fault proof", expected: id.hex, found: keccak256(proof).hex)
        }
        return proof
    }

    private func fault(in row: Statement) throws(StorageError) -> StoredFault {
        let guilty = row.bytes(6)
        guard guilty.count.isMultiple(of: 20) else { throw row.damaged(6, guilty.count.counted("byte")) }
        var fault: StoredFault = .init(
            id: try row.hash(0), kind: row.text(1), rule: row.text(2), height: row.uint64(3),
            round: row.isNull(4) ? nil : row.uint64(4), block: try row.hash(5),
            guilty: stride(from: 0, to: guilty.count, by: 20).map { Address(guilty[$0..<$0 + 20]) },
            expected: row.text(7), found: row.text(8), origin: row.text(9), firstSeenMilliseconds: row.uint64(10))
        fault.position = Int(row.int64(11)) - 1
        return fault
    }

    // MARK: Followed blocks

    func insertFollowed(_ block: CertifiedBlock) throws(StorageError) {
        let encoded = block.rlp
        insertFollowed.bind(1, block.block.number).bind(2, block.block.hash)
        try insertFollowed.bind(3, encoded).bind(4, UInt64(Checksum.of(encoded))).run()
    }

    func followed(at height: Height, countMax: Int) throws(StorageError) -> [CertifiedBlock] {
        var found: [CertifiedBlock] = []
        readFollowed.bind(1, height).bind(2, Int64(countMax))
        try readFollowed.rows { (row) throws(StorageError) in
            let bytes = row.bytes(0)
            guard row.uint64(1) == UInt64(Checksum.of(bytes)) else { throw row.damaged(0, "a wrong checksum") }
            do throws(RLPError) { found.append(try CertifiedBlock(rlp: bytes)) } catch {
                throw row.damaged(0, "\(error)")
            }
            return true
        }
        return found
    }

    func followedHeight() throws(StorageError) -> Height? { try latestFollowedHeights(countMax: 1).first }

    /// In ascending order.
    func latestFollowedHeights(countMax: Int) throws(StorageError) -> [Height] {
        var found: [Height] = []
        try lastFollowed.bind(1, Int64(countMax)).rows { row in
            found.append(row.uint64(0))
            return true
        }
        return found.reversed()
    }

    /// Visits the first followed block of each height above `height`, in ascending order.
    func scanFollowed(above height: Height, _ visit: (BlockOutline) throws(StorageError) -> Void) throws(StorageError) {
        var last: Height = height
        try allFollowed.bind(1, height).rows { row throws(StorageError) in
            guard row.uint64(0) > last else { return true }
            last = row.uint64(0)
            let outline: BlockOutline
            do throws(RLPError) { outline = try BlockOutline(at: last, certified: row.bytes(1)) } catch {
                throw row.damaged(1, "\(error)")
            }
            try visit(outline)
            return true
        }
    }

    func forgetFollowed(through height: Height) throws(StorageError) {
        try forgetFollowed.bind(1, height).run()
    }
}
