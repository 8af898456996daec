import EVM
import Primitives

/// A tool's codes and messages for the errors that nodes word as geth does. Client libraries match on them.
public struct ErrorWording: Sendable {
    public typealias Wording = (code: Int, message: String)

    /// Whether `data` is an object with the message, the return data and the transaction's hash.
    public let nestsData: Bool
    /// Returns nil if the tool has no wording of its own for the cause.
    public let wording: @Sendable (ErrorCause) -> Wording?
}

extension ErrorWording {
    static let anvil: ErrorWording = .init(nestsData: false, wording: anvilWording)
    static let hardhat: ErrorWording = .init(nestsData: true, wording: hardhatWording)

    /// EIP-7825
    private static let osakaGasMax: Gas = 1 << 24

    private static func anvilWording(_ cause: ErrorCause) -> Wording? {
        switch cause {
        case .nonceTooLow: (-32003, "nonce too low")
        case .insufficientFunds, .valueAboveBalance: (-32003, "Insufficient funds for gas * price + value")
        case .feeCapBelowBaseFee: (-32003, "max fee per gas less than block base fee")
        case .tipAboveFeeCap: (-32003, "max priority fee per gas higher than max fee per gas")
        case .replacementUnderpriced: (-32003, "replacement transaction underpriced")
        case .alreadyKnown: (-32003, "transaction already imported")
        case .wrongChain(_, true): (-32003, "Incompatible EIP-155 transaction, signed for another chain")
        case .wrongChain, .requestForOtherChain: (-32003, "invalid chain id for signer")
        case .initCodeTooLarge: (-32003, "max initcode size exceeded")
        case .aboveTransactionGasLimit(osakaGasMax, _):
            (-32000, "intrinsic gas too high -- tx.gas_limit > resolved tx gas limit cap")
        case .aboveBlockGasLimit, .aboveTransactionGasLimit:
            (-32000, "intrinsic gas too high -- tx.gas_limit > env.block.gas_limit")
        case .reverted(let output): (3, "execution reverted" + (anvilReason(output).map { ": \($0)" } ?? ""))
        case .gasAboveAllowance(let gas): (-32003, "Out of gas: gas required exceeds allowance: \(gas)")
        case .outOfGas: (-32003, "EVM error OutOfGas")
        case .invalidOpcode: (-32003, "EVM error InvalidFEOpcode")
        case .undefinedOpcode: (-32003, "EVM error OpcodeNotFound")
        case .invalidJump: (-32003, "EVM error InvalidJump")
        case .stackUnderflow: (-32003, "EVM error StackUnderflow")
        case .codeTooLarge: (-32003, "EVM error CreateContractSizeLimit")
        case .unknownAccount: (-32602, "No Signer available")
        case .timestampTooEarly(_, let found):
            (-32602, "Timestamp error: \(found) is lower than previous block's timestamp")
        case .nonceTooHigh: nil
        case .intrinsicGas, .floorGas: (-32000, "intrinsic gas too low")
        case .emptyTransaction: (-32602, "Empty transaction data")
        case .undecodableTransaction: (-32602, "Failed to decode transaction")
        case .typeTooNew(let eip, let hardfork):
            (
                -32602,
                "EIP-\(eip) transactions are not supported by the current hardfork; use --hardfork \(hardfork) or later"
            )
        case .blobFeeCapTooLow: (-32003, "Block `blob_gas_price` is greater than tx-specified `max_fee_per_blob_gas`")
        case .blobCount(_, 0): (-32003, "`blob_hashes` are required for EIP-4844 transactions")
        case .blobCount(let limit, let found):
            (-32003, "too many blobs in one transaction, have: \(found), max: \(limit)")
        case .invalidSidecar(let reason): (-32003, reason)
        case .stackOverflow: (-32003, "EVM error StackOverflow")
        case .precompileFailure: (-32003, "EVM error PrecompileError")
        case .blockOutOfRange(let head, let found):
            (-32602, "BlockOutOfRangeError: block height is \(head) but requested was \(found)")
        case .receiptTimeout: (4, "Transaction confirmation timeout")
        case .tooManySlots(let limit, let found): (-32602, "total slot count \(found) exceeds limit \(limit)")
        case .invalidPercentiles: (-32602, "invalid reward percentiles: they must increase, from 0 to 100")
        }
    }

    private static func anvilReason(_ output: Bytes) -> String? {
        switch RevertReason(output) {
        case .message(let text): return text
        case .panic(let code):
            let digits: Substring = code.quantity.dropFirst(2)
            let meaning: String = panics.first { $0.code == code }?.anvil ?? "unknown panic"
            return "panic: \(meaning) (0x\(digits.count == 1 ? "0" : "")\(digits))"
        case nil:
            guard output.count >= 4 else { return nil }
            let arguments: String = output.count > 4 ? ": \(Bytes(output[4...]).hex.dropFirst(2))" : ""
            return "custom error \(Bytes(output[..<4]).hex)\(arguments)"
        }
    }

    private static func hardhatWording(_ cause: ErrorCause) -> Wording? {
        switch cause {
        case .nonceTooLow(let expected, let found):
            (-32000, "Nonce too low. Expected nonce to be \(expected) but got \(found). \(noQueue)")
        case .nonceTooHigh(let expected, let found):
            (-32000, "Nonce too high. Expected nonce to be \(expected) but got \(found). \(noQueue)")
        case .insufficientFunds(let balance, let cost):
            (-32000, "\(noFunds) The max upfront cost is: \(cost) and the sender's balance is: \(balance).")
        case .valueAboveBalance: (-32000, noFunds)
        case .feeCapBelowBaseFee(let fee, let cap):
            (
                -32000,
                "Transaction maxFeePerGas (\(cap)) is too low for the next block, which has a baseFeePerGas of \(fee)"
            )
        case .tipAboveFeeCap(let tip, let feeCap):
            (-32602, "maxPriorityFeePerGas (\(tip)) is bigger than maxFeePerGas (\(feeCap))")
        case .replacementUnderpriced: (-32000, "Replacement transaction underpriced.")
        case .alreadyKnown: (-32000, "Known transaction")
        case .wrongChain(let expected, _):
            (-32602, "Trying to send a raw transaction with an invalid chainId. The expected chainId is \(expected)")
        case .intrinsicGas(let required, let limit):
            (-32000, "Transaction requires at least \(required) gas but got \(limit)")
        case .aboveBlockGasLimit(let limit): (-32000, "Transaction gas limit exceeds block gas limit of \(limit)")
        case .aboveTransactionGasLimit(let limit, let found):
            (-32000, "Transaction gas limit is \(found) and exceeds block gas limit of \(limit)")
        case .reverted(let output): (-32603, "Error: " + hardhatReason(output))
        case .gasAboveAllowance, .outOfGas: (-32000, "Transaction ran out of gas")
        case .invalidOpcode, .undefinedOpcode: (-32603, "Error: \(exception)invalid opcode")
        case .codeTooLarge: (-32603, "Error: Transaction reverted: trying to deploy a contract whose code is too large")
        case .unknownAccount: (-32000, "Unknown account")
        case .timestampTooEarly(let latest, let found):
            (-32000, "Timestamp \(found) is lower than or equal to previous block's timestamp \(latest)")
        default: nil
        }
    }

    private static let noFunds: String = "Sender doesn't have enough funds to send tx."
    private static let exception: String = "VM Exception while processing transaction: "
    private static let noQueue: String = "Note that transactions can't be queued when automining."

    private static func hardhatReason(_ output: Bytes) -> String {
        switch RevertReason(output) {
        case .message(let text): return exception + "reverted with reason string '\(text)'"
        case .panic(let code):
            guard let known = panics.first(where: { $0.code == code }) else {
                return exception + "reverted with unknown panic code \(code.quantity)"
            }
            return exception + "reverted with panic code \(code.quantity) (\(known.hardhat))"
        case nil where output.isEmpty: return "Transaction reverted without a reason string"
        case nil: return exception + "reverted with an unrecognized custom error (return data: \(output.hex))"
        }
    }

    private static let panics: [(code: UInt256, anvil: String, hardhat: String)] = [
        (0x01, "assertion failed", "Assertion error"),
        (0x11, "arithmetic underflow or overflow", "Arithmetic operation overflowed outside of an unchecked block"),
        (0x12, "division or modulo by zero", "Division or modulo division by zero"),
        (
            0x21, "failed to convert value into enum type",
            "Tried to convert a value into an enum, but the value was too big or negative"
        ),
        (0x22, "storage byte array incorrectly encoded", "Incorrectly encoded storage byte array"),
        (0x31, "called `.pop()` on an empty array", ".pop() was called on an empty array"),
        (0x32, "array out-of-bounds access", "Array accessed at an out-of-bounds or negative index"),
        (0x41, "memory allocation error", "Too much memory was allocated, or an array was created that is too large"),
        (0x51, "called an invalid internal function", "Called a zero-initialized variable of internal function type"),
    ]
}
