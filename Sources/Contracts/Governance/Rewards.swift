package import ABI
public import Chain
public import EVM
public import NativeCalls
public import Primitives
import Validation

/// Divides the reward of each block among its proposer and two funds, and tells anybody how.
///
/// On chains without an economy it keeps nothing: what has been made by a height follows from the height, the rules of
/// the genesis, and what the council has voted since. Where there is one, it divides the fees too and keeps account of
/// all KLAY, since fees and penalties are burnt.
public struct Rewards: SystemContract {
    package static let name = "Rewards"
    package static let address = SystemAddress.rewards
    package static let events = [distributed.declaration]

    private static let distributed = ContractEvent<Address, UInt256, UInt256, UInt256>(
        "Distributed", .indexed("proposer"), .plain("toProposer"), .plain("toPoC"), .plain("toKIR"))

    let rules: ChainRules

    /// - Precondition: The rules are those of a genesis, which has checked the split.
    init(_ rules: ChainRules) {
        precondition(rules.rewardSplit.isWhole, "the shares of the reward make up the whole")
        self.rules = rules
    }

    /// What the chain calls at the end of each block, to reward `proposer`. It is no part of a transaction.
    public static func distribution(to proposer: Address) -> CallMessage {
        .bySystem(to: address, RewardsABI.distribute.data(proposer))
    }

    package func functions<State: StateReader>() -> [SystemFunction<State>] {
        commonFunctions() + (rules.economy != nil ? supplyFunctions() : [])
            + (rules.allowsEmptyRuns ? [SystemFunction(RewardsABI.distributeRun, body: distribute(_:to:blocks:))] : [])
    }

    private func commonFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RewardsABI.distribute, body: distribute(_:to:)),
            SystemFunction(RewardsABI.blockReward) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in try terms(&call).blockReward
            },
            SystemFunction(RewardsABI.split) { (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let split = try terms(&call).split
                return (split.proposer, split.poc, split.kir)
            },
            SystemFunction(RewardsABI.shares) { (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let shares = Rewards.shares(by: try terms(&call))
                return (shares.proposer, shares.poc, shares.kir)
            },
            SystemFunction(RewardsABI.funds) { (_: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                (rules.pocFund, rules.kirFund)
            },
            SystemFunction(RewardsABI.minted, body: minted),
        ]
    }

    /// What each of three gets of a block's reward, in peb.
    public struct Shares: Hashable, Sendable {
        public let proposer, poc, kir: UInt256

        public init(proposer: UInt256, poc: UInt256, kir: UInt256) {
            (self.proposer, self.poc, self.kir) = (proposer, poc, kir)
        }
    }

    /// The funds get their hundredths rounded down, and the proposer what is left: its own share and the fraction of
    /// a peb that rounding leaves.
    public static func shares(by terms: RewardTerms) -> Shares {
        let poc = terms.blockReward.hundredths(terms.split.poc)
        let kir = terms.blockReward.hundredths(terms.split.kir)
        return Shares(proposer: terms.blockReward - poc - kir, poc: poc, kir: kir)
    }

    /// Those of the block in which the call runs.
    func terms<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> RewardTerms {
        let height = call.block.number
        return try RewardTerms(rules, at: height) { (slot) throws(NativeFailure<State.Failure>) in
            try call.storage(slot, of: SystemAddress.council)
        }
    }

    private func distribute<State: StateReader>(
        _ call: inout SystemCall<State>, to proposer: Address
    ) throws(NativeFailure<State.Failure>) {
        try distribute(&call, to: proposer, blocks: 1)
    }

    private func distribute<State: StateReader>(
        _ call: inout SystemCall<State>, to proposer: Address, blocks: UInt64
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself distributes")
        let (terms, count) = (try terms(&call), UInt256(blocks))
        guard !terms.blockReward.multipliedReportingOverflow(by: count).overflow else { throw call.overflowed() }
        let each = Rewards.shares(by: terms)
        let shares = Shares(proposer: each.proposer &* count, poc: each.poc &* count, kir: each.kir &* count)
        // A share of nothing does not even touch its account.
        for (address, amount) in [
            (proposer, shares.proposer), (rules.pocFund, shares.poc), (rules.kirFund, shares.kir),
        ]
        where !amount.isZero {
            try call.mint(amount, to: address)
        }
        try call.emit(Rewards.distributed, proposer, shares.proposer, shares.poc, shares.kir)
    }

    /// What the rewards of the blocks up to `height` have made.
    private func minted<State: StateReader>(
        _ call: inout SystemCall<State>, by height: Height
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        var (sum, reward, first) = (UInt256.zero, rules.blockReward, Height(1))
        /// Adds what the blocks from `first` to `last` have made.
        func add(through last: Height) -> Bool {
            guard last >= first else { return true }
            let (peb, overflow) = reward.multipliedReportingOverflow(by: UInt256(last - first) + 1)
            let (next, carry) = sum.addingReportingOverflow(peb)
            sum = next
            return !overflow && !carry
        }
        for term in try rewardTerms(&call) where term.first <= height {
            guard add(through: term.first - 1) else { throw call.overflowed() }
            (reward, first) = (term.word, term.first)
        }
        guard add(through: height) else { throw call.overflowed() }
        return sum
    }

    /// What votes have made of the block reward, in order.
    private func rewardTerms<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [ParameterTerms.Term] {
        guard rules.hasParameterVotes else { return [] }
        let terms = ParameterTerms(of: .blockReward)
        func read(_ slot: UInt256) throws(NativeFailure<State.Failure>) -> UInt256 {
            try call.storage(slot, of: SystemAddress.council)
        }
        var found: [ParameterTerms.Term] = []
        for index in 0..<(try terms.count(reading: read)) { found.append(try terms.term(index, reading: read)) }
        return found
    }
}
