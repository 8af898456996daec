package import ChainAccess
package import ChainClient
package import Incidents
import JSON
import NodeAPI
package import Primitives
import Ranger

extension RPCClient {

    /// All pages of `ranger_getFaults`.
    package func provenFaults() async throws(RPCClientError) -> [FaultReport] {
        try await RangerAPI.allFaults { page throws(RPCClientError) in try await call(page) }
    }

    /// - Parameter node: The node that this client talks to.
    package func conduct(of node: Address) async throws(RPCClientError) -> NodeConduct {
        let (status, scores): (RPCRequest<WatchReport>, RPCRequest<[ValidatorScore]>) = (
            CouncilAPI.status(), CouncilAPI.scores()
        )
        let results: BatchResults = try await mixedBatch([status.raw, scores.raw])
        return try results.value(of: status).conduct(of: node, scores: results.value(of: scores))
    }

    /// - Parameter node: The node that this client talks to.
    package func injectionRecords(of node: Address, from height: Height = 0) async throws(ChainError)
        -> [InjectionRecord]
    {
        try await result(of: IncidentAPI.injectionRecords(height).reading(InjectionRecord.list(of: node)))
    }
}
