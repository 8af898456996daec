import Chain
import ChainClient
package import Commands
import Configuration
package import DropInService
import ForkService
import Launcher
package import NodeHost
import Primitives

extension Feature {
    /// Lets the resets of the drop-in fork a chain.
    package static func forkResets(in node: NodeContext) -> any ForkResetting { ForkService.forkResets(in: node) }

    /// A chain that continues from a block of another chain.
    package static var fork: Feature {
        var feature: Feature = Feature(
            node: { forkExtension(in: $0) }, commands: [FeatureCommand(ForkCommand.self, in: "Network")])
        feature.connectOrigin = { try ForkService.connectOrigin($0, $1, $2) }
        feature.pinOrigin = { try await $0.pinningOrigin(reading: $1, network: $2.path) }
        feature.addToSnapshot = { folder, snapshot in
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
        let locks: [ListedEntry] = ListedEntry.directory(".fork-locks", NetworkFolder.numberedLocks)
        let caches: [ListedEntry] = ListedEntry.directory(
            "0x%", ListedEntry.database("#-0x%.sqlite") + ListedEntry.database("index.sqlite") + locks)
        feature.files = .init(
            network: ListedEntry.files("development-origins.txt")
                + ListedEntry.directory(ForkSettings.developmentCachesName, caches))
        return feature
    }
}
