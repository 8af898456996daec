package import Primitives

/// A node or provider that a fork, `follow` or the gateway reads from.
package struct Upstream: Sendable {
    /// It contains no credentials.
    package let name: String
    package let address: RPCAddress
    /// Used in preference to the others: a ranger never serves an invalid block.
    let isPreferred: Bool
    /// Nil to connect to the address.
    let transport: (any UpstreamTransport)?

    package init(
        name: String? = nil, address: RPCAddress, isPreferred: Bool = false, transport: (any UpstreamTransport)? = nil
    ) {
        (self.name, self.address) = (name ?? address.description, address)
        (self.isPreferred, self.transport) = (isPreferred, transport)
    }
}

/// Takes the place of an upstream's sockets, so that tests can run everything above them.
package protocol UpstreamTransport: Sendable {
    func post(_ request: Bytes) async throws(RPCClientError) -> RPCClient.Relayed
}
