package import ChainClient
package import JSON
package import Primitives

extension RPCRequest {
    package static func injectionRecords(from height: Height) -> RPCRequest {
        RPCRequest("testnet_injectionRecords", .quantity(height))
    }

    /// - Parameter cursor: Nil to get the present one at once.
    package static func nextEvent(after cursor: UInt64?, timeout: Duration) -> RPCRequest {
        RPCRequest("testnet_waitForEvent", cursor.map(JSONTree.quantity) ?? .null, .integer(timeout.milliseconds))
    }

    package static func setClockSkew(_ skew: Duration) -> RPCRequest {
        RPCRequest("testnet_setClockSkew", .integer(skew.milliseconds))
    }

    static let clockSkew: RPCRequest = RPCRequest("testnet_clockSkew")

    static func members(at height: Height) -> RPCRequest { RPCRequest("council_members", .quantity(height)) }
}

extension RPCClient {
    /// A node keeps far fewer faults than fit into these pages.
    private static let faultPagesMax: Int = 1_000

    /// All pages of `ranger_getFaults`.
    package func provenFaults() async throws(RPCClientError) -> [JSONTree] {
        var faults: [JSONTree] = []
        for _ in 0..<Self.faultPagesMax {
            let page: [JSONTree] = try await call(.faults(from: UInt64(faults.count))).items ?? []
            guard !page.isEmpty else { return faults }
            faults += page
        }
        throw .malformed(endpoint, reason: "it lists more than \(faults.count.grouped) faults")
    }
}
