package import ChainClient
package import Incidents
internal import JSON
internal import NodeAPI
package import Primitives

extension RPCClient {
    /// The response has the proof twice in hex, which is up to 64 MiB. A node relays a request for at most this long.
    private static let proofTimeout: Duration = .seconds(29)

    /// Fetches a fault with its proof. It takes a connection of its own, whose timeout is not that of small calls.
    package func faultWithProof(_ id: Hash32) async throws(RPCClientError) -> FaultReport? {
        try await RPCClient(address, timeout: Self.proofTimeout).call(RangerAPI.fault(id))
    }
}
