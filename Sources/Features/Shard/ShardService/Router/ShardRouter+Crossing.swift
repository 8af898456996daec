import Chain
import ChainAccess
import ChainClient
import ChildChainContracts
import Primitives
import RPCServer
import ShardAgents
import ShardContracts
import Synchronization

// The limits of a transaction whose recipient is on another shard.

extension ShardRouter {
    /// The price of a new account, and what several callers keep back of that (EIP-150).
    private static let newAccountGas: Gas = 28_000

    private static func refusal(_ limit: String, found: String) -> RPCError {
        .server(
            "a transaction to another shard has at most \(limit), and this one needs \(found). "
                + "Move the sender there with `firetower shards move`")
    }

    private static func refusal(of data: Bytes) -> RPCError? {
        data.count <= ShardMessage.payloadMax
            ? nil : refusal("\(ShardMessage.payloadMax.grouped) bytes of data", found: data.count.grouped)
    }

    func checkCrossing(_ entry: RouterPool.Entry) -> Result<RouterPool.Entry, RPCError> {
        guard let refusal = Self.refusal(of: entry.transaction.data), let to = entry.transaction.to,
            !ShardRules.isOnEveryShard(to),
            peek({ $0.placement.home(of: to).shard != $0.placement.home(of: entry.sender).shard }) == true
        else { return .success(entry) }
        return .failure(refusal)
    }

    /// The gas limit with which `content` succeeds as a message to this shard, which has estimated it as a transaction.
    func crossingGas(for content: Transaction.Content, estimated: Gas, on number: UInt8) async throws(RPCError) -> Gas {
        if let refusal = Self.refusal(of: content.data) { throw refusal }
        guard estimated > content.intrinsicGas else { return estimated }
        // Without the amendment, the sender does not exist there, so paying it costs more.
        let gas: Gas = estimated + (state.withLock(\.hasIsolatedMessages) == true ? 0 : Self.newAccountGas)
        let limit: Gas = min(
            Letter.gasMax, try await relaying { () throws(ChainError) in try await shard(number).head().gasLimit } / 2)
        guard gas - content.intrinsicGas <= limit else {
            throw Self.refusal("\(limit.grouped) gas", found: gas.grouped)
        }
        return gas
    }
}
