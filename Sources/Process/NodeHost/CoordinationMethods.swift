import ChainAccess
import ChainClient
package import Coordination
import EthRPC
import JSON
package import RPCServer
import Waiting

extension RPCMethod {
    /// The method by which a coordinator asks a node or a service.
    package static func position(_ report: @escaping @Sendable (PositionRequest) async -> PositionReport) -> RPCMethod {
        RPCMethod(
            PositionRequest.method,
            "Returns the chain, era, height and pending cheat codes. With {targets}, it first waits briefly to reach those positions.",
            [.optional("request", Parameter.Kind("object: targets"))], result: "object",
            .asking { arguments, writer throws(RPCError) in
                writer.value(await report(try arguments.positionRequest()).json)
            })
    }
}

extension Arguments {
    package func positionRequest() throws(RPCError) -> PositionRequest {
        do throws(ChainError) { return try PositionRequest(self[0] ?? [:]) } catch {
            guard case .malformed(let reason) = error else { throw .invalidArgument(0, error.description) }
            throw .invalidArgument(0, reason)
        }
    }

    func timeout(_ index: Int) throws(RPCError) -> Duration {
        guard let value = self[index] else { return NetworkOperation.timeout }
        guard let count = value.unsigned, count > 0 else {
            throw .invalidArgument(index, "expected a positive number of milliseconds")
        }
        return min(.milliseconds(count), NetworkOperation.timeout)
    }
}

extension Coordinator {
    var methods: [RPCMethod] { [.position { await self.report(on: $0) }, waitMethod, changeMethod, explainMethod] }

    private func report(on request: PositionRequest) async -> PositionReport {
        var own: PositionReport = await host.report(on: request)
        guard request.isForAgents, own.progress == .reached else { return own }
        var agents: [PositionReport] = []
        for ask in extensions.compactMap(\.agentReport) { agents.append(await ask(request)) }
        // An agent may have rolled the node back.
        own = await host.report(on: request)
        own.progress = agents.map(\.progress).first { $0 != .reached } ?? own.progress
        own.blocksAllowed = agents.compactMap(\.blocksAllowed).min()
        return own
    }

    private var waitMethod: RPCMethod {
        RPCMethod(
            "testnet_wait",
            "Returns once every reachable node and service has all that any node had at the call. The result names those that are "
                + "stopped, paused or partitioned. The timeout is at most 25 s.",
            [.optional("timeout", .milliseconds), .optional("nodesOnly", .flag)], result: "object",
            .asking { arguments, writer throws(RPCError) in
                let services: [Contact] = try arguments.flag(1) == true ? [] : self.dependents(for: .wait)
                let done: OperationReceipt = try await self.run(
                    .connectedBarrier, with: services, timeout: arguments.timeout(0)
                ).confirmed("timed out")
                writer.value(
                    .object(["position": done.position.json, "absent": done.absent.json]) as JSONValue)
            })
    }

    private var changeMethod: RPCMethod {
        RPCMethod(
            ChainChange.method,
            "Returns a new cursor as soon as the chain has changed since the given one, or the same after the timeout. The kind "
                + "is block, or state to ignore empty blocks.",
            [.required("kind", .text), .optional("cursor", .quantity), .optional("timeout", .milliseconds)],
            result: "quantity",
            .asking { arguments, writer throws(RPCError) in
                let events: EventHub = self.host.board.events
                guard let kind = ChainChange(rawValue: try arguments.read(0, textArgument)) else {
                    throw .invalidArgument(0, "expected block or state")
                }
                let signal: ChangeSignal = kind == .block ? events.heads : events.stateChanges
                if arguments[1] != nil {
                    try await signal.wait(beyond: arguments.quantity(1), atMost: arguments.timeout(2))
                }
                writer.quantity(signal.count)
            })
    }
}
