import Crypto
public import Primitives

/// What a transaction has used and logged. From Amsterdam on, the block's access list has one for each transaction.
///
/// No receipt has the two dimensions of gas (EIP-8037), and receipts are not part of a block's body. With this entry,
/// one transaction proves wrong state gas or a missing log. It is not part of the list's form in EIP-7928.
public struct RecordedResult: Hashable, Sendable {
    public var succeeded: Bool
    /// What the sender has paid for.
    public var gasUsed: Gas
    /// What counts against the block's gas limit, in each dimension.
    public var executionGas: Gas
    public var stateGas: Gas
    public var logCount: UInt64
    /// keccak(rlp(logs)).
    public var logsHash: Hash32

    public init(succeeded: Bool, gasUsed: Gas, executionGas: Gas, stateGas: Gas, logs: [Log]) {
        self.succeeded = succeeded
        self.gasUsed = gasUsed
        self.executionGas = executionGas
        self.stateGas = stateGas
        logCount = UInt64(logs.count)
        var encoder: RLPEncoder = RLPEncoder()
        encoder.append(list: logs)
        logsHash = keccak256(encoder.bytes)
    }

    /// The first part that differs from `other`, in words. Without one, all parts but the hash.
    public func text(versus other: RecordedResult?) -> String {
        let difference: String? = zip(parts, other?.parts ?? []).first { $0 != $1 }?.0
        return difference ?? parts.dropLast().joined(separator: ", ")
    }

    private var parts: [String] {
        [
            succeeded ? "success" : "failure", "\(stateGas.grouped) state gas",
            "\(executionGas.grouped) execution gas", "\(gasUsed.grouped) gas paid",
            Int(clamping: logCount).counted("log"), "logs with hash \(logsHash)",
        ]
    }
}

extension RecordedResult: RLPEncodable, RLPDecodable {
    /// [status, gas used, execution gas, state gas, number of logs, hash of the logs].
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(succeeded)
            list.append(gasUsed)
            list.append(executionGas)
            list.append(stateGas)
            list.append(logCount)
            list.append(logsHash)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        succeeded = try list.bool()
        gasUsed = try list.uint64()
        executionGas = try list.uint64()
        stateGas = try list.uint64()
        logCount = try list.uint64()
        logsHash = try list.hash()
        try list.finish()
    }
}
