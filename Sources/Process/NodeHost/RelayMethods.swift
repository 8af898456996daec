import Chain
import ChainClient
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

extension RPCConfiguration {
    /// Adds the methods by which commands learn about the network and reach its members.
    mutating func serve(_ network: any LaunchedNetwork, token: Secret<String>?, under rules: ChainRules) {
        let hasCheatCodes: Bool = rules.isForDevelopment && cheatCodes.areServed
        featureMethods.append { _ in network.methods }
        methodAdapters.append { table, context in
            let relay: RequestRelay = .init(
                network: network, token: token,
                ownControls: Set(table.filter { $0.identity.traits.effect == .control }.map(\.name)),
                hasCheatCodes: hasCheatCodes)
            return table + [relay.method(batchMax: context.limits.batchMax, largeAnswers: context.largeAnswers)]
        }
    }
}

/// Serves `council_relay`. A client gains nothing through it that this node would refuse that client itself.
private struct RequestRelay: Sendable {
    let network: any LaunchedNetwork
    /// This node's `rpcToken`.
    let token: Secret<String>?
    /// The methods by which this node lets clients control the network.
    let ownControls: Set<String>
    let hasCheatCodes: Bool

    /// Less than the time after which the server gives up on a request.
    private static let timeoutMax: Duration = .seconds(29)

    /// The client chooses a member by name, so it cannot make the node connect to any other address.
    func method(batchMax: Int, largeAnswers: LargeAnswers) -> RPCMethod {
        RPCMethod(
            RelayAPI.relay.description,
            .asking { arguments, writer throws(RPCError) in
                let (path, request, timeout) = try arguments.parameters(of: RelayAPI.relay)
                let member: RPCAddress
                do { member = try network.address(ofMember: path) } catch {
                    throw .invalidArgument(0, "this network has no such node; see council_roster")
                }
                guard request.array?.count ?? 1 <= batchMax else {
                    throw .invalidArgument(1, "expected at most \(batchMax) calls")
                }
                // The member's address may have a token from a shared directory, which the client has not presented.
                let client: RPCClient = .init(
                    member.endpoint, token: arguments.access == .full ? token : nil,
                    timeout: min(timeout.map(Duration.milliseconds) ?? Self.timeoutMax, Self.timeoutMax))
                writer.mayGrow(largeAnswers, "ask the node directly")
                writer.value(await pass(request, with: arguments.access, to: client).json)
            })
    }

    /// A refused call gets an error response of its own, and the rest of its batch is passed on.
    private func pass(_ request: JSONValue, with access: ClientAccess, to client: RPCClient) async -> RelayOutcome {
        var (allowed, refusals): ([JSONValue], [JSONValue]) = ([], [])
        for call in request.array ?? [request] {
            do {
                try check(call["method"]?.string ?? "", call["params"]?.array ?? [], access)
                allowed.append(call)
            } catch {
                let fields: JSONValue = ["code": .integer(error.code), "message": .string(error.message)]
                refusals.append(["jsonrpc": "2.0", "id": call["id"] ?? .null, "error": fields])
            }
        }
        guard let first = refusals.first else { return await client.passOn(request) }
        guard !allowed.isEmpty else { return RelayOutcome(response: request.array == nil ? first : .array(refusals)) }
        var outcome: RelayOutcome = await client.passOn(.array(allowed))
        if let responses = outcome.response?.array { outcome.response = .array(responses + refusals) }
        return outcome
    }

    private func check(_ method: String, _ parameters: [JSONValue], _ access: ClientAccess) throws(RPCError) {
        let traits: MethodTraits = MethodCatalog.identity(of: method).traits
        let isOpen: Bool = !traits.effect.needsToken
        // Methods that sign are never passed on.
        guard !traits.has(.notRelayed), isOpen || ownControls.contains(method) else {
            let missing: RPCError = .methodNotFound(method)
            throw RPCError(code: missing.code, message: "\(missing.message) through this node's \(RelayAPI.relay.name)")
        }
        // Another chain of the tree may accept the impersonated transactions that this one rejects.
        try (access == .full && isOpen && !hasCheatCodes ? .hardened : access).checkForwarding(method, parameters)
    }
}
