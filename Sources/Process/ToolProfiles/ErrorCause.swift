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
    case wrongChain(expected: UInt64)
    case initCodeTooLarge
    case intrinsicGas(required: Gas, limit: Gas)
    case aboveBlockGasLimit(limit: Gas)
    case aboveTransactionGasLimit(limit: Gas, found: Gas)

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

    // The node cannot follow the request.
    case unknownAccount
    case timestampTooEarly(latest: UInt64, found: UInt64)
}
