internal import Primitives

extension LocalNetwork {
    /// Whether the node's directory is gone, and its private key with it.
    package func isLost(_ node: NodeRecord) -> Bool { !System.exists(folder.directory(of: node.name)) }

    /// For a command that needs the files of every node. It calls this before it changes anything.
    package func requireNodeDirectories() throws(TestnetError) {
        if let lost = record.nodes.first(where: isLost) { throw .lostNode(node: lost.name, directory: folder.path) }
    }
}
