package import Chain
package import ChainClient
package import EthRPC
import JSON
package import Primitives

/// The network that a launcher started this node in. The program supplies it, so that a node does not import the launcher.
package protocol LaunchedNetwork: NetworkService {
    /// The addresses of the launcher's nodes, running or not.
    var addresses: [Address] { get }
    /// The chains that were launched below this one, each before its own children.
    var descendants: [LaunchedChain] { get }
    /// Where the router listens, if the network has shards.
    var routerEndpoint: Endpoint { get }
    /// The file that lists the descendants that were deleted. It may not exist.
    var deletedChainsPath: String { get }
}

extension LaunchedNetwork {
    func running(besides own: Address) async -> [NetworkNode] {
        await nodes().filter { $0.address != own && ($0.process == nil || $0.process == "running") }
    }
}

extension NetworkNode {
    /// Calls a JSON-RPC method of the node.
    func call(_ method: String, _ parameter: JSONTree) async throws -> JSONTree {
        let client = RPCClient(try RPCAddress(parsing: url).endpoint)
        defer { client.close() }
        return try await client.call(method, parameter)
    }
}

/// A descendant of a launched network.
package struct LaunchedChain: Sendable {
    /// As `--child` takes it, such as "shop/till".
    package let name: String
    package let directory: String
    package let rules: ChainRules
    /// The JSON-RPC endpoints of its nodes, running or not.
    package let nodes: [Endpoint]

    package init(name: String, directory: String, rules: ChainRules, nodes: [Endpoint]) {
        (self.name, self.directory, self.rules, self.nodes) = (name, directory, rules, nodes)
    }

    package func client() -> ChainClient { ChainClient(nodes.map { RPCAddress($0) }, chainID: rules.chainID) }
}
