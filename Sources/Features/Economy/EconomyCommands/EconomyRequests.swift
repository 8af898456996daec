import ChainClient
import JSON

extension RPCRequest {
    static var drill: RPCRequest { RPCRequest("testnet_drill") }
    static var economyStatus: RPCRequest { RPCRequest("economy_status") }

    static func contributions(_ epoch: UInt64) -> RPCRequest { RPCRequest("economy_contributions", .quantity(epoch)) }
}
