package import ChainClient
package import JSON
package import Primitives

extension RawRequest {
    package static func injectionRecords(from height: Height) -> RawRequest {
        RawRequest("testnet_injectionRecords", .quantity(height))
    }

    /// - Parameter cursor: Nil to get the present one at once.
    package static func nextEvent(after cursor: UInt64?, timeout: Duration) -> RawRequest {
        RawRequest("testnet_waitForEvent", cursor.map(JSONValue.quantity) ?? .null, .integer(timeout.milliseconds))
    }

    package static func setClockSkew(_ skew: Duration) -> RawRequest {
        RawRequest("testnet_setClockSkew", .integer(skew.milliseconds))
    }

    static let clockSkew: RawRequest = RawRequest("testnet_clockSkew")

    static func members(at height: Height) -> RawRequest { RawRequest("council_members", .quantity(height)) }
}

extension RPCClient {
    /// A node keeps far fewer faults than fit into these pages.
    private static let faultPagesMax: Int = 1_000

    /// All pages of `ranger_getFaults`.
    package func provenFaults() async throws(RPCClientError) -> [JSONValue] {
        var faults: [JSONValue] = []
        for _ in 0..<Self.faultPagesMax {
            let page: [JSONValue] = try await call(.faults(from: UInt64(faults.count))).array ?? []
            guard !page.isEmpty else { return faults }
            faults += page
        }
        throw .malformed(endpoint, reason: "it lists more than \(faults.count.grouped) faults")
    }
}
