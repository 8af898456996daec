import Chain
package import Coordination
package import JSON
import NodeAPI
import Primitives
package import RPCServer

// The arguments with which an open method would control the network after all.
extension ClientAccess {
    func check(_ sent: SentTransaction) throws(RPCError) {
        if self != .full, let privilege = sent.privilege { try requireFull(for: privilege.rawValue) }
    }

    /// Without a token, a hardened node cannot tell its clients from the nodes that coordinate a rollback.
    package func check(_ request: PositionRequest) throws(RPCError) {
        if request.pause != nil, self != .hardened { try requireFull(for: "pausing a service") }
    }

    /// Makes all of a node's checks, for a server that passes a call on to a node which trusts that server.
    package func checkForwarding(_ method: String, _ parameters: [JSONValue]) throws(RPCError) {
        guard self != .full else { return }
        // The node would relay with the privileges of that server.
        if method == RelayAPI.relay.name { try requireFull(for: "\(method) through a proxy") }
        let identity: MethodIdentity = MethodCatalog.identity(of: method)
        try check(method: identity)
        let arguments: Arguments = .init(values: parameters)
        if method == CoordinationAPI.position.name {
            try check(arguments.parameters(of: CoordinationAPI.position) ?? PositionRequest())
        }
        guard identity.traits.effect == .submit, identity.traits.submission != nil else { return }
        let first: JSONValue = try arguments.required(0)
        for envelope in first.array ?? [first] { try check(envelope: Arguments(values: [envelope]).data(0)) }
    }

    private func check(envelope: Bytes) throws(RPCError) {
        let transaction: Transaction = try .init(sent: envelope)
        let sender: Address
        if transaction.impersonates { try requireFull(for: TransactionPrivilege.impersonation.rawValue) }
        do throws(TransactionError) { sender = try transaction.recoverSender() } catch { throw error.inRPCTerms }
        try check(SentTransaction(transaction, from: sender))
    }
}
