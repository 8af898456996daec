import ChildChainService
package import Commands
import Launcher
import NodeHost

extension Feature {
    /// Child chains, their checkpoints and cross-chain messages.
    package static let childChains = Feature(
        node: { node in
            let link = try ParentLink(in: node)
            var result = NodeExtension(methods: { childChainMethods($0, parent: link) })
            if let link { result.agents = [{ await link.run() }] }
            return result
        },
        methodsWithoutNode: { childChainMethods($0, parent: nil) },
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
