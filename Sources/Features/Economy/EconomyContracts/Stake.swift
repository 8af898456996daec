import Chain
import EVM
import NativeCalls
import Primitives

/// What somebody has deposited for a node, or for none, as the staking contract keeps it.
struct Stake {
    let node: Address
    let owner: Address
    private(set) var staked: UInt256
    var unstaking: UInt256
    /// Peb times blocks, in the epoch that `since` belongs to.
    private var weight: UInt256
    /// The block through which that was reckoned.
    private var since: Height
    var earned: UInt256
    var losses: UInt64
    var lostAt: Height

    init<State: StateReader>(
        of node: Address, _ owner: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        func word(_ field: StakingSlots.Field) throws(NativeFailure<State.Failure>) -> UInt256 {
            try call.storage(StakingSlots.slot(field, of: node, owner))
        }
        (self.node, self.owner) = (node, owner)
        staked = try word(.staked)
        unstaking = try word(.unstaking)
        weight = try word(.weight)
        since = try word(.since).asUInt64 ?? 0
        earned = try word(.earned)
        losses = try word(.losses).asUInt64 ?? 0
        lostAt = try word(.lostAt).asUInt64 ?? 0
    }

    func write<State: StateReader>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        let fields: [(StakingSlots.Field, UInt256)] = [
            (.staked, staked), (.unstaking, unstaking), (.weight, weight), (.since, UInt256(since)), (.earned, earned),
            (.losses, UInt256(losses)), (.lostAt, UInt256(lostAt)),
        ]
        for (field, value) in fields { try call.setStorage(StakingSlots.slot(field, of: node, owner), to: value) }
    }

    /// In peb. Who has lost a stake since the offence has paid for it.
    func seizable(forOffenceAt height: Height) -> UInt256 { lostAt < height ? staked &+ unstaking : 0 }

    /// Changes what is at stake, here and in the sum of all stakes, from this block on.
    mutating func change<State: StateReader>(
        by economy: EconomyRules, _ call: inout SystemCall<State>, _ change: (inout UInt256) -> Void
    ) throws(NativeFailure<State.Failure>) {
        self = try reckoned(by: economy, &call)
        var sum = try StakeSum(&call)
        sum.reckon(through: since, by: economy)
        let before = staked
        change(&staked)
        sum.total = sum.total &- before &+ staked
        try sum.write(&call)
    }

    /// The same with all that it has brought up to the block before this one.
    ///
    /// An epoch pays each peb alike for each block. `InvestorRates` has the sum of these payments, so that a stake that
    /// nobody has touched for a thousand epochs is reckoned in one step.
    func reckoned<State: StateReader>(
        by economy: EconomyRules, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Stake {
        var stake = self
        let (now, length) = (max(call.block.number, 1) - 1, economy.epochLength)
        let (first, current) = (since / length, now / length)
        stake.since = now
        guard current > first else {
            stake.weight = weight &+ staked &* UInt256(now - since)
            return stake
        }
        let inFirst = weight &+ staked &* UInt256((first + 1) * length - since)
        let before = first == 0 ? 0 : try InvestorRates.sum(through: first - 1, &call)
        let after = try InvestorRates.sum(through: first, &call)
        let latest = current == first + 1 ? after : try InvestorRates.sum(through: current - 1, &call)
        let later = staked &* UInt256(length) &* (latest &- after)
        stake.earned = earned &+ (inFirst &* (after &- before) &+ later) >> InvestorRates.scaleBits
        stake.weight = staked &* UInt256(now - current * length)
        return stake
    }
}

/// All stakes together.
struct StakeSum {
    var total: UInt256
    private var weight: UInt256
    private var since: Height

    init<State: StateReader>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        let staking = SystemAddress.staking
        total = try call.storage(StakingSlots.total, of: staking)
        weight = try call.storage(StakingSlots.totalWeight, of: staking)
        since = try call.storage(StakingSlots.totalSince, of: staking).asUInt64 ?? 0
    }

    mutating func reckon(through height: Height, by economy: EconomyRules) {
        let current = height / economy.epochLength
        if current > since / economy.epochLength {
            weight = total &* UInt256(height - current * economy.epochLength)
        } else {
            weight = weight &+ total &* UInt256(height - since)
        }
        since = height
    }

    /// Peb times blocks of the epoch that ends with `height`.
    func weight(ofEpochEndingWith height: Height, by economy: EconomyRules) -> UInt256 {
        let start = height - economy.epochLength
        return since > start ? weight &+ total &* UInt256(height - since) : total &* UInt256(economy.epochLength)
    }

    func write<State: StateReader>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        try call.setStorage(StakingSlots.total, to: total)
        try call.setStorage(StakingSlots.totalWeight, to: weight)
        try call.setStorage(StakingSlots.totalSince, to: UInt256(since))
    }
}

/// What epochs have paid for a peb that was at stake for one block, added up, as the contract that pays keeps it.
///
/// In 2^-100 peb: an epoch pays less than 2^120 (`SupplySlots.supplyMax`), so that no product reaches 2^256.
enum InvestorRates {
    static let scaleBits = 100

    static func slot(ofEpoch epoch: UInt64) -> UInt256 { UInt256(1) << 64 + UInt256(epoch) }

    static func sum<State: StateReader>(
        through epoch: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        try call.storage(slot(ofEpoch: epoch), of: SystemAddress.contributions)
    }
}
