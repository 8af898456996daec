internal import Configuration
package import Crypto
internal import Primitives

// What the nodes' configurations say about the parent chain.
extension LocalNetwork {
    /// The JSON-RPC URL of a node of the parent chain. Nil if there is no parent.
    public var parentNode: String? {
        record.nodes.lazy.compactMap { try? NodeConfiguration(file: folder.configPath(of: $0.name)).parentNode }.first
    }

    /// The nodes that relay messages and checkpoints, each with the key of the account that pays for that.
    package var relayers: [(node: NodeRecord, key: AccountKey)] {
        record.nodes.compactMap { node in
            let secret = try? NodeConfiguration(file: folder.configPath(of: node.name)).relayKey?.revealed
            return secret.flatMap { try? AccountKey($0) }.map { (node, $0) }
        }
    }
}
