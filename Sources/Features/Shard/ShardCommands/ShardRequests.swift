import ChainClient
import JSON
import Primitives
import ShardService

extension RawRequest {

    static func shardLocation(_ account: Address) -> RawRequest { RawRequest("shard_locate", .string(account.hex)) }

    static func slotCount(_ contract: Address) -> RawRequest { RawRequest("shard_slotCount", .string(contract.hex)) }

    static var shardStatus: RawRequest { RawRequest(ShardRouter.statusMethodName) }
}
