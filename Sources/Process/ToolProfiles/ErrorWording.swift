import EVM
public import Primitives

/// A tool's codes and messages for the errors that nodes word as geth does. Client libraries match on them.
public struct ErrorWording: Sendable {
    public typealias Wording = (code: Int, message: String)
    /// A part of geth's message, and the tool's error. `$0`, `$1`, … are the decimal numbers after that part.
    private typealias Row = (geth: String, code: Int, message: String)

    /// Whether `data` is an object with the message, the return data and the transaction's hash.
    public let nestsData: Bool
    /// The error of a call that has reverted with this output.
    public let revert: @Sendable (Bytes) -> Wording
    private let rows: [Row]

    /// Nil if the tool has no wording of its own for this message of geth.
    public func translation(of message: String) -> Wording? {
        for row in rows {
            guard let found = message.firstRange(of: row.geth) else { continue }
            let numbers: [Substring] = message[found.upperBound...].split { !$0.isLetter && !$0.isNumber }
                .filter { $0.allSatisfy(\.isNumber) }
            var text: String = row.message
            for (index, number) in numbers.enumerated() { text.replace("$\(index)", with: number) }
            return (row.code, text)
        }
        return nil
    }
}

extension ErrorWording {
    static let anvil: ErrorWording = ErrorWording(
        nestsData: false, revert: { (3, "execution reverted" + (anvilReason($0).map { ": \($0)" } ?? "")) },
        rows: [
            ("nonce too low", -32003, "nonce too low"),
            ("insufficient funds for", -32003, "Insufficient funds for gas * price + value"),
            ("max fee per gas less than block base fee", -32003, "max fee per gas less than block base fee"),
            ("max priority fee per gas higher", -32003, "max priority fee per gas higher than max fee per gas"),
            ("replacement transaction underpriced", -32003, "replacement transaction underpriced"),
            ("already known", -32003, "transaction already imported"),
            ("invalid chain id for signer", -32003, "invalid chain id for signer"),
            ("max initcode size exceeded", -32003, "max initcode size exceeded"),
            ("exceeds block gas limit", -32000, anvilGasTooHigh),
            ("transaction gas limit too high", -32000, anvilGasTooHigh),
            ("gas required exceeds allowance", -32003, "Out of gas: gas required exceeds allowance: $0"),
            ("out of gas", -32003, "EVM error OutOfGas"),
            ("invalid opcode: INVALID", -32003, "EVM error InvalidFEOpcode"),
            ("invalid opcode", -32003, "EVM error OpcodeNotFound"),
            ("invalid jump destination", -32003, "EVM error InvalidJump"),
            ("stack underflow", -32003, "EVM error StackUnderflow"),
            ("max code size exceeded", -32003, "EVM error CreateContractSizeLimit"),
            ("unknown account", -32602, "No Signer available"),
            ("too early a timestamp", -32602, "Timestamp error: $0 is lower than previous block's timestamp"),
        ])

    private static let anvilGasTooHigh: String = "intrinsic gas too high -- tx.gas_limit > env.block.gas_limit"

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

    static let hardhat: ErrorWording = ErrorWording(
        nestsData: true, revert: { (-32603, "Error: " + hardhatReason($0)) },
        rows: [
            ("nonce too low", -32000, "Nonce too low. Expected nonce to be $0 but got $1. \(noQueue)"),
            ("nonce too high", -32000, "Nonce too high. Expected nonce to be $0 but got $1. \(noQueue)"),
            (
                "insufficient funds for gas", -32000,
                "Sender doesn't have enough funds to send tx. The max upfront cost is: $1 and the sender's balance is: $0."
            ),
            ("insufficient funds for transfer", -32000, "Sender doesn't have enough funds to send tx."),
            (
                "max fee per gas less than block base fee", -32000,
                "Transaction maxFeePerGas ($0) is too low for the next block, which has a baseFeePerGas of $1"
            ),
            ("max priority fee per gas higher", -32602, "maxPriorityFeePerGas ($0) is bigger than maxFeePerGas ($1)"),
            ("replacement transaction underpriced", -32000, "Replacement transaction underpriced."),
            ("already known", -32000, "Known transaction"),
            (
                "invalid chain id for signer", -32602,
                "Trying to send a raw transaction with an invalid chainId. The expected chainId is $1"
            ),
            ("intrinsic gas too low", -32000, "Transaction requires at least $1 gas but got $0"),
            ("exceeds block gas limit", -32000, "Transaction gas limit exceeds block gas limit of $0"),
            ("transaction gas limit too high", -32000, "Transaction gas limit is $1 and exceeds block gas limit of $0"),
            ("gas required exceeds allowance", -32000, "Transaction ran out of gas"),
            ("out of gas", -32000, "Transaction ran out of gas"),
            ("invalid opcode", -32603, "Error: \(exception)invalid opcode"),
            (
                "max code size exceeded", -32603,
                "Error: Transaction reverted: trying to deploy a contract whose code is too large"
            ),
            ("unknown account", -32000, "Unknown account"),
            ("too early a timestamp", -32000, "Timestamp $0 is lower than or equal to previous block's timestamp $1"),
        ])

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
