import ABI
import Chain
import EVM
import NativeCalls
import Primitives
import Validation

// What the rewards contract does where there is an economy: it divides fees as well, and keeps account of all KLAY.
extension Rewards {
    /// What the chain calls at the end of each block of such a chain.
    ///
    /// - Parameter destroyed: Peb that the block's transactions have destroyed (`BlockExecution.destroyed`).
    static func settlement(for proposer: Address, destroyed: UInt256) -> CallMessage {
        .bySystem(to: address, RewardsABI.settle.data((proposer, destroyed)))
    }

    func supplyFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RewardsABI.settle, body: settle),
            SystemFunction(RewardsABI.division) {
                (call: inout SystemCall<State>, proposer: Address, fees: UInt256) throws(NativeFailure<State.Failure>)
                in
                let (division, payments) = try divide(fees, for: proposer, &call)
                return (
                    division.minted, division.burnt, division.stakers, payments.map(\.account), payments.map(\.amount)
                )
            },
            SystemFunction(RewardsABI.supply) { (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let minted = try call.storage(SupplySlots.minted)
                let burnt = try call.storage(SupplySlots.burnt)
                return (try call.storage(SupplySlots.genesis) &+ minted &- burnt, minted, burnt)
            },
        ]
    }

    private func settle<State: StateReader>(
        _ call: inout SystemCall<State>, for proposer: Address, destroyed: UInt256
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself settles a block")
        // Transactions have paid their fees to this contract. What a contract leaves it by destroying itself counts as a
        // fee too.
        let fees = try call.balance(of: Self.address)
        let (division, payments) = try divide(fees, for: proposer, &call)
        try call.burn(fees)
        for payment in payments where !payment.amount.isZero { try call.mint(payment.amount, to: payment.account) }
        let hasGained = destroyed >> 255 == 1
        try add(division.minted &+ (hasGained ? 0 &- destroyed : 0), to: SupplySlots.minted, &call)
        try add(division.burnt &+ (hasGained ? 0 : destroyed), to: SupplySlots.burnt, &call)
    }

    private func add<State: StateReader>(
        _ amount: UInt256, to slot: UInt256, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard !amount.isZero else { return }
        try call.setStorage(slot, to: try call.storage(slot) &+ amount)
    }

    /// - Returns: Also who is paid: the proposer, the funds, and each who gets a part of the stakers' share.
    private func divide<State: StateReader>(
        _ fees: UInt256, for proposer: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (RewardDivision, [(account: Address, amount: UInt256)]) {
        guard let economy = rules.economy else { throw call.reverted("there is no economy on this chain") }
        let voted = try call.voted(.proposerPart).flatMap { Hundredths(word: $0, count: 2)?.shares[0] }
        let part = voted ?? economy.proposerPart
        var division = RewardDivision(of: try terms(&call), fees: fees, proposerPart: part)
        var stakers: [(account: Address, amount: UInt256)] = []
        if !division.stakers.isZero {
            let votes = CouncilVotes(rules)
            let minimum = try votes.minimumStake(by: economy, &call)
            let seats = try call.inside(CouncilVotes.self) { (call) throws(NativeFailure<State.Failure>) in
                try votes.seats(&call)
            }
            var stakes: [(account: Address, stake: UInt256)] = []
            for seat in seats {
                let slot = StakingSlots.slot(.staked, of: seat.node, seat.rewardAddress)
                stakes.append((seat.rewardAddress, try call.storage(slot, of: SystemAddress.staking)))
            }
            stakers = division.divide(among: stakes, above: minimum)
        }
        let payments = [(proposer, division.proposer), (rules.pocFund, division.poc), (rules.kirFund, division.kir)]
        return (division, payments.map { (account: $0.0, amount: $0.1) } + stakers)
    }
}
