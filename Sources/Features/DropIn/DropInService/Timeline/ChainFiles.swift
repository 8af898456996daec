package import Configuration
package import Primitives

/// The chain that replaces the running one.
package enum NextChain: Sendable {
    /// A fork, a state dump, both or neither. `baseFee` replaces that of block 0.
    case genesis(fork: ForkSettings? = nil, state: Bytes? = nil, baseFee: UInt256? = nil)
    /// One of the `EarlierChains`.
    case earlier(Int)
}

/// The files of all nodes of a network. The program supplies them, so that a node does not import the launcher.
package protocol ChainFiles: Sendable {
    /// Stops the node that asks, calls `commit`, and starts the node again.
    typealias Restart = @Sendable (_ commit: @escaping @Sendable () async throws -> Void) async throws -> Void

    /// Throws if other processes depend on the running chain.
    func requireIndependence() throws

    /// Prepares the next chain while the old one runs, and then replaces it on every node or on none.
    ///
    /// - Returns: Warnings about the dump, once the nodes of the new chain are connected.
    func replace(with next: NextChain, restartingOwnNode restart: Restart) async throws -> [String]
}
