package import ChainClient
import ChainRPC
package import Health
import JSON

extension RPCClient {
    /// The checks of this one node. Nil if its program is too old to have any.
    package func nodeHealth() async throws(RPCClientError) -> HealthReport? {
        // Programs without the first method return only their own checks from the second.
        for method in [HealthReport.nodeMethod, HealthReport.method] {
            switch try await batch([RawRequest(method)])[0] {
            case .success(let answer):
                guard let report = HealthReport(answer) else {
                    throw .malformed(endpoint, reason: "expected a health report")
                }
                return report
            case .failure(let refusal):
                guard refusal.code == RPCRefusal.unknownMethod else { throw .refused(refusal) }
            }
        }
        return nil
    }
}
