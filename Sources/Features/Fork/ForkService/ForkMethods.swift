import Chain
import ChainClient
import Configuration
import EthRPC
import Health
import JSON
import NodeAPI
package import NodeHost
import Primitives
import RPCServer
import Validation

/// The methods and the health check of a fork. Any development chain can become one by `anvil_reset`.
package func forkExtension(in node: NodeContext) -> NodeExtension {
    let origin: NodeOrigin? = node.origin as? NodeOrigin
    var result: NodeExtension = NodeExtension()
    result.methodAdapter = { table, context in
        let table: [RPCMethod] = table.map { ForkReset(node: node, origin: origin).adapting($0) }
        guard let origin else { return table }
        return passingOnHistory(table, context) { origin }
    }
    guard let origin else { return result }
    result.methods = { _ in
        [statusMethod(origin, node.chain.genesis)]
            + (node.chain.rules.isForDevelopment ? [urlMethod(origin, node.settings)] : [])
    }
    result.healthChecks = { _ in [HealthCheck("fork", origin.healthFinding(of: node.settings.name).map { [$0] } ?? [])]
    }
    return result
}

private func statusMethod(_ origin: NodeOrigin, _ genesis: Genesis) -> RPCMethod {
    .reading(ForkAPI.status) { _ in
        var status: ForkStatus = .init()
        (status.origin, status.chainID) = (origin.name, origin.pinned.chainID)
        (status.number, status.hash) = (origin.pinned.pin.number, origin.pinned.pin.hash)
        (status.cachedValues, status.genesisHash) = (origin.fetchCount, genesis.hash)
        status.problem = origin.healthFinding(of: "")?.message
        return status
    }
}

private func urlMethod(_ origin: NodeOrigin, _ node: NodeConfiguration) -> RPCMethod {
    .asking(ForkAPI.setURL) { url throws(RPCError) in
        do {
            let settings: ForkSettings = try ForkSettings(network: node.networkDirectory).moved(to: url)
            guard let client = try OriginClient(settings) else { throw OriginUnavailable("the fork is offline") }
            try origin.fetcher.requirePin(await client.block(.height(origin.pinned.pin.number)), at: client)
            try settings.write(to: "\(node.networkDirectory)/\(ForkSettings.fileName)")
        } catch {
            throw .server(error.readableDescription)
        }
    }
}

extension ForkSettings {
    /// Any client of a node can name the URL, so the headers, which hold keys, go to no other server.
    func moved(to url: String) -> ForkSettings {
        var settings: ForkSettings = self
        let (old, new): (RPCAddress?, RPCAddress?) = (
            self.url.flatMap { try? RPCAddress(parsing: $0) }, try? RPCAddress(parsing: url)
        )
        if old?.description != new?.description { settings.headers = [] }
        settings.url = url
        return settings
    }
}
