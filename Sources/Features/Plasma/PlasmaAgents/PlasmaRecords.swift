import OffChain
package import Primitives

/// The first byte of a record's key.
enum PlasmaTable: UInt8 {
    case lostStore = 1
    // The operator's.
    case blockCount, holding, root, treeNode
    // A wallet's.
    case coin, deposit, entry, delivered

    func key(_ number: UInt64) -> Bytes { [rawValue] + number.keyBytes }
}

/// What a host writes if it finds that a node's store has been deleted.
package let plasmaLossRecord: (key: Bytes, value: Bytes?) = ([PlasmaTable.lostStore.rawValue], true.rlp)

extension DurableRecords {
    func value<Value: RLPDecodable>(at key: Bytes) throws(RecordFailure) -> Value? {
        try record(key).map { record throws(RecordFailure) in try Self.decode(record) }
    }

    func values<Value: RLPDecodable>(startingWith prefix: Bytes) throws(RecordFailure) -> [Value] {
        try records(startingWith: prefix).map { record throws(RecordFailure) in try Self.decode(record) }
    }

    private static func decode<Value: RLPDecodable>(_ record: Bytes) throws(RecordFailure) -> Value {
        do throws(RLPError) { return try Value(rlp: record) } catch {
            throw RecordFailure("a record of type \(Value.self) cannot be read: \(error)")
        }
    }
}
