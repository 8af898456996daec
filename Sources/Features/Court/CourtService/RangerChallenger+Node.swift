import ChainAccess
import ChainClient
import Configuration
package import CourtAgents
import Logging
package import NodeHost
import Primitives

extension RangerChallenger {
    /// Adds a challenger to a ranger whose settings ask for one.
    package static func nodeExtension(for node: NodeContext) -> NodeExtension {
        guard node.settings.role == .ranger, node.settings.rangersChallenge != .never else { return NodeExtension() }
        return NodeExtension(agents: [{ await run(in: node) }])
    }

    private static let retryInterval = Duration.seconds(1)

    /// The challenger reads this node only, so it acts only on blocks that the ranger has verified.
    private static func run(in node: NodeContext) async {
        let log = node.log
        var settings: CourtAgentSettings
        do throws(ChainError) { settings = CourtAgentSettings(key: try account(of: node.key)) } catch {
            return log.error("challenger: cannot start: \(error)")
        }
        settings.isFallback = node.settings.rangersChallenge == .fallback
        let activity = CourtActivity(node: node)
        if settings.isFallback {
            log.info("challenger: standing by with account \(settings.account)")
            await activity.wait(while: \.moves.isZero)
        }
        let daemon = CourtDaemon(
            settings, nodes: [RPCAddress(node.settings.rpc)], log: { log.info("challenger: \($0)") },
            warn: { log.warning("challenger: \($0)") })
        var lastFailure: ChainError?
        // The first claim may come while the node is too busy to respond.
        while !Task.isCancelled {
            do throws(ChainError) { try await daemon.run(wokenBy: activity) } catch {
                if error != lastFailure, !Task.isCancelled { log.error("challenger: cannot start: \(error)") }
                lastFailure = error
                await pause(retryInterval)
            }
        }
    }
}
