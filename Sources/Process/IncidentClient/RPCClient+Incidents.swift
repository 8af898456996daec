package import ChainAccess
package import ChainClient
package import Incidents
import JSON
package import NodeAPI
package import Primitives

extension RPCClient {
    /// A node keeps far fewer faults than fit into these pages.
    private static let faultPagesMax: Int = 1_000

    /// All pages of `ranger_getFaults`.
    package func provenFaults() async throws(RPCClientError) -> [FaultReport] {
        var faults: [FaultReport] = []
        for _ in 0..<Self.faultPagesMax {
            let page: [FaultReport] = try await call(RangerAPI.faults(UInt64(faults.count), nil))
            guard !page.isEmpty else { return faults }
            faults += page
        }
        throw .malformed(endpoint, reason: "it lists more than \(faults.count.grouped) faults")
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
