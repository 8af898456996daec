import Chain
package import EthRPC
package import Governance
package import Primitives
package import RPCServer
import Validation

extension RPCContext {
    /// All KLAY there is after a block, and where it has come from and gone to, in peb.
    package func supply(
        at height: Height
    ) throws(RPCError) -> (total: UInt256, minted: UInt256, burnt: UInt256, staked: UInt256) {
        let genesis = try word(SupplySlots.genesis, of: SystemAddress.rewards, at: height)
        let minted = try word(SupplySlots.minted, of: SystemAddress.rewards, at: height)
        let burnt = try word(SupplySlots.burnt, of: SystemAddress.rewards, at: height)
        let staked = try word(StakingSlots.total, of: SystemAddress.staking, at: height)
        return (genesis &+ minted &- burnt, minted, burnt, staked)
    }

    /// The members of the council, and what each could lose.
    package func stakes(
        at height: Height
    ) throws(RPCError) -> [(seat: CouncilSeat, staked: UInt256, unstaking: UInt256)] {
        let council = SystemAddress.council
        let count = (try? Hash32(checking: try ask(council, CouncilSeat.countQuestion, at: height)))?.word3 ?? 0
        var stakes: [(seat: CouncilSeat, staked: UInt256, unstaking: UInt256)] = []
        for position in 0..<count {
            guard let seat = CouncilSeat(answer: try ask(council, CouncilSeat.question(position), at: height)) else {
                continue
            }
            func part(_ field: StakingSlots.Field) throws(RPCError) -> UInt256 {
                let slot = StakingSlots.slot(field, of: seat.node, seat.rewardAddress)
                return try word(slot, of: SystemAddress.staking, at: height)
            }
            stakes.append((seat, try part(.staked), try part(.unstaking)))
        }
        return stakes.sorted { $0.seat.node < $1.seat.node }
    }
}
