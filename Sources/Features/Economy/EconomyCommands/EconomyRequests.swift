import ChainClient
import JSON

extension RawRequest {
    static var drill: RawRequest { RawRequest("testnet_drill") }
    static var economyStatus: RawRequest { RawRequest("economy_status") }

    static func contributions(_ epoch: UInt64) -> RawRequest { RawRequest("economy_contributions", .quantity(epoch)) }
}
