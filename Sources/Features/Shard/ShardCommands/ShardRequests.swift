import ChainClient
import JSON
import Primitives
import ShardService

extension RPCRequest {

    static func shardLocation(_ account: Address) -> RPCRequest { RPCRequest("shard_locate", .string(account.hex)) }

    static func slotCount(_ contract: Address) -> RPCRequest { RPCRequest("shard_slotCount", .string(contract.hex)) }

    static var shardStatus: RPCRequest { RPCRequest(ShardRouter.statusMethodName) }
}
