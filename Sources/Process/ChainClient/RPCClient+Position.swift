package import ChainAccess
package import Coordination
import JSON
package import NodeAPI

extension PositionReport {
    /// The report that stands for a failed request.
    package init(failure: ChainError) {
        self.init(failure.rejection == .unknownMethod ? Self.unsupported : .behind(failure.description))
    }

    /// For a server of another project, such as the upstream of a gateway.
    package static let unsupported: Progress = .blocked("it does not report its position")
}

extension RPCClient {
    package func report(on request: PositionRequest) async throws(ChainError) -> PositionReport {
        try await result(of: CoordinationAPI.position(request))
    }

    package func reportOrFailure(
        on request: PositionRequest, method: CoordinationAPI.PositionMethod = CoordinationAPI.position
    ) async -> PositionReport {
        do { return try await result(of: method(request)) } catch { return PositionReport(failure: error) }
    }
}
