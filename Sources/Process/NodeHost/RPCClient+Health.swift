package import ChainClient
package import Health
import JSON
import NodeAPI

extension RPCClient {
    /// The checks of this one node. Nil if its program is too old to have any.
    package func nodeHealth() async throws(RPCClientError) -> HealthReport? {
        // Programs without the first method return only their own checks from the second.
        for request in [CouncilAPI.nodeHealth(), CouncilAPI.health()] {
            do { return try await call(request) } catch {
                guard case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod else { throw error }
            }
        }
        return nil
    }
}
