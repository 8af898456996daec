public import Primitives

/// The failures that anvil or Hardhat report in their own way.
public enum ErrorCause: Error, Equatable, Sendable {
    // A transaction or call is not accepted.
    case nonceTooLow(expected: UInt64, found: UInt64)
    case nonceTooHigh(expected: UInt64, found: UInt64)
    case insufficientFunds(balance: UInt256, cost: UInt256)
    case valueAboveBalance
    case feeCapBelowBaseFee(baseFee: UInt256, feeCap: UInt256)
    case tipAboveFeeCap(tip: UInt256, feeCap: UInt256)
    case replacementUnderpriced
    case alreadyKnown
    case wrongChain(expected: UInt64, isLegacy: Bool = false)
    case initCodeTooLarge
    case intrinsicGas(required: Gas, limit: Gas)
    /// The gas limit is below the cost of the calldata (EIP-7623).
    case floorGas(required: Gas, limit: Gas)
    case aboveBlockGasLimit(limit: Gas)
    case aboveTransactionGasLimit(limit: Gas, found: Gas)
    case emptyTransaction
    case undecodableTransaction
    /// The transaction's type comes from this EIP, which a later hardfork has activated.
    case typeTooNew(eip: Int, hardfork: String)
    /// An unsigned request names another chain id.
    case requestForOtherChain
    case blobFeeCapTooLow
    case blobCount(limit: Int, found: Int)
    /// A sidecar is missing or wrong, for this reason.
    case invalidSidecar(String)

    // Its execution fails.
    case reverted(Bytes)
    case gasAboveAllowance(Gas)
    case outOfGas
    /// The opcode 0xfe (EIP-141).
    case invalidOpcode
    case undefinedOpcode
    case invalidJump
    case stackUnderflow
    case codeTooLarge
    case stackOverflow
    case precompileFailure

    // The node cannot follow the request.
    case unknownAccount
    case blockOutOfRange(head: Height, found: Height)
    case receiptTimeout
    case tooManySlots(limit: Int, found: Int)
    case invalidPercentiles
    case timestampTooEarly(latest: UInt64, found: UInt64)
}
