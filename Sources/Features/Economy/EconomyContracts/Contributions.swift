import ABI
import Chain
import EVM
import Governance
import NativeCalls
import Primitives
import Validation

/// Pays at the end of each epoch those who have contributed: who runs a member, who has built a service that people use,
/// who has KLAY at stake, and who watches. Klaytn called it Proof of Contribution.
///
/// All figures come from the chain itself. What nobody has earned stays for the next epoch.
struct Contributions: SystemContract {
    static let name = "Contributions"
    static let address = SystemAddress.contributions
    static let events = [ContributionsABI.serviceRegistered.declaration]

    /// Where it stands how much of the balance is for rangers alone: what finds have brought all of them.
    static let rangersPool: UInt256 = 1

    let rangers: Rangers
    var genesis: Genesis { rangers.genesis }
    var rules: ChainRules { rangers.rules }
    var economy: EconomyRules { rangers.economy }

    init(_ rangers: Rangers) { self.rangers = rangers }

    /// Whom an epoch pays, by the place of their share in `EconomyRules.contributionSplit`.
    enum Group: UInt64, CaseIterable {
        case operators, services, investors, rangers

        /// What was there for the group when the epoch ended.
        var potSlot: UInt256 { UInt256(8 + rawValue) }
    }

    /// What somebody gets for an epoch.
    struct Payment {
        let account: Address
        /// Of operators and rangers as `PointList.Entry` has them; of services users, and peb that those paid for gas.
        let main, other: UInt256
        let amount: UInt256
    }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(ContributionsABI.epoch) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let epoch = economy.epoch(of: call.block.number)
                return (epoch, economy.lastHeight(of: epoch))
            },
            SystemFunction(ContributionsABI.payments) {
                (call: inout SystemCall<State>, number: UInt64) throws(NativeFailure<State.Failure>) in
                guard let group = Group(rawValue: number) else { throw call.reverted("there is no group \(number)") }
                let epoch = economy.epoch(of: call.block.number)
                try call.require(
                    economy.ends(with: call.block.number),
                    "epoch \(epoch) ends with block \(economy.lastHeight(of: epoch)): ask as of the block that ends one"
                )
                let found = try payments(of: group, for: epoch, from: try call.storage(group.potSlot), &call)
                return (found.map(\.account), found.map(\.main), found.map(\.other), found.map(\.amount))
            },
            SystemFunction(ContributionsABI.pots) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                var pots: [UInt256] = []
                for group in Group.allCases { pots.append(try call.storage(group.potSlot)) }
                return pots
            },
            SystemFunction(ContributionsABI.closeEpoch, body: closeEpoch),
            SystemFunction(ContributionsABI.pay, body: pay),
        ] + serviceFunctions() + rollCallFunctions() + (rules.hasServicePartners ? partnerFunctions() : [])
    }

    // MARK: Payday

    /// What the chain calls when an epoch ends. Each call has gas of its own, so that the largest groups fit.
    static let payday: [CallMessage] =
        [.bySystem(to: address, ContributionsABI.closeEpoch.data())]
        + [Group.operators, .services, .rangers].map { .bySystem(to: address, ContributionsABI.pay.data($0.rawValue)) }

    /// Divides what there is among the groups, and pays the investors: each has its part in the staking contract.
    private func closeEpoch<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself ends an epoch")
        let pool = try call.storage(Self.rangersPool)
        let free = min(try call.balance(of: Self.address) &- pool, SupplySlots.supplyMax)
        let split = try call.voted(.contributionSplit, else: economy.contributionSplit)
        for group in Group.allCases {
            let part = split.part(Int(group.rawValue), of: free)
            try call.setStorage(group.potSlot, to: group == .rangers ? part &+ pool : part)
        }
        let epoch = economy.epoch(of: call.block.number)
        let weight = try StakeSum(&call).weight(ofEpochEndingWith: call.block.number, by: economy)
        let pot = split.part(Int(Group.investors.rawValue), of: free)
        var rate = epoch == 0 ? 0 : try InvestorRates.sum(through: epoch - 1, &call)
        if !weight.isZero {
            rate = rate &+ (pot << InvestorRates.scaleBits) / weight
            try call.transfer(pot, to: SystemAddress.staking)
        }
        try call.setStorage(InvestorRates.slot(ofEpoch: epoch), to: rate)
    }

    private func pay<State: StateReader>(
        _ call: inout SystemCall<State>, _ number: UInt64
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == SystemAddress.caller, "only the chain itself pays")
        guard let group = Group(rawValue: number) else { throw call.reverted("there is no group \(number)") }
        let pot = try call.storage(group.potSlot)
        let found = try payments(of: group, for: economy.epoch(of: call.block.number), from: pot, &call)
        var sum = UInt256.zero
        for payment in found where !payment.amount.isZero {
            try call.transfer(payment.amount, to: payment.account)
            sum = sum &+ payment.amount
        }
        guard group == .rangers else { return }
        let pool = try call.storage(Self.rangersPool)
        try call.setStorage(Self.rangersPool, to: pool > sum ? pool - sum : 0)
    }

    /// Who gets what of `pot`: the same answer before and after it was paid.
    private func payments<State: StateReader>(
        of group: Group, for epoch: UInt64, from pot: UInt256, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Payment] {
        switch group {
        case .operators: return divide(pot, among: try PointList(.operators).entries(of: epoch, &call))
        case .services: return try servicePayments(for: epoch, from: pot, &call)
        case .investors: return []
        case .rangers: return divide(pot, among: try awakeRangers(in: epoch, &call))
        }
    }

    private func divide(_ pot: UInt256, among entries: [PointList.Entry]) -> [Payment] {
        let sum = entries.reduce(0) { $0 + $1.points }
        return entries.map { entry in
            Payment(
                account: entry.account, main: UInt256(entry.main), other: UInt256(entry.other),
                amount: sum.isZero ? 0 : pot &* entry.points / sum)
        }
    }

    /// Those who have contributed, with no points for who was silent in a drill that most others have flagged.
    private func awakeRangers<State: StateReader>(
        in epoch: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [PointList.Entry] {
        let entries = try PointList(.rangers).entries(of: epoch, &call)
        let books = DrillBook(economy)
        return try call.inside(Rangers.self) { (call) throws(NativeFailure<State.Failure>) in
            var binding: [Hash32] = []
            for drill in try books.counting(in: epoch, &call)
            where try books.isBinding(drill, among: entries.count, &call) {
                binding.append(drill)
            }
            var awake: [PointList.Entry] = []
            for entry in entries {
                var isSilent = false
                for drill in binding where try !books.hasFlagged(drill, entry.account, &call) { isSilent = true }
                awake.append(isSilent ? PointList.Entry(account: entry.account, main: 0, other: 0) : entry)
            }
            return awake
        }
    }
}
