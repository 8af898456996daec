package import ChainAccess
package import ChainClient
package import Incidents
import JSON
package import NodeAPI
package import Primitives
import Ranger

extension RPCClient {

    /// All pages of `ranger_getFaults`.
    package func provenFaults() async throws(RPCClientError) -> [FaultReport] {
        try await RangerAPI.allFaults { page throws(RPCClientError) in try await call(page) }
    }

    /// Nil if the node's release has no such method.
    package func notices(after number: UInt64) async throws(RPCClientError) -> [NoticeReport]? {
        // Earlier releases refuse the later parameters.
        let options: [(droppedPeers: Bool?, all: Bool?)] = [(true, true), (true, nil), (nil, nil)]
        for request in options.map({ IncidentAPI.notices(number, $0.droppedPeers, $0.all) }) {
            if let notices = try await mixedBatch([request.raw]).valueUnlessRefused(of: request) { return notices }
        }
        return nil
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
        let records: JSONFormat<[InjectionRecord]> = InjectionRecord.list(of: node)
        do { return try await result(of: IncidentAPI.injectionRecords(height).reading(records)) } catch {
            guard error.rejection == .unknownMethod else { throw error }
            return try await result(of: TestnetAPI.injections().reading(records))
        }
    }
}
