import Chain
import Configuration
import Crypto
import Logging
import NodeHost
import SystemContracts
import Validation

extension NodeDisk {
    /// Opens the files of a node that does not run. That executes its latest blocks again, so a fork needs its cache.
    static func open(stopped settings: NodeConfiguration, of genesis: Genesis, key: NodeKey) throws -> NodeDisk {
        let log: Logger = Logger(label: settings.name) { _ in SwiftLogNoOpLogHandler() }
        let chain: ChainSpec = try genesis.spec(features: InstalledFeatures.all)
        let connect: OriginConnector? = chain.fork == nil ? nil : Feature.installed.compactMap(\.connectOrigin).first
        return try open(settings, chain: chain.reading(connect?(settings, chain, log), as: .client), key: key, log: log)
    }
}
