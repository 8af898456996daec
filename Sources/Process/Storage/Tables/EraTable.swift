internal import Chain
internal import Journals
internal import Primitives

/// Decisions by which the chain went on from a block of its past, and the blocks that it left behind.
final class EraTable {
    /// Blocks that are kept of those that the chain left.
    static let leftBlocksMax = 1_024

    private let path: String
    private let readDecisions, writeDecision, forgetDecisions: Statement
    private let insertLeft, trimLeft, readLeft: Statement

    init(_ database: Database) {
        path = database.path
        readDecisions = database.prepare("SELECT decision, crc FROM eras ORDER BY height")
        writeDecision = database.prepare("INSERT INTO eras(height, decision, crc) VALUES (?1, ?2, ?3)")
        forgetDecisions = database.prepare("DELETE FROM eras WHERE height >= ?1")
        insertLeft = database.prepare("INSERT INTO left_blocks(height, hash, block) VALUES (?1, ?2, ?3)")
        trimLeft = database.prepare(
            "DELETE FROM left_blocks WHERE number <= (SELECT max(number) FROM left_blocks) - \(Self.leftBlocksMax)")
        readLeft = database.prepare("SELECT block FROM left_blocks WHERE hash = ?1")
    }

    /// Ascending by height.
    func decisions() throws(StorageError) -> [Decision] {
        var found: [Decision] = []
        try readDecisions.rows { (row) throws(StorageError) in
            let bytes = row.bytes(0)
            guard row.uint64(1) == UInt64(Checksum.of(bytes)) else { throw row.damaged(0, "a wrong checksum") }
            do throws(RLPError) { found.append(try Decision(rlp: bytes)) } catch { throw row.damaged(0, "\(error)") }
            return true
        }
        return found
    }

    /// Keeps `decisions` in place of those that were `known`: both ascend by height.
    func replace(_ known: [Decision], by decisions: [Decision]) throws(StorageError) {
        // A network of tests goes back thousands of times: only what differs is written.
        let shared = zip(known, decisions).prefix { $0 == $1 }.count
        if shared < known.count { try forget(from: known[shared].recovery.height) }
        for decision in decisions[shared...] { try begin(decision) }
    }

    /// As `Eras.begin`.
    func begin(_ decision: Decision) throws(StorageError) {
        try forget(from: decision.recovery.height)
        let encoded: Bytes = decision.rlp
        writeDecision.bind(1, decision.recovery.height).bind(2, encoded)
        try writeDecision.bind(3, UInt64(Checksum.of(encoded))).run()
    }

    func forget(from height: Height) throws(StorageError) { try forgetDecisions.bind(1, height).run() }

    /// Keeps a block that is no longer in the chain.
    ///
    /// - Parameter encoded: As peers are sent it.
    func keep(_ encoded: Bytes, hash: Hash32, at height: Height) throws(StorageError) {
        try insertLeft.bind(1, height).bind(2, hash).bind(3, encoded).run()
    }

    func trim() throws(StorageError) { try trimLeft.run() }

    func leftBlock(_ hash: Hash32) throws(StorageError) -> Bytes? {
        readLeft.bind(1, hash)
        return try readLeft.first { (row) throws(StorageError) in row.bytes(0) }
    }
}
