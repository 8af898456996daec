import ChainClient
import JSON
import NodeAPI
import RPCServer

extension LaunchedNetwork {
    /// Less than the time after which the server gives up on a request.
    private static var relayTimeoutMax: Duration { .seconds(29) }

    /// The client chooses a member by name, so it cannot make the node connect to any other address.
    var relayMethod: RPCMethod {
        .asking(RelayAPI.relay) { path, request, timeout throws(RPCError) in
            let address: RPCAddress
            do { address = try self.address(ofMember: path) } catch {
                throw .invalidArgument(0, "this network has no such node; see council_roster")
            }
            let limit: Duration = min(timeout.map(Duration.milliseconds) ?? Self.relayTimeoutMax, Self.relayTimeoutMax)
            return await RPCClient(address, timeout: limit).passOn(request)
        }
    }
}
