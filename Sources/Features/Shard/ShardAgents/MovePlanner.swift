import ABI
import Chain
import ChainAccess
import ChildChainAgents
import Primitives
import ShardContracts

/// Plans the next step of the oldest move from a shard.
struct MovePlanner<View: ChainView> {
    let shard: View
    let slots: (Address) throws(ChainError) -> [UInt256]

    /// More than it costs to name, clear and send a slot.
    private static var slotGas: Gas { 8_000 }

    func plan(_ duty: Relayer.Duty) async throws(ChainError) -> RelayAction? {
        guard let owner = try await shard.read(ShardABI.moves, (), of: SystemAddress.shards).first else { return nil }
        func step(_ member: Address, _ slots: [UInt256], position: UInt64, _ line: String?) -> RelayAction {
            let call = ContractCall(ShardABI.advanceMove, (owner, member, slots), to: SystemAddress.shards)
            // An estimate would be about another step if some ranger's transaction is pending.
            return RelayAction(
                duty: duty, position: position, call: call, gasLimit: TransactionSender.gasMax, logLine: line)
        }
        if try await shard.read(ShardABI.home, owner, of: SystemAddress.shards).1 {
            return step(owner, [], position: 0, nil)
        }
        for contract in try await shard.read(ShardABI.group, owner, of: SystemAddress.shards).1 {
            let left: [UInt256] = try slots(contract)
            guard !left.isEmpty else { continue }
            let count: Int = try await shard.head().capacity(gasEach: Self.slotGas, countMax: ShardABI.exportedSlotsMax)
            return step(contract, Array(left.prefix(count)), position: UInt64(left.count), nil)
        }
        return step(owner, [], position: .max, "moved the group of \(owner) to another shard")
    }
}
