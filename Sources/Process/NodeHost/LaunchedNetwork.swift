package import Chain
package import EthRPC
package import Primitives

/// The network that a launcher started this node in. The program supplies it, so that a node does not import the launcher.
package protocol LaunchedNetwork: NetworkService {
    /// The addresses of the launcher's nodes, running or not.
    var addresses: [Address] { get }
    /// The chains that were launched below this one, each before its own children.
    var descendants: [LaunchedChain] { get }
    /// The file that lists the descendants that were deleted. It may not exist.
    var deletedChainsPath: String { get }
}

/// A descendant of a launched network.
package struct LaunchedChain: Sendable {
    /// As `--child` takes it, such as "shop/till".
    package let name: String
    package let rules: ChainRules
    /// The JSON-RPC endpoints of its nodes, running or not.
    package let nodes: [Endpoint]

    package init(name: String, rules: ChainRules, nodes: [Endpoint]) {
        (self.name, self.rules, self.nodes) = (name, rules, nodes)
    }
}
