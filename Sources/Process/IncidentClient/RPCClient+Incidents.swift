package import ChainAccess
package import ChainClient
package import Incidents
import JSON
package import NodeAPI
package import Primitives

extension RPCClient {

    /// All pages of `ranger_getFaults`.
    package func provenFaults() async throws(RPCClientError) -> [FaultReport] {
        try await RangerAPI.allFaults { page throws(RPCClientError) in try await call(page) }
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
