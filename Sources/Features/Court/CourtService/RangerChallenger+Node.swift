import ChainAccess
import ChainClient
import Configuration
package import CourtAgents
import Logging
package import NodeHost

extension RangerChallenger {
    /// Adds a challenger to a ranger whose settings ask for one.
    package static func nodeExtension(for node: NodeContext) -> NodeExtension {
        guard node.settings.role == .ranger, node.settings.rangersChallenge else { return NodeExtension() }
        return NodeExtension(agents: [{ await run(in: node) }])
    }

    /// The challenger reads this node only, so it acts only on blocks that the ranger has verified.
    private static func run(in node: NodeContext) async {
        let log = node.log
        do throws(ChainError) {
            try await CourtDaemon(
                CourtAgentSettings(key: account(of: node.key)), nodes: [RPCAddress(node.settings.rpc)],
                log: { log.info("challenger: \($0)") }, warn: { log.warning("challenger: \($0)") }
            ).run()
        } catch {
            log.error("challenger: cannot start: \(error)")
        }
    }
}
