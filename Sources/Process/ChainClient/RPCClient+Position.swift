package import ChainAccess
package import Coordination
import JSON
package import NodeAPI

extension PositionReport {
    /// The report that stands for a failed request.
    package init(failure: ChainError) {
        self.init(failure.rejection == .unknownMethod ? Self.outdated : .behind(failure.description))
    }

    package static let outdated: Progress = .blocked("it runs an older version")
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
