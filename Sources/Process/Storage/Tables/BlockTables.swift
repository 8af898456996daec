internal import Chain
internal import Crypto
internal import Journals
internal import Primitives

/// Blocks, bodies and receipts: the log that everything else follows from.
///
/// Whatever is read is checked first: headers and extensions against their hashes, the rest against its checksum.
final class BlockTables {
    private let path: String
    private let insertBlock, insertBody, insertReceipts: Statement
    private let forgetTables: [Statement]
    private let lastHeight, heightByHashRange, readBlock, readHash, readBody, readReceipts: Statement
    private let heightThrough, readIsEmpty, bodyFrom, bodyThrough, readOutlines: Statement
    private let meta: MetaTable
    private var knownCompression: BlockCompression?

    /// The RLP of an empty list. A block with this body has no row in `bodies` and `receipts`.
    private static let emptyList: Bytes = [0xc0]

    init(_ database: Database, _ meta: MetaTable) {
        (path, self.meta) = (database.path, meta)
        insertBlock = database.prepare(
            """
            INSERT INTO blocks(height, hash, timestamp_ms, transaction_count, gas_used, header, extension,
                certificate, crc) VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9)
            """)
        insertBody = database.prepare("INSERT INTO bodies(height, transactions, crc) VALUES (?1, ?2, ?3)")
        insertReceipts = database.prepare(
            "INSERT INTO receipts(height, receipts, senders, crc) VALUES (?1, ?2, ?3, ?4)")
        forgetTables = ["blocks", "bodies", "receipts"].map { table in
            database.prepare("DELETE FROM \(table) WHERE height > ?1")
        }
        lastHeight = database.prepare("SELECT height FROM blocks ORDER BY height DESC LIMIT 1")
        heightThrough = database.prepare(
            "SELECT height FROM blocks WHERE height <= ?1 ORDER BY height DESC LIMIT 1 OFFSET ?2")
        heightByHashRange = database.prepare(
            "SELECT height FROM blocks WHERE substr(hash, 1, 8) = substr(?1, 1, 8) AND hash BETWEEN ?1 AND ?2")
        readIsEmpty = database.prepare("SELECT transaction_count = 0 FROM blocks WHERE height = ?1")
        readBlock = database.prepare(
            "SELECT hash, header, extension, certificate, crc FROM blocks WHERE height = ?1")
        bodyFrom = database.prepare("SELECT height FROM bodies WHERE height BETWEEN ?1 AND ?2 ORDER BY height LIMIT 1")
        bodyThrough = database.prepare(
            "SELECT height FROM bodies WHERE height BETWEEN ?1 AND ?2 ORDER BY height DESC LIMIT 1")
        readOutlines = database.prepare(
            "SELECT height, transaction_count, extension FROM blocks WHERE height > ?1 ORDER BY height")
        readHash = database.prepare("SELECT hash FROM blocks WHERE height = ?1")
        readBody = database.prepare("SELECT transactions, crc FROM bodies WHERE height = ?1")
        readReceipts = database.prepare("SELECT receipts, senders, crc FROM receipts WHERE height = ?1")
    }

    /// What a row of `blocks` holds, checked and still encoded.
    struct Row {
        var hash: Hash32
        var header: Bytes
        var `extension`: Bytes
        var certificate: Bytes?

        /// - Parameter body: The transactions, which have a row of their own.
        func encoding(with body: Bytes) -> Block.Encoding {
            Block.Encoding(header: header, transactions: body, extension: `extension`)
        }
    }

    // MARK: Writing

    func insert(
        _ block: Block, certificate: CommitCertificate?, receipts: [Receipt], senders: [Address]
    ) throws(StorageError) {
        let encoding = block.encoding
        try insert(
            Row(
                hash: block.hash, header: encoding.header, extension: encoding.extension,
                certificate: certificate?.rlp),
            body: encoding.transactions,
            Facts(
                height: block.number, timestampMilliseconds: block.extension.timestampMilliseconds,
                gasUsed: block.header.gasUsed),
            receipts: receipts, senders: senders)
    }

    /// What a block's row tells whoever reads it by SQL.
    struct Facts {
        let height: Height
        let timestampMilliseconds: UInt64
        let gasUsed: Gas
    }

    /// - Parameters:
    ///   - body: The RLP list of its transactions.
    ///   - senders: One for each transaction.
    func insert(
        _ row: Row, body: Bytes, _ facts: Facts, receipts: [Receipt], senders: [Address]
    ) throws(StorageError) {
        insertBlock.bind(1, facts.height).bind(2, row.hash)
        insertBlock.bind(3, facts.timestampMilliseconds)
        insertBlock.bind(4, UInt64(senders.count)).bind(5, facts.gasUsed)
        let stored = try compression().compress(row)
        insertBlock.bind(6, stored.header).bind(7, stored.extension)
        if let certificate = stored.certificate { insertBlock.bind(8, certificate) } else { insertBlock.bindNull(8) }
        try insertBlock.bind(9, UInt64(Checksum.of(row.certificate ?? []))).run()
        guard body != Self.emptyList || !receipts.isEmpty else { return }
        try insertBody.bind(1, facts.height).bind(2, body).bind(3, UInt64(Checksum.of(body))).run()
        let outcome = Outcome(
            receipts: list(of: receipts.map(StoredReceipt.init), bytesEach: 8), senders: senders.flatMap(\.bytes))
        insertReceipts.bind(1, facts.height).bind(2, outcome.receipts).bind(3, outcome.senders)
        try insertReceipts.bind(4, outcome.checksum).run()
    }

    private func compression() throws(StorageError) -> BlockCompression {
        if let knownCompression { return knownCompression }
        guard let dictionary = try meta.bytes(.blockDictionary) else {
            throw damaged("meta.block_dictionary", expected: "a row", found: "none")
        }
        let compression = BlockCompression(dictionary: dictionary)
        knownCompression = compression
        return compression
    }

    /// What a row of `receipts` holds.
    private struct Outcome {
        var receipts: Bytes
        var senders: Bytes

        var checksum: UInt64 {
            var checksum = Checksum()
            checksum.add(receipts)
            checksum.add(senders)
            return UInt64(checksum.value)
        }
    }

    private func list(of values: [some RLPEncodable], bytesEach: Int) -> Bytes {
        var encoder = RLPEncoder(capacity: 16 + bytesEach * values.count)
        encoder.append(list: values)
        return encoder.bytes
    }

    /// Forgets the blocks above `height`.
    func forget(above height: Height) throws(StorageError) {
        for table in forgetTables { try table.bind(1, height).run() }
    }

    // MARK: Reading

    func headHeight() throws(StorageError) -> Height? {
        try lastHeight.first { (row) throws(StorageError) in row.uint64(0) }
    }

    func height(of hash: Hash32) throws(StorageError) -> Height? {
        try heightByHashRange.bind(1, hash).bind(2, hash).first { $0.uint64(0) }
    }

    /// The highest block with a row that is not above `height`.
    ///
    /// - Parameter count: The number of such blocks to pass over.
    func height(through height: Height, skipping count: Int = 0) throws(StorageError) -> Height? {
        heightThrough.bind(1, height).bind(2, Int64(count))
        return try heightThrough.first { (row) throws(StorageError) in row.uint64(0) }
    }

    /// Stores from before version 5 also have bodies for empty blocks.
    func heightWithBody(in range: ClosedRange<Height>, isLowest: Bool) throws(StorageError) -> Height? {
        try (isLowest ? bodyFrom : bodyThrough).bind(1, range.lowerBound).bind(2, range.upperBound).first {
            $0.uint64(0)
        }
    }

    /// Visits the blocks above `height` in ascending order.
    func scan(above height: Height, _ visit: (BlockOutline) throws(StorageError) -> Void) throws(StorageError) {
        let dictionary: Bytes = try compression().dictionary
        try readOutlines.bind(1, height).rows { row throws(StorageError) in
            let stored: Bytes = row.bytes(2)
            let found: BlockExtension
            do throws(RLPError) {
                found = try BlockExtension(rlp: Delta.decode(stored, reference: dictionary) ?? stored)
            } catch { throw row.damaged(2, "\(error)") }
            try visit(BlockOutline(height: row.uint64(0), hasTransactions: row.int64(1) > 0, extension: found))
            return true
        }
    }

    /// The block whose hash differs from this one only in its last eight bytes.
    func height(ofHashNear hash: Hash32) throws(StorageError) -> Height? {
        heightByHashRange.bind(1, Hash32(hash.word0, hash.word1, hash.word2, 0))
        heightByHashRange.bind(2, Hash32(hash.word0, hash.word1, hash.word2, .max))
        return try heightByHashRange.first { (row) throws(StorageError) in row.uint64(0) }
    }

    func hash(at height: Height) throws(StorageError) -> Hash32? {
        readHash.bind(1, height)
        return try readHash.first { (row) throws(StorageError) in try row.hash(0) }
    }

    func row(at height: Height) throws(StorageError) -> Row? {
        readBlock.bind(1, height)
        let found = try readBlock.first { (row) throws(StorageError) in
            var found = Row(
                hash: try row.hash(0), header: row.bytes(1), extension: row.bytes(2),
                certificate: row.isNull(3) ? nil : row.bytes(3))
            if Delta.isDelta(found.header) {
                guard let whole = try compression().decompress(found) else {
                    throw damaged("block \(height)", expected: "valid deltas", found: "others")
                }
                found = whole
            }
            try check(found.certificate ?? [], against: row.uint64(4), "certificate of block \(height)")
            return found
        }
        guard let found else { return nil }
        let hash = keccak256(found.header)
        guard hash == found.hash else {
            throw damaged("header of block \(height)", expected: found.hash.hex, found: hash.hex)
        }
        return found
    }

    /// The fourth field of a header, on any Ethereum chain.
    func stateRoot(_ row: Row, at height: Height) throws(StorageError) -> Hash32 {
        do throws(RLPError) {
            var decoder = RLPDecoder(row.header)
            var list = try decoder.list()
            for _ in 0..<3 { try list.skip() }
            return try list.hash()
        } catch {
            throw damaged("header of block \(height)", expected: "valid RLP", found: "\(error)")
        }
    }

    func header(_ row: Row, at height: Height) throws(StorageError) -> Header {
        let header: Header = try decode(row.header, "header of block \(height)")
        guard header.number == height else {
            throw damaged("header of block \(height)", expected: "number \(height)", found: "\(header.number)")
        }
        return header
    }

    func `extension`(_ row: Row, of header: Header) throws(StorageError) -> BlockExtension {
        try checkExtension(row, of: header)
        return try decode(row.extension, "extension of block \(header.number)")
    }

    private func checkExtension(_ row: Row, of header: Header) throws(StorageError) {
        let hash = keccak256(row.extension)
        guard hash.bytes == header.extraData else {
            throw damaged("extension of block \(header.number)", expected: header.extraData.hex, found: hash.hex)
        }
    }

    func certificate(_ row: Row, at height: Height) throws(StorageError) -> CommitCertificate? {
        guard let certificate = row.certificate else { return nil }
        return try decode(certificate, "certificate of block \(height)")
    }

    /// The RLP list of the transactions of a block.
    func body(at height: Height) throws(StorageError) -> Bytes? {
        readBody.bind(1, height)
        let body = try readBody.first { (row) throws(StorageError) in
            let bytes = row.bytes(0)
            try check(bytes, against: row.uint64(1), "body of block \(height)")
            return bytes
        }
        if let body { return body }
        return try isEmpty(at: height) ? Self.emptyList : nil
    }

    private func isEmpty(at height: Height) throws(StorageError) -> Bool {
        try readIsEmpty.bind(1, height).first { $0.int64(0) != 0 } ?? false
    }

    func block(_ row: Row, body: Bytes, at height: Height) throws(StorageError) -> Block {
        let header = try header(row, at: height)
        try checkExtension(row, of: header)
        do throws(RLPError) {
            return try Block(row.encoding(with: body))
        } catch {
            throw damaged("block \(height)", expected: "valid RLP", found: "\(error)")
        }
    }

    /// The transaction at `position` of a block. If it has the expected hash, that replaces the checksum of the whole body.
    func transaction(at height: Height, position: Int, expecting hash: Hash32) throws(StorageError) -> Transaction? {
        let unchecked: Bytes? = try readBody.bind(1, height).first { $0.bytes(0) }
        // The checked read reports any damage.
        if let unchecked, let found = try? Self.transactions(at: [position], in: unchecked).first, found.hash == hash {
            return found
        }
        return try transactions(at: height, positions: [position]).first
    }

    /// It does not decode the header, which may be another client's.
    func transactions(at height: Height) throws(StorageError) -> [Transaction]? {
        guard let body = try body(at: height) else { return nil }
        return try decodeList(body, max: body.count, "body of block \(height)")
    }

    /// The transactions at these ascending positions, as far as the block has them, without decoding the others.
    func transactions(at height: Height, positions: [Int]) throws(StorageError) -> [Transaction] {
        guard let body = try body(at: height) else { return [] }
        do { return try Self.transactions(at: positions, in: body) } catch {
            throw damaged("body of block \(height)", expected: "valid RLP", found: "\(error)")
        }
    }

    private static func transactions(at positions: [Int], in body: Bytes) throws(RLPError) -> [Transaction] {
        var decoder: RLPDecoder = RLPDecoder(body)
        var (list, next, found): (RLPDecoder, Int, [Transaction]) = (try decoder.list(), 0, [])
        for position in positions {
            for _ in next..<position where !list.isAtEnd { try list.skip() }
            guard !list.isAtEnd else { break }
            found.append(try Transaction(from: &list))
            next = position + 1
        }
        return found
    }

    /// The logs of each transaction of a block. Unlike receipts, they need no hashing for a bloom.
    func logs(at height: Height) throws(StorageError) -> [[Log]]? {
        try storedReceipts(at: height)?.map(\.logs)
    }

    func receipts(at height: Height) throws(StorageError) -> [Receipt]? {
        try storedReceipts(at: height)?.map(\.receipt)
    }

    private func storedReceipts(at height: Height) throws(StorageError) -> [StoredReceipt]? {
        guard let outcome = try outcome(at: height) else { return nil }
        return try decodeList(outcome.receipts, max: Block.transactionsMax, "receipts of block \(height)")
    }

    /// The sender and the receipt at `position` of a block, without decoding the other receipts.
    func receipt(at height: Height, position: Int) throws(StorageError) -> (sender: Address, receipt: PlacedReceipt)? {
        guard let outcome = try outcome(at: height), 20 * (position + 1) <= outcome.senders.count else { return nil }
        let sender: Address = Address(outcome.senders[20 * position..<20 * (position + 1)])
        do throws(RLPError) {
            var decoder: RLPDecoder = RLPDecoder(outcome.receipts)
            var list: RLPDecoder = try decoder.list()
            var (gasBefore, logsBefore): (Gas, Int) = (0, 0)
            for _ in 0..<position {
                let skipped: (cumulativeGasUsed: Gas, logCount: Int) = try StoredReceipt.skip(in: &list)
                (gasBefore, logsBefore) = (skipped.cumulativeGasUsed, logsBefore + skipped.logCount)
            }
            let start: Int = list.position
            let receipt: Receipt = try StoredReceipt(from: &list).receipt
            guard gasBefore <= receipt.cumulativeGasUsed else { throw .invalidValue(at: start, "cumulative gas") }
            return (sender, PlacedReceipt(receipt, gasBefore: gasBefore, logsBefore: logsBefore))
        } catch {
            throw damaged("receipts of block \(height)", expected: "valid RLP", found: "\(error)")
        }
    }

    func senders(at height: Height) throws(StorageError) -> [Address]? {
        guard let senders = try outcome(at: height)?.senders else { return nil }
        return stride(from: 0, to: senders.count - senders.count % 20, by: 20).map { Address(senders[$0..<$0 + 20]) }
    }

    private func outcome(at height: Height) throws(StorageError) -> Outcome? {
        readReceipts.bind(1, height)
        let outcome = try readReceipts.first { (row) throws(StorageError) in
            let outcome = Outcome(receipts: row.bytes(0), senders: row.bytes(1))
            guard outcome.checksum == row.uint64(2) else {
                throw damaged(
                    "receipts of block \(height)", expected: "checksum \(row.uint64(2))", found: "\(outcome.checksum)")
            }
            return outcome
        }
        if let outcome { return outcome }
        return try isEmpty(at: height) ? Outcome(receipts: Self.emptyList, senders: []) : nil
    }

    private func check(_ bytes: Bytes, against stored: UInt64, _ what: String) throws(StorageError) {
        let checksum = UInt64(Checksum.of(bytes))
        guard checksum == stored else {
            throw damaged(what, expected: "checksum \(stored)", found: "\(checksum)")
        }
    }

    private func decode<Value: RLPDecodable>(_ bytes: Bytes, _ what: String) throws(StorageError) -> Value {
        do { return try Value(rlp: bytes) } catch { throw damaged(what, expected: "valid RLP", found: "\(error)") }
    }

    private func decodeList<Value: RLPDecodable>(
        _ bytes: Bytes, max: Int, _ what: String
    ) throws(StorageError) -> [Value] {
        do throws(RLPError) {
            var decoder = RLPDecoder(bytes)
            let values = try decoder.array(of: Value.self, max: max)
            try decoder.finish()
            return values
        } catch {
            throw damaged(what, expected: "valid RLP", found: "\(error)")
        }
    }

    private func damaged(_ what: String, expected: String, found: String) -> StorageError {
        .corrupted(path: path, what: what, expected: expected, found: found)
    }
}
