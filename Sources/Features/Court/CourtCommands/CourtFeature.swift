import ChainClient
package import Commands
import Configuration
import Launcher
import Logging
import NodeHost

extension Feature {
    /// Off-chain computation, with disputes decided on chain.
    package static let court = Feature(
        node: { node in
            guard node.settings.role == .ranger, node.settings.rangersChallenge else { return NodeExtension() }
            return NodeExtension(agents: [{ await challenge(in: node) }])
        },
        demos: [
            Demo(
                "truebit",
                summary: "False off-chain results are refuted by replay and by a bisection game. About a minute."
            ) { stage in
                try await TruebitDemo(
                    stage.folder, executable: stage.executable, basePort: stage.basePort, narrator: stage.narrator
                ).run()
            }
        ])
}

/// The challenger asks this node alone, so it acts only on blocks that the ranger has checked.
private func challenge(in node: NodeContext) async {
    let log = node.log
    do throws(TestnetError) {
        try await CourtParty(
            [RPCAddress(node.settings.rpc)], key: CourtParty.account(ofRanger: node.key),
            tell: { log.info("challenger: \($0)") }, complain: { log.warning("challenger: \($0)") }
        ).run()
    } catch {
        log.error("challenger: cannot start: \(error.readableDescription)")
    }
}
