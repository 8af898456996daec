package import Commands
import Configuration
package import DropInService
import Launcher
package import NodeHost
import Platform
import StateFiles

extension Feature {
    /// The replacement for anvil and Hardhat's node: cheat codes, snapshots, state files and the command `anvil`.
    package static func dropIn(forks: (@Sendable (NodeContext) -> any ForkResetting)?) -> Feature {
        var feature: Feature = .init(
            node: { node in
                let files: LaunchedChainFiles? = node.network?.directory.map {
                    LaunchedChainFiles(folder: NetworkFolder($0), name: node.settings.name)
                }
                return try dropInExtension(in: node, forks: forks?(node), files: files)
            }, methodsWithoutNode: dropInMethodsWithoutNode)
        feature.replacedTool = (AnvilCommand.self, "Run a temporary network in anvil's place")
        feature.addToSnapshot = { folder, snapshot in
            for name in [ChainBaseline.fileName, StateArchive.fileName] where System.exists("\(folder.path)/\(name)") {
                try FileManager.default.copyItem(atPath: "\(folder.path)/\(name)", toPath: "\(snapshot)/\(name)")
            }
        }
        let files: [ListedEntry] = ListedEntry.files("load-notes", "instance-id", ChildSnapshots.fileName)
        feature.files = .init(network: files, data: files)
        return feature
    }
}
