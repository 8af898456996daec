import ABI
import Chain
import EVM
import Governance
import NativeCalls
import Primitives

/// Keeps what members have at stake for their nodes, and what others have deposited for no node.
///
/// The functions have the names of Klaytn's CnStaking, of which each member has its own. Here one contract has all
/// stakes, each known by node and owner. The owner of a member's stake is the account that is paid for its blocks.
struct Staking: SystemContract {
    static let name = "Staking"
    static let address = SystemAddress.staking
    static let events =
        [delegated.declaration, approved.declaration, cancelled.declaration, withdrawn.declaration]
        + [collected.declaration, lost.declaration]

    private static let delegated = ContractEvent<Address, Address, UInt256>(
        "DelegateKaia", .indexed("node"), .indexed("from"), .plain("value"))
    private static let approved = ContractEvent<UInt256, Address, UInt256, UInt256>(
        "ApproveStakingWithdrawal", .indexed("id"), .indexed("to"), .plain("value"), .plain("withdrawableFrom"))
    private static let cancelled = ContractEvent<UInt256, Address, UInt256>(
        "CancelApprovedStakingWithdrawal", .indexed("id"), .indexed("to"), .plain("value"))
    static let withdrawn = ContractEvent<UInt256, Address, UInt256>(
        "WithdrawApprovedStaking", .indexed("id"), .indexed("to"), .plain("value"))
    static let collected = ContractEvent<Address, Address, UInt256>(
        "Collected", .indexed("node"), .indexed("owner"), .plain("value"))
    private static let lost = ContractEvent<Address, Address, UInt256>(
        "StakeLost", .indexed("node"), .indexed("owner"), .plain("value"))

    let rules: ChainRules
    let economy: EconomyRules

    init(_ rules: ChainRules, _ economy: EconomyRules) { (self.rules, self.economy) = (rules, economy) }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(StakingABI.delegate, body: delegate),
            SystemFunction(StakingABI.approveStakingWithdrawal, body: approve),
            SystemFunction(StakingABI.cancelApprovedStakingWithdrawal, body: cancel),
            SystemFunction(StakingABI.withdrawApprovedStaking, body: withdraw),
            SystemFunction(StakingABI.collect, body: collect),
        ] + views()
    }

    private func views<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(StakingABI.staking) {
                (call: inout SystemCall<State>, node: Address, owner: Address) throws(NativeFailure<State.Failure>) in
                try call.storage(StakingSlots.slot(.staked, of: node, owner))
            },
            SystemFunction(StakingABI.unstaking) {
                (call: inout SystemCall<State>, node: Address, owner: Address) throws(NativeFailure<State.Failure>) in
                try call.storage(StakingSlots.slot(.unstaking, of: node, owner))
            },
            SystemFunction(StakingABI.seizable) {
                (call: inout SystemCall<State>, node: Address, owner: Address, height: UInt64)
                    throws(NativeFailure<State.Failure>) in
                try Stake(of: node, owner, &call).seizable(forOffenceAt: height)
            },
            SystemFunction(StakingABI.earned) {
                (call: inout SystemCall<State>, node: Address, owner: Address) throws(NativeFailure<State.Failure>) in
                try Stake(of: node, owner, &call).reckoned(by: economy, &call).earned
            },
            SystemFunction(StakingABI.totalStaking) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                try call.storage(StakingSlots.total)
            },
            SystemFunction(StakingABI.minimumStake) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                try CouncilVotes(rules).minimumStake(by: economy, &call)
            },
            SystemFunction(StakingABI.getApprovedStakingWithdrawalInfo) {
                (call: inout SystemCall<State>, id: UInt256) throws(NativeFailure<State.Failure>) in
                let wish = try StakeWithdrawal(id, &call)
                return (wish.recipient, wish.value, UInt256(wish.due), wish.state.rawValue)
            },
        ]
    }

    /// What a change of a stake takes at most. How much of it depends on the blocks and epochs that have passed since the
    /// last one; a withdrawal writes the most.
    static let gasMax: Gas = 350_000

    private func delegate<State: StateReader>(
        _ call: inout SystemCall<State>, for node: Address
    ) throws(NativeFailure<State.Failure>) {
        try call.reserve(Self.gasMax)
        let (owner, value) = (call.caller, call.value)
        try call.require(!value.isZero, "a stake is more than nothing")
        // The base of all that is reckoned with stakes (`InvestorRates`).
        try call.require(
            try call.storage(StakingSlots.total) &+ value <= SupplySlots.supplyMax, "no more can be at stake")
        var stake = try Stake(of: node, owner, &call)
        try stake.change(by: economy, &call) { $0 = $0 &+ value }
        try stake.write(&call)
        try call.emit(Self.delegated, node, owner, value)
    }

    private func approve<State: StateReader>(
        _ call: inout SystemCall<State>, for node: Address, to recipient: Address, value: UInt256
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        try call.reserve(Self.gasMax)
        let owner = call.caller
        var stake = try Stake(of: node, owner, &call)
        try call.require(!value.isZero, "nothing is to be withdrawn")
        try call.require(recipient != .zero, "the recipient is zero")
        try call.require(stake.staked >= value, "\(owner) has \(stake.staked.inKLAY) at stake, and not \(value.inKLAY)")
        if try isSeat(node, owner, &call) {
            let minimum = try CouncilVotes(rules).minimumStake(by: economy, &call)
            try call.require(
                stake.staked - value >= minimum,
                "a member keeps \(minimum.inKLAY) at stake; who wants to have it back leaves the council first")
        }
        try stake.change(by: economy, &call) { $0 = $0 &- value }
        stake.unstaking = stake.unstaking &+ value
        try stake.write(&call)
        let id = try call.storage(StakingSlots.approvals)
        try call.setStorage(StakingSlots.approvals, to: id + 1)
        let due = call.block.timestamp &+ economy.withdrawalDelay
        let wish = StakeWithdrawal(
            id: id, node: node, owner: owner, recipient: recipient, value: value, due: due, losses: stake.losses)
        try wish.write(&call)
        try call.emit(Self.approved, id, recipient, value, UInt256(due))
        return id
    }

    private func isSeat<State: StateReader>(
        _ node: Address, _ owner: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        let votes = CouncilVotes(rules)
        let seats = try call.inside(CouncilVotes.self) { (call) throws(NativeFailure<State.Failure>) in
            try votes.seats(&call)
        }
        return seats.contains { $0.node == node && $0.rewardAddress == owner }
    }

    private func cancel<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt256
    ) throws(NativeFailure<State.Failure>) {
        try call.reserve(Self.gasMax)
        var (wish, stake) = try open(id, &call)
        stake.unstaking = stake.unstaking &- wish.value
        try stake.change(by: economy, &call) { $0 = $0 &+ wish.value }
        try stake.write(&call)
        wish.state = .cancelled
        try wish.write(&call)
        try call.emit(Self.cancelled, id, wish.recipient, wish.value)
    }

    private func withdraw<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt256
    ) throws(NativeFailure<State.Failure>) {
        try call.reserve(Self.gasMax)
        var (wish, stake) = try open(id, &call)
        let now = call.block.timestamp
        try call.require(now >= wish.due, "withdrawal \(id) is due at \(wish.due), and it is \(now)")
        stake.unstaking = stake.unstaking &- wish.value
        try stake.write(&call)
        wish.state = .paid
        try wish.write(&call)
        try call.transfer(wish.value, to: wish.recipient)
        try call.emit(Self.withdrawn, id, wish.recipient, wish.value)
    }

    /// A withdrawal that the caller may still have or take back.
    private func open<State: StateReader>(
        _ id: UInt256, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (StakeWithdrawal, Stake) {
        let wish = try StakeWithdrawal(id, &call)
        try call.require(wish.owner == call.caller && !wish.value.isZero, "\(call.caller) has no withdrawal \(id)")
        try call.require(wish.state == .approved, "withdrawal \(id) was \(wish.state)")
        let stake = try Stake(of: wish.node, wish.owner, &call)
        try call.require(stake.losses == wish.losses, "withdrawal \(id) was lost with the stake")
        return (wish, stake)
    }

    /// Pays what a stake has brought.
    private func collect<State: StateReader>(
        _ call: inout SystemCall<State>, for node: Address
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        try call.reserve(Self.gasMax)
        var stake = try Stake(of: node, call.caller, &call).reckoned(by: economy, &call)
        let earned = stake.earned
        try call.require(!earned.isZero, "this stake has brought nothing yet")
        stake.earned = 0
        try stake.write(&call)
        try call.transfer(earned, to: call.caller)
        try call.emit(Self.collected, node, call.caller, earned)
        return earned
    }

    /// Takes all that `owner` has at stake for `node` or waits to withdraw. It stays with this contract.
    ///
    /// - Returns: Peb; zero where there is nothing to lose.
    func seize<State: StateReader>(
        from node: Address, _ owner: Address, forOffenceAt height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        var stake = try Stake(of: node, owner, &call)
        let all = stake.seizable(forOffenceAt: height)
        guard !all.isZero else { return 0 }
        try stake.change(by: economy, &call) { $0 = 0 }
        stake.unstaking = 0
        stake.losses += 1
        stake.lostAt = call.block.number
        try stake.write(&call)
        try call.emit(Self.lost, node, owner, all)
        return all
    }
}
