import Calls
import Chain
import ChainRPC
import EVM
import EconomyContracts
package import EthRPC
import Governance
import JSON
import Primitives
package import RPCServer
import Validation

/// economy_*: who has what at stake, and what contributions have brought. Only on chains with an economy.
package func economyMethods(_ context: RPCContext) -> [RPCMethod] {
    guard case .own(let chain) = context.profile.rules, let economy = chain.rules.economy else { return [] }
    return [
        .reading(EconomyAPI.status) { _ throws(RPCError) in try context.status(of: economy) },
        .reading(EconomyAPI.contributions) { epoch throws(RPCError) in
            let next = context.chain.headHeight / economy.epochLength
            let wanted = epoch ?? (next == 0 ? 0 : next - 1)
            guard wanted < next else { return nil }
            return try context.contributions(of: wanted, endingWith: economy.lastHeight(of: wanted), under: chain.rules)
        },
    ]
}

extension RPCContext {
    fileprivate func status(of economy: EconomyRules) throws(RPCError) -> EconomyStatus {
        let height = chain.headHeight
        let epoch = economy.epoch(of: max(height, 1))
        let supply = try supply(at: height)
        let members: [EconomyStatus.Member] = try stakes(at: height).map { stake throws(RPCError) in
            EconomyStatus.Member(
                node: stake.seat.node, account: stake.seat.rewardAddress, staking: stake.staked,
                unstaking: stake.unstaking, balance: try account(stake.seat.rewardAddress, at: height)?.balance ?? 0)
        }
        return EconomyStatus(
            epoch: epoch, lastBlock: economy.lastHeight(of: epoch), supply: supply.total, minted: supply.minted,
            burnt: supply.burnt, staked: supply.staked, members: members)
    }

    fileprivate func contributions(of epoch: UInt64, endingWith last: Height, under rules: ChainRules) throws(RPCError)
        -> EpochRewards
    {
        let books = SystemAddress.contributions
        let pots = EpochPayments.pots(in: try ask(books, EpochPayments.potsQuestion, at: last)) ?? []
        var rewards: EpochRewards = .init(epoch: epoch, lastBlock: last)
        for (group, pot) in zip(EpochPayments.Group.allCases, pots) { rewards[group].pot = pot }
        for group in EpochPayments.Group.allCases {
            let payments = try EpochPayments.explained(group, pot: rewards[group].pot, under: rules) {
                (question) throws(RPCError) in try ask(books, question, at: last)
            }
            guard let payments else { throw .server("the Contributions contract did not list the \(group)") }
            rewards[group].payments = payments
        }
        return rewards
    }
}
