internal import Chain
internal import Primitives

/// A receipt as it is stored: without the 256 bytes of bloom, which follow from the logs. On Ethereum chains from before
/// Byzantium it has a state root too.
struct StoredReceipt: RLPEncodable, RLPDecodable {
    private let kind: Transaction.Kind
    private let succeeded: Bool
    private let cumulativeGasUsed: Gas
    private let stateRoot: Hash32?
    let logs: [Log]

    init(_ receipt: Receipt) {
        (kind, succeeded, cumulativeGasUsed) = (receipt.kind, receipt.succeeded, receipt.cumulativeGasUsed)
        (logs, stateRoot) = (receipt.logs, receipt.stateRoot)
    }

    /// Computes the bloom.
    var receipt: Receipt {
        Receipt(
            kind: kind, succeeded: succeeded, cumulativeGasUsed: cumulativeGasUsed, logs: logs, stateRoot: stateRoot)
    }

    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(UInt64(kind.rawValue))
            list.append(succeeded)
            list.append(cumulativeGasUsed)
            list.append(list: logs)
            if let stateRoot { list.append(stateRoot) }
        }
    }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        let position = decoder.position
        var list = try decoder.list()
        let number = try list.uint64()
        guard let kind = UInt8(exactly: number).flatMap(Transaction.Kind.init(rawValue:)) else {
            throw .invalidValue(at: position, "receipt type \(number)")
        }
        self.kind = kind
        succeeded = try list.bool()
        cumulativeGasUsed = try list.uint64()
        logs = try list.array(of: Log.self, max: Receipt.logsMax)
        stateRoot = try list.isAtEnd ? nil : list.hash()
        try list.finish()
    }

    /// Passes over one receipt without decoding its logs.
    static func skip(in decoder: inout RLPDecoder) throws(RLPError) -> (cumulativeGasUsed: Gas, logCount: Int) {
        var list: RLPDecoder = try decoder.list()
        for _ in 0..<2 { try list.skip() }
        let cumulativeGasUsed: Gas = try list.uint64()
        var (logs, logCount): (RLPDecoder, Int) = (try list.list(), 0)
        while !logs.isAtEnd {
            try logs.skip()
            logCount += 1
        }
        return (cumulativeGasUsed, logCount)
    }
}
