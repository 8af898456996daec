import ABI
import Chain
import Crypto
import EVM
import FaultProofs
import Governance
import NativeCalls
import Primitives
import Validation

/// Where rangers register, and claim what they have found: first the hash of a fault proof, some blocks later the proof.
/// So nobody who sees the proof in the pool can be faster.
///
/// The contract checks a proof as everybody else does. Who is guilty loses all that it has at stake, and its seat from the
/// next height on.
struct Rangers: SystemContract {
    static let name = "Rangers"
    static let address = SystemAddress.rangers
    static let events =
        [registered.declaration, resigned.declaration, bondReturned.declaration]
        + [committed.declaration, convicted.declaration]
        + [drillAnnounced.declaration, drillOpened.declaration, drillFlagged.declaration, watched.declaration]

    private static let registered = ContractEvent<Address, UInt256>("Registered", .indexed("ranger"), .plain("bond"))
    private static let resigned = ContractEvent<Address, UInt256>(
        "Resigned", .indexed("ranger"), .plain("withdrawableFrom"))
    static let bondReturned = ContractEvent<Address, UInt256>("BondReturned", .indexed("ranger"), .plain("bond"))
    private static let committed = ContractEvent<Address, Hash32>("Committed", .indexed("ranger"), .plain("hash"))
    static let convicted = ContractEvent<Address, String, UInt64, [Address], UInt256, UInt256>(
        "Convicted", .indexed("finder"), .plain("rule"), .plain("height"), .plain("guilty"), .plain("lost"),
        .plain("toFinder"))

    let context: ChainContext
    let economy: EconomyRules
    var genesis: Genesis { context.genesis }
    var scheme: any SignatureScheme { context.scheme }
    var rules: ChainRules { genesis.rules }

    init(_ context: ChainContext, _ economy: EconomyRules) { (self.context, self.economy) = (context, economy) }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RangersABI.register, body: register),
            SystemFunction(RangersABI.resign, body: resign),
            SystemFunction(RangersABI.withdrawBond, body: withdrawBond),
            SystemFunction(RangersABI.bond, body: bond),
            SystemFunction(RangersABI.ranger) {
                (call: inout SystemCall<State>, account: Address) throws(NativeFailure<State.Failure>) in
                let ranger = try RangerRecord(account, &call)
                return (ranger.bond, ranger.since, ranger.leavingFrom)
            },
            SystemFunction(RangersABI.commitment) {
                (call: inout SystemCall<State>, ranger: Address, hash: Hash32) throws(NativeFailure<State.Failure>) in
                try call.storage(RangerCommitment.slot(of: ranger, hash)).asUInt64 ?? 0
            },
            SystemFunction(RangersABI.commit, body: commit),
            SystemFunction(RangersABI.claim, body: claim),
        ] + drillFunctions() + watchFunctions() + recoveryFunctions() + stagingFunctions()
    }

    // MARK: The register

    private func bond<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        try call.voted(.rangerBond).map { ($0.asUInt64 ?? 0).klay } ?? economy.rangerBond.klay
    }

    private func register<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let bond = try bond(&call)
        try call.require(call.value == bond, "the bond of a ranger is \(bond.inKLAY), and not \(call.value.inKLAY)")
        var ranger = try RangerRecord(call.caller, &call)
        try call.require(ranger.since == 0, "\(call.caller) is a ranger already, or has not had its bond back")
        (ranger.bond, ranger.since) = (bond, call.block.number)
        try ranger.write(&call)
        try call.emit(Self.registered, call.caller, bond)
    }

    private func resign<State: StateReader>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        var ranger = try active(call.caller, &call)
        ranger.leavingFrom = call.block.timestamp &+ economy.withdrawalDelay
        try ranger.write(&call)
        try call.emit(Self.resigned, call.caller, UInt256(ranger.leavingFrom))
    }

    private func withdrawBond<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        var ranger = try RangerRecord(call.caller, &call)
        let (bond, due, now) = (ranger.bond, ranger.leavingFrom, call.block.timestamp)
        try call.require(due > 0, "\(call.caller) has not resigned")
        try call.require(now >= due, "the bond is due at \(due), and it is \(now)")
        (ranger.bond, ranger.since, ranger.leavingFrom) = (0, 0, 0)
        try ranger.write(&call)
        try call.transfer(bond, to: call.caller)
        try call.emit(Self.bondReturned, call.caller, bond)
    }

    /// Reverts unless `account` is a ranger that has not resigned.
    func active<State: StateReader>(
        _ account: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> RangerRecord {
        let ranger = try RangerRecord(account, &call)
        try call.require(ranger.since > 0 && ranger.leavingFrom == 0, "\(account) is no ranger")
        return ranger
    }

    // MARK: Claims

    private func commit<State: StateReader>(
        _ call: inout SystemCall<State>, to hash: Hash32
    ) throws(NativeFailure<State.Failure>) {
        _ = try active(call.caller, &call)
        let slot = RangerCommitment.slot(of: call.caller, hash)
        try call.require(try call.storage(slot).isZero, "\(call.caller) has committed to that already")
        try call.setStorage(slot, to: UInt256(call.block.number))
        try call.emit(Self.committed, call.caller, hash)
    }

    /// The block in which the caller has committed to `proof`; reverts where that is missing, or too young.
    func commitment<State: StateReader>(
        to proof: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Height {
        let hash = RangerCommitment.hash(of: proof, by: call.caller)
        let height = try call.storage(RangerCommitment.slot(of: call.caller, hash)).asUInt64 ?? 0
        try call.require(height > 0, "\(call.caller) has not committed to this proof")
        let first = height + economy.claimDelay
        try call.require(call.block.number >= first, "this proof can be claimed from block \(first) on")
        return height
    }

    private func claim<State: StateReader>(
        _ call: inout SystemCall<State>, with encoded: Bytes, council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        let ranger = call.caller
        _ = try active(ranger, &call)
        let committed = try commitment(to: keccak256(encoded), &call)
        let (fault, proof, judged) = try convict(by: encoded, council, &call)
        if Drill.canExcuse(fault, under: rules), let drill = try drill(in: proof, &call) {
            return try flag(drill, by: ranger, committedAt: committed, with: proof, &call)
        }
        try requireNoDrill(of: fault, &call)
        if rules.hasSafeSlashing { try requireNoUnrevealedDrill(in: proof, showing: fault, &call) }
        let conviction = Conviction(
            rule: fault.rule, height: fault.height, recovery: fault.recovery, guilty: fault.guilty)
        try slash(for: conviction, in: judged, &call)
    }

    /// Takes the stakes and the memberships of the guilty, and pays the caller.
    func slash<State: StateReader>(
        for fault: Conviction, in judged: Council, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let ranger = call.caller
        var leaving = fault.guilty
        if rules.hasSafeSlashing {
            try requireInForce(fault, &call)
            leaving = try unpunished(for: fault, in: judged, &call)
        }
        let staking = Staking(rules, economy)
        let lost = try call.inside(Staking.self) { (call) throws(NativeFailure<State.Failure>) -> UInt256 in
            var sum = UInt256.zero
            for node in fault.guilty {
                guard let owner = judged.member(node)?.rewardAddress else { continue }
                sum = sum &+ (try staking.seize(from: node, owner, forOffenceAt: fault.height, &call))
            }
            return sum
        }
        try call.require(!lost.isZero, "the guilty have nothing left to lose: somebody was faster")
        let split = try call.voted(.findSplit, else: economy.findSplit)
        let (toFinder, toRangers) = (split.part(0, of: lost), split.part(1, of: lost))
        try call.inside(Staking.self) { (call) throws(NativeFailure<State.Failure>) in
            try call.transfer(toFinder, to: ranger)
            try call.transfer(toRangers, to: SystemAddress.contributions)
            try call.burn(lost &- toFinder &- toRangers)
        }
        try call.inside(Contributions.self) { (call) throws(NativeFailure<State.Failure>) in
            try call.setStorage(Contributions.rangersPool, to: try call.storage(Contributions.rangersPool) &+ toRangers)
            try PointList(.rangers).add(.other, to: ranger, in: economy.epoch(of: call.block.number), &call)
        }
        let votes = CouncilVotes(rules)
        try call.inside(CouncilVotes.self) { (call) throws(NativeFailure<State.Failure>) in
            try votes.expel(leaving, &call)
        }
        try call.emit(Self.convicted, ranger, fault.rule, fault.height, fault.guilty, lost, toFinder)
    }

    /// What a proof shows, as everybody else checks it. Reverts where it shows nothing.
    private func convict<State: StateReader>(
        by encoded: Bytes, _ council: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (ProvenFault, FaultProof, Council) {
        let proof: FaultProof
        do throws(ProofRejection) {
            proof = try FaultProof(checking: encoded, under: rules)
        } catch {
            throw call.reverted(error.revertText)
        }
        let judged = try self.council(council, at: proof.height, inEraOf: proof.recovery, &call)
        let councils = ProvenCouncils(of: judged, in: proof.recovery)
        let replayed = context.replayedChain(of: genesis, verifying: scheme)
        switch try call.verify(proof, on: replayed, councils: councils, scheme: scheme) {
        case .success(let fault): return (fault, proof, judged)
        case .failure(let reason): throw call.reverted("the proof shows nothing: \(reason.revertText)")
        }
    }

    /// Reverts unless `encoded` is the council that this chain had at `height` in the era of `record`.
    func council<State: StateReader>(
        _ encoded: Bytes, at height: Height, inEraOf record: RecoveryRecord?, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Council {
        if let record {
            let known = try call.storage(CouncilTerms.identitySlot(ofEra: record.era), of: SystemAddress.council)
            let isKnown = known == UInt256(record.identity(of: genesis.identity).genesis)
            if !isKnown, rules.hasSafeSlashing, height == record.height + 1,
                try keepsFaults(at: height, inEraOf: record, &call)
            {
                try call.require(encoded == record.council.rlp, "this is not the council of height \(height)")
                return record.council
            }
            try call.require(isKnown, "the votes were cast for a decision that this chain has not followed")
        }
        guard let judged = try call.council(encoded, at: height, inEra: record?.era ?? 0)?.council else {
            throw call.reverted("this is not the council of height \(height)")
        }
        return judged
    }
}

/// What slashing needs to know of a proven fault.
struct Conviction {
    let rule: String
    let height: Height
    /// The recovery record of the fault's era; nil in the era of the genesis.
    let recovery: RecoveryRecord?
    let guilty: [Address]

    var era: UInt64 { recovery?.era ?? 0 }
}

/// A ranger as its contract keeps it.
struct RangerRecord {
    let account: Address
    var bond: UInt256
    /// The block in which it registered; 0: it is none.
    var since: Height
    /// When it has its bond back, in seconds since 1970; 0: it stays.
    var leavingFrom: UInt64

    private static func slot(_ index: UInt64, of account: Address) -> UInt256 {
        UInt256(keccak256([1] + account.bytes)) &+ UInt256(index)
    }

    init<State: StateReader>(
        _ account: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        self.account = account
        bond = try call.storage(Self.slot(0, of: account))
        since = try call.storage(Self.slot(1, of: account)).asUInt64 ?? 0
        leavingFrom = try call.storage(Self.slot(2, of: account)).asUInt64 ?? 0
    }

    func write<State: StateReader>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        for (index, word) in [bond, UInt256(since), UInt256(leavingFrom)].enumerated() {
            try call.setStorage(Self.slot(UInt64(index), of: account), to: word)
        }
    }
}
