package import EthRPC
package import Primitives

/// The network that a launcher started this node in. The program supplies it, so that a node does not import the launcher.
package protocol LaunchedNetwork: NetworkService {
    /// The addresses of the launcher's nodes, running or not.
    var addresses: [Address] { get }
}
