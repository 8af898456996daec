package import Commands
import Launcher
import NodeHost

extension Feature {
    /// Child chains, their checkpoints and cross-chain messages.
    package static let childChains = Feature(
        node: { node in
            guard let link = try ParentLink(in: node) else { return NodeExtension() }
            var result = NodeExtension(agents: [{ await link.run() }])
            result.parent = link
            return result
        },
        demos: [
            Demo(
                "service-chain",
                summary: "A child chain forges KLAY and is rolled back; no user loses any. Under two minutes."
            ) { stage in
                try await ServiceChainDemo(stage.folder, executable: stage.executable, narrator: stage.narrator)
                    .run(basePort: stage.basePort)
            }
        ])
}
