import Chain
import ChainAccess
import ChainClient
import Configuration
import Coordination
package import CourtAgents
import EthRPC
import EthereumChain
import Health
import Logging
package import NodeHost
import Primitives
import Synchronization
import Validation
import Waiting

extension RangerChallenger {
    /// Adds a challenger to a ranger whose settings ask for one.
    package static func nodeExtension(for node: NodeContext) -> NodeExtension {
        let activity: CourtActivity = CourtActivity(node: node)
        var result: NodeExtension = NodeExtension()
        result.dependents = { purpose in
            // A challenger stores nothing, so a rollback need not wait for its computations.
            guard purpose != .rollback, activity.hasMoves else { return [] }
            return (node.network?.roster ?? []).filter(\.isRanger).map {
                Contact(
                    "the challenger of \($0.name)", stage: 1, at: $0.rpc, token: node.settings.rpcToken, in: $0.address,
                    process: $0.process)
            }
        }
        result.blockWaits = { context in
            let head: EthereumHeader = try context.head().header
            return try node.chain.rules.hasCourt ? activity.blockWaits(at: head.number, timestamp: head.timestamp) : []
        }
        guard node.settings.role == .ranger, node.settings.rangersChallenge != .never else { return result }
        result.agents = [{ await run(in: node, activity) }]
        let chain: ChainClient = .init([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID)
        result.healthChecks = { _ in
            let claims: [HealthCheck] = await activity.falseClaims.healthChecks(on: chain)
            guard let problem = activity.problem.withLock({ $0 }) else { return claims }
            return claims + [
                .agent("challenger", of: node.settings.name, blockedBy: problem.message, advice: problem.advice)
            ]
        }
        result.agentReport = { request in
            guard request.target(on: node.chain.rules.chainID) != nil, activity.hasMoves else {
                return PositionReport(.reached)
            }
            return await activity.follower.report(on: request)
        }
        return result
    }

    private static let retryInterval = Duration.seconds(1)

    /// The challenger reads this node only, so it acts only on blocks that the ranger has verified.
    private static func run(in node: NodeContext, _ activity: CourtActivity) async {
        let log = node.log
        var settings: CourtAgentSettings
        do throws(ChainError) { settings = CourtAgentSettings(key: try account(of: node.key)) } catch {
            return log.error("challenger: cannot start: \(error)")
        }
        settings.isFallback = node.settings.rangersChallenge == .fallback
        if settings.isFallback {
            log.info("challenger: standing by with account \(settings.account)")
            guard await node.stateChanges.wait(until: { activity.hasMoves }) else { return }
        }
        let daemon = CourtDaemon(
            settings, nodes: [RPCAddress(node.settings.rpc)], log: { log.info("challenger: \($0)") },
            warn: { log.warning("challenger: \($0)") })
        var lastFailure: ChainError?
        // The first claim may come while the node is too busy to respond.
        repeat {
            do throws(ChainError) { try await daemon.run(wokenBy: activity) } catch {
                if error != lastFailure, !Task.isCancelled { log.error("challenger: cannot start: \(error)") }
                lastFailure = error
            }
        } while await Poll(every: retryInterval).next()
    }
}
