/// The rules that a block can break, one name each. The raw value is what faults, proofs and reports call it.
public enum BlockRule: String, CaseIterable, Hashable, Sendable {
    // The header, by itself and against its parent.
    case parentHash, number, timestamp, gasLimit, gasUsed, baseFee
    /// The header's extra data is not the hash of the extension.
    case extraData
    /// Fields that Ethereum kept and this chain does not use, the extension's version, `prevRandao`, and the blob gas.
    case fixedFields
    case proposer, nextCouncil
    /// The block goes back to an earlier version of the rules.
    case rulesVersion
    /// Cheat codes that the chain does not allow, or settings that do not follow from them.
    case overrides
    // The body, without any state.
    case blockSize, transactionsRoot
    case transactionSignature, chainID, transactionKind, transactionGasLimit, intrinsicGas, feeCap
    /// Initcode longer than EIP-3860 allows; blobs that EIP-4844 does not; no authorization where EIP-7702 wants one.
    case initCode, blobs, authorizations
    /// A field that a type of Klaytn does not allow; a key that the account cannot be given, which may depend on the state.
    case transactionField, accountKey
    // The body, against the state.
    case nonce, balance, blockGas, senderNotEOA
    /// Other keys have signed than the account has.
    case senderKey, feePayerKey
    case feePayerBalance
    /// A transfer of Klaytn to code, or an execution of none.
    case recipient
    /// The sender lives on another shard.
    case senderShard
    // What the header says came of it.
    case stateRoot, receiptsRoot, logsBloom, accessListRoot
    /// All accounts together have more or less than was made and not burnt.
    case supply
    /// The block and the state that it reads are too large for a fault proof (`BlockBounds`).
    case witnessSize
    /// The header does not have the hash of the access list in the form of EIP-7928.
    case blockAccessListHash
}

/// The rule that a block breaks, with both values: what the rules demand and what the block has.
public struct BlockFault: Error, Hashable, Sendable, CustomStringConvertible {
    public let rule: BlockRule
    public let expected: String
    public let found: String
    /// The position of the transaction at fault, or nil where it is the block as a whole.
    public let transactionIndex: Int?

    public init(rule: BlockRule, expected: String, found: String, transactionIndex: Int? = nil) {
        self.rule = rule
        self.expected = expected
        self.found = found
        self.transactionIndex = transactionIndex
    }

    public var description: String {
        let place = transactionIndex.map { " in transaction \($0)" } ?? ""
        return "\(rule.rawValue)\(place): expected \(expected), found \(found)"
    }
}

/// Why a block was not accepted. The two cases must never be mixed up: the first accuses, the second is our own lack.
public enum ValidationFailure<Unreadable: Error>: Error {
    /// The block breaks a rule, and anybody with the same state finds the same.
    case invalid(BlockFault)
    /// We could not read the state. It says nothing about the block.
    case unreadable(Unreadable)
}

extension ValidationFailure: CustomStringConvertible {
    public var description: String {
        switch self {
        case .invalid(let fault): "invalid block: \(fault)"
        case .unreadable(let failure): "the state could not be read: \(failure)"
        }
    }
}

extension ValidationFailure: Equatable where Unreadable: Equatable {}

/// Throws unless `holds`. The texts are made only then.
func require(
    _ rule: BlockRule, _ holds: Bool, expected: @autoclosure () -> String, found: @autoclosure () -> String,
    in transactionIndex: Int? = nil
) throws(BlockFault) {
    if holds { return }
    throw BlockFault(rule: rule, expected: expected(), found: found(), transactionIndex: transactionIndex)
}

/// Throws unless the block's value is the one that the rules demand.
func require<Value: Equatable>(_ rule: BlockRule, _ found: Value, is expected: Value) throws(BlockFault) {
    try require(rule, found == expected, expected: "\(expected)", found: "\(found)")
}
