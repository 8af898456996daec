import Chain
import ChainClient
import Configuration
import DropInService
import EthRPC
import Health
import JSON
import NodeAPI
package import NodeHost
import Primitives
import RPCServer
import ToolProfiles
import Validation

/// The methods and the health check of a fork. Any development chain can become one by `anvil_reset`.
package func forkExtension(in node: NodeContext) -> NodeExtension {
    let origin: NodeOrigin? = node.origin as? NodeOrigin
    var result: NodeExtension = NodeExtension()
    guard let origin else {
        let genesis: Genesis = node.chain.genesis
        result.methods = { _ in
            (genesis.pin == nil && genesis.runID == nil ? [] : [statusMethod(nil, genesis)])
                + (node.settings.emulation.profile.forksOnAnyResetOptions ? [urlMethod(nil, node)] : [])
        }
        return result
    }
    result.methodAdapter = { table, context in passingOnHistory(table, context, origin) }
    result.healthChecks = { _ in [HealthCheck("fork", origin.healthFinding(of: node.settings.name).map { [$0] } ?? [])]
    }
    result.methods = { context in
        [statusMethod(origin, node.chain.genesis)]
            + (node.chain.rules.isForDevelopment && node.settings.servesCheatCodes
                ? [urlMethod(origin, node), fixedBlockMethod(context)] : [])
    }
    return result
}

/// A chain with loaded blocks or a run id has it too, because its block 0 does not tell clients its genesis either.
private func statusMethod(_ origin: NodeOrigin?, _ genesis: Genesis) -> RPCMethod {
    .reading(ForkAPI.status) { _ in
        var status: ForkStatus = .init()
        (status.origin, status.chainID) = (
            origin?.name ?? (genesis.pin == nil ? "none" : "state file"),
            origin?.pinned.chainID ?? genesis.rules.chainID
        )
        (status.number, status.hash) = (
            origin?.pinned.pin.number ?? genesis.height, origin?.pinned.pin.hash ?? genesis.lastHash
        )
        (status.cachedValues, status.genesisHash) = (origin?.fetchCount ?? 0, genesis.hash)
        status.problem = origin?.healthFinding(of: "")?.message
        return status
    }
}

/// Without an origin, it only keeps the URL for the next reset.
private func urlMethod(_ origin: NodeOrigin?, _ node: NodeContext) -> RPCMethod {
    .asking(ForkAPI.setURL) { url throws(RPCError) in
        do {
            let directory: String = node.settings.networkDirectory
            let settings: ForkSettings = try (origin == nil ? .init() : ForkSettings(network: directory)).moved(to: url)
            guard let client = try OriginClient(settings) else { throw OriginUnavailable("the fork is offline") }
            try await NodeInfoCheck(tool: node.settings.emulation.profile, network: directory).run(
                on: settings, asksUnknown: origin != nil)
            try await origin?.requireSameOrigin(client, of: node.chain.genesis)
            try settings.write(to: "\(directory)/\(ForkSettings.fileName)")
        } catch {
            throw .server(error.readableDescription)
        }
    }
}

extension ForkSettings {
    /// Any client of a node can name the URL, so the headers, which hold keys, go only to the servers that they were
    /// given for.
    func moved(to url: String) -> ForkSettings {
        var settings: ForkSettings = self
        func server(_ url: String?) -> String? { url.flatMap { try? RPCAddress(provider: $0) }?.description }
        let current: [String] = ([self.url] + fallbackURLs).compactMap(server)
        if firstHeaders.isEmpty, !headers.isEmpty {
            settings.firstHeaders = headers
            settings.firstHeaderServers = current
        }
        let next: String? = server(url)
        if !current.contains(where: { $0 == next }) {
            settings.headers = firstHeaderServers.contains { $0 == next } ? firstHeaders : []
        }
        (settings.url, settings.fallbackURLs) = (url, [])
        return settings
    }
}
