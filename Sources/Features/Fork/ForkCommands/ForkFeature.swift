import Chain
import ChainClient
package import Commands
import Configuration
import DebugRPC
import ForkService
import Launcher
import NodeHost
import Platform
import Primitives

extension Feature {
    /// A chain that continues from a block of another chain.
    package static var fork: Feature {
        var feature: Feature = Feature(
            node: { try forkExtension(in: $0) }, commands: [FeatureCommand(ForkCommand.self, in: "Network")])
        feature.connectOrigin = { try ForkService.connectOrigin($0, $1, $2) }
        feature.pinOrigin = { try await $0.pinningOrigin(reading: $1, network: $2.path) }
        feature.addToSnapshot = { folder, snapshot in
            for name in [ChainBaseline.fileName, StateArchive.fileName] where System.exists("\(folder.path)/\(name)") {
                try FileManager.default.copyItem(atPath: "\(folder.path)/\(name)", toPath: "\(snapshot)/\(name)")
            }
            guard let origin = try LocalNetwork(folder).genesis().origin else { return }
            _ = try OriginCache.open(of: origin, network: folder.path)
                .export(of: origin, to: "\(snapshot)/\(ForkSettings.cacheName)", network: folder.path)
        }
        feature.statusLines = { view in
            // The cache is a file of the launcher's nodes.
            guard let network = view.local else { return [] }
            do {
                guard let origin = try network.genesis().origin else { return [] }
                let cache: OriginCache = try .open(of: origin, network: network.folder.path)
                let isOffline: Bool = try ForkSettings(network: network.folder.path).isOffline
                return [
                    "\(isOffline ? "offline " : "")fork of chain \(origin.chainID) at block \(origin.pin.number): "
                        + "\(try cache.count().grouped) values in \(cache.path)"
                ]
            } catch {
                return ["fork: \(error.readableDescription)"]
            }
        }
        return feature
    }
}
