package import Coordination
import EthRPC
import JSON
import Node
import NodeAPI
package import RPCServer
import Waiting

extension RPCMethod {
    /// The method by which a coordinator asks a node or a service.
    package static func position(_ report: @escaping @Sendable (PositionRequest) async -> PositionReport) -> RPCMethod {
        RPCMethod(
            CoordinationAPI.position.description,
            .asking { arguments, writer throws(RPCError) in
                let request: PositionRequest = try arguments.parameters(of: CoordinationAPI.position) ?? .init()
                try arguments.access.check(request)
                writer.value(CoordinationAPI.position.result.write(await report(request)))
            })
    }
}

extension Coordinator {
    var methods: [RPCMethod] {
        [.position { await self.report(on: $0) }, waitMethod, changeMethod, flushMethod] + incidentMethods
            + forgeries.methods + host.replayMethods
    }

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
        .asking(CoordinationAPI.wait) { timeout, isForNodesOnly, names throws(RPCError) in
            let services: [Contact] = try isForNodesOnly == true ? [] : self.dependents(for: .wait)
            let done: OperationReceipt = try await self.run(
                .connectedBarrier, with: services, awaiting: names, timeout: timeout ?? NetworkOperation.timeout
            ).confirmed("timed out")
            return BarrierReceipt(done.position, absent: done.absent)
        }
    }

    private var flushMethod: RPCMethod {
        .asking(CoordinationAPI.flushState) { _ throws(RPCError) in
            do { return try await self.host.flushState() } catch { throw .server("cannot write the state: \(error)") }
        }
    }

    private var changeMethod: RPCMethod {
        .asking(CoordinationAPI.waitForChange) { kind, cursor, timeout in
            let events: EventHub = self.host.board.events
            let signal: ChangeSignal = kind == .block ? events.heads : events.stateChanges
            if let cursor { await signal.wait(beyond: cursor, atMost: timeout ?? NetworkOperation.timeout) }
            return signal.count
        }
    }
}

extension Host {
    fileprivate func flushState() async throws -> UInt64 {
        do { return try await ledger.flush() } catch {
            handle(.storageFailed("\(error)"))
            throw error
        }
    }
}
