import JSON
import NodeAPI

/// What a request does, which decides what is safe after an unknown error. A batch has the greatest kind of its calls.
package enum RequestKind: Comparable, Sendable {
    case read
    /// A call, an estimate or a trace.
    case execution
    /// A transaction, a cheat code, or a method that the catalog lacks.
    case change

    /// The methods that run the EVM, except for those that return traces.
    private static let executing: Set<String> = Set(
        [
            EthMethod.eth_call, .eth_callBundle, .eth_callMany, .eth_createAccessList, .eth_estimateGas,
            .eth_fillTransaction, .eth_simulateV1,
        ].map(\.rawValue)
            + [
                DebugMethod.ots_getInternalOperations, .ots_getTransactionError, .ots_traceTransaction, .trace_filter,
                .trace_get,
            ].map(\.rawValue))

    package init(of method: String) {
        let known: MethodIdentity = MethodCatalog.identity(of: method)
        let runsEVM: Bool = known.traits.content == .traces || Self.executing.contains(known.originalName)
        self = known.traits.effect != .read ? .change : runsEVM ? .execution : .read
    }
}

extension RawRequest {
    private static let accountMethods: Set<String> = [EthAPI.balance.name, EthAPI.nonce.name, EthAPI.code.name]

    /// Whether both ask for the balance, the nonce or the code of one account at one block.
    func readsSameAccount(as other: RawRequest) -> Bool {
        parameters == other.parameters
            && [method, other.method].allSatisfy {
                Self.accountMethods.contains(MethodCatalog.identity(of: $0).originalName)
            }
    }
}
