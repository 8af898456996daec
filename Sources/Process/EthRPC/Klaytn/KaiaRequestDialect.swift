import Chain
import JSON
import Primitives
import RPCServer
import ToolProfiles

/// The parameters and errors of Kaia's node, whose eth_ and debug_ methods also take integer block numbers.
struct KaiaRequestDialect: RequestDialect {
    let errors: ErrorWording
    let servesAnyPath: Bool = false

    /// Nothing is refused that the methods themselves accept.
    func check(_ arguments: [JSONValue], for parameters: [Parameter]) {}
    func adapt(_ argument: JSONValue, of kind: Parameter.Kind) -> JSONValue { KaiaIntegers.adapt(argument, of: kind) }
    func translate(_ error: RPCError) -> RPCError { errors.translate(error) }
}

extension RPCError {
    /// A refusal of the pool with the message that Kaia's clients match on.
    func asKaiaRefuses(_ transaction: Transaction) -> RPCError {
        switch toolCause {
        case .alreadyKnown: .server("known transaction: \(transaction.hash.hex.dropFirst(2))")
        // The space at the end is Kaia's.
        case .insufficientFunds: .server("insufficient funds of the sender for value ")
        case .feeCapBelowBaseFee:
            .server(
                "invalid gas \(transaction.kind.hasGasPrice ? "price" : "fee cap"). "
                    + "It must be set to value greater than or equal to baseFee")
        default: self
        }
    }
}
