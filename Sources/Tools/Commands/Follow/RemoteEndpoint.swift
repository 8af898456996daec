import ChainClient
import Follower
import Launcher
import Primitives

/// A node of another network, asked over HTTP.
struct RemoteEndpoint: RemoteNode {
    private let client: RPCClient

    /// - Parameter requestsMax: Requests under way at once.
    init(_ address: RPCAddress, timeout: Duration, requestsMax: Int) {
        var options = RPCClientOptions()
        (options.timeout, options.connectionsMax, options.repeatsLost) = (timeout, requestsMax, true)
        // What does not leave the machine is not worth packing.
        options.takesPacked = !["127.0.0.1", "::1", "localhost"].contains(address.endpoint.host)
        client = RPCClient(address, options)
    }

    /// Ends what is under way.
    func close() { client.close() }

    var name: String { client.address.description }

    func post(_ request: Bytes) async throws(RemoteFailure) -> Bytes {
        do throws(RPCClientError) {
            return try await client.post(request)
        } catch {
            throw RemoteFailure(error)
        }
    }
}

extension RemoteFailure {
    fileprivate init(_ error: RPCClientError) {
        switch error {
        case .busy(_, _, let pause): self.init(.silent, "\(error)", pause: pause)
        // 413: the request is too large.
        case .answerTooLarge, .httpStatus(_, 413): self.init(.tooMuch, "\(error)")
        default: self.init(.silent, "\(error)")
        }
    }
}
