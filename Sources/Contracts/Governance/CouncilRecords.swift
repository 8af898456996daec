import ABI
package import Chain
import Crypto
package import EVM
package import NativeCalls
package import Primitives
import Validation

// What the council's contract does besides where members have stakes: it remembers whom it was made of, and takes seats
// from the guilty.
extension CouncilVotes {
    /// Klaytn's address book, by its names.
    func recordFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(CouncilABI.getAllAddressInfo) {
                (call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) in
                let seats = try seats(&call)
                return (
                    seats.map(\.node), seats.map { _ in SystemAddress.staking }, seats.map(\.rewardAddress),
                    rules.pocFund, rules.kirFund
                )
            },
            SystemFunction(CouncilABI.getCnInfo) {
                (call: inout SystemCall<State>, node: Address) throws(NativeFailure<State.Failure>) in
                guard let seat = try seats(&call).first(where: { $0.node == node }) else {
                    throw call.reverted("\(node) is no member")
                }
                return (node, SystemAddress.staking, seat.rewardAddress)
            },
            SystemFunction(CouncilABI.beginEra, body: beginEra),
        ] + (rules.hasSafeSlashing ? [SystemFunction(CouncilABI.beginRecovery, body: beginRecovery)] : [])
    }

    /// Tells the contract that the chain goes on by a decision.
    static func newEra(_ recovery: RecoveryRecord, _ identity: ChainIdentity, under rules: ChainRules) -> CallMessage {
        let (council, era) = (recovery.council.rlp, recovery.era)
        let data =
            rules.hasSafeSlashing && recovery.keepsTransactions
            ? CouncilABI.beginRecovery.data((council, era, identity.genesis, recovery.previous))
            : CouncilABI.beginEra.data((council, era, identity.genesis))
        return .bySystem(to: address, data)
    }

    /// Nonzero if `era` began with a rollback that kept the transactions, as a recovery does.
    fileprivate static func recoverySlot(ofEra era: UInt64) -> UInt256 { UInt256(1) << 65 + UInt256(era) }

    /// Holds the height at which the faults of the era with this identity stay in force, if recoveries have discarded
    /// the first block of that era or of the next.
    package static func keptHeightSlot(ofEra identity: Hash32) -> UInt256 {
        UInt256(keccak256(Bytes("firetower/kept-era".utf8) + identity.bytes))
    }

    private func beginRecovery<State: StateReader>(
        _ call: inout SystemCall<State>, council encoded: Bytes, era: UInt64, identity: Hash32, previous: Hash32
    ) throws(NativeFailure<State.Failure>) {
        // An era whose first block was discarded has left no other trace in the state.
        if try call.storage(CouncilTerms.eraSlot) &+ 1 < UInt256(era) {
            try call.setStorage(Self.keptHeightSlot(ofEra: previous), to: UInt256(call.block.number))
        }
        try beginEra(&call, council: encoded, era: era, identity: identity)
        try call.setStorage(Self.recoverySlot(ofEra: era), to: 1)
    }

    private func beginEra<State: StateReader>(
        _ call: inout SystemCall<State>, council encoded: Bytes, era: UInt64, identity: Hash32
    ) throws(NativeFailure<State.Failure>) {
        try replace(&call, by: encoded)
        guard let council = try? Council(rlp: encoded) else { throw call.reverted("this is no council") }
        try call.setStorage(CouncilTerms.eraSlot, to: UInt256(era))
        try call.setStorage(CouncilTerms.identitySlot(ofEra: era), to: UInt256(identity))
        try remember(council, from: call.block.number, &call)
    }

    /// Notes that `council` seals the height `first` and those after it.
    func remember<State: StateReader>(
        _ council: Council, from first: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let count = try call.storage(CouncilTerms.countSlot).asUInt64 ?? 0
        let era = try call.storage(CouncilTerms.eraSlot).asUInt64 ?? 0
        let start = CouncilTerms.start(era, first)
        let hash = UInt256(council.hash)
        if count > 0, try call.storage(CouncilTerms.hashSlot(ofTerm: count - 1)) == hash,
            CouncilTerms.era(in: try call.storage(CouncilTerms.startSlot(ofTerm: count - 1))) == era
        {
            return
        }
        try call.setStorage(CouncilTerms.startSlot(ofTerm: count), to: start)
        try call.setStorage(CouncilTerms.hashSlot(ofTerm: count), to: hash)
        try call.setStorage(CouncilTerms.countSlot, to: UInt256(count + 1))
    }

    /// Reverts unless `node` could lose enough by what it does.
    func requireStake<State: StateReader>(
        of node: Address, _ owner: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard let economy = rules.economy else { return }
        let minimum = try minimumStake(by: economy, &call)
        let staked = try call.storage(StakingSlots.slot(.staked, of: node, owner), of: SystemAddress.staking)
        try call.require(
            staked >= minimum,
            "\(owner) has \(staked.inKLAY) at stake for \(node), and a member needs \(minimum.inKLAY)")
    }

    /// In peb.
    package func minimumStake<State: StateReader>(
        by economy: EconomyRules, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        try call.voted(.minimumStake).map { ($0.asUInt64 ?? 0).klay } ?? economy.minimumStake.klay
    }

    /// Takes the seats of the guilty, from the next height on. Where nobody else is left they stay: a chain without a
    /// council cannot go on, and it takes people to decide who seals then (`recover`).
    package func expel<State: StateReader>(
        _ guilty: [Address], _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let seats = try seats(&call)
        guard seats.contains(where: { !guilty.contains($0.node) }) else { return }
        for node in guilty {
            let seats = try self.seats(&call)
            guard let position = seats.firstIndex(where: { $0.node == node }) else { continue }
            try free(position, among: seats, &call)
        }
    }
}

extension SystemCall {
    /// What votes have made of a parameter for the block that is being made; nil: as the genesis says.
    package mutating func voted(_ parameter: ChainParameter) throws(Failure) -> UInt256? {
        let height = block.number
        let terms = ParameterTerms(of: parameter)
        return try terms.word(at: height) { (slot) throws(Failure) in
            try storage(slot, of: SystemAddress.council)
        }
    }

    /// Shares that the council can vote on.
    package mutating func voted(_ parameter: ChainParameter, else usual: Hundredths) throws(Failure) -> Hundredths {
        let word = try voted(parameter)
        return word.flatMap { Hundredths(word: $0, count: usual.shares.count) } ?? usual
    }

    /// The earliest era after `era` that has blocks in this chain, with its first height. Nil if there is none.
    package mutating func firstEra(after era: UInt64) throws(Failure) -> (era: UInt64, first: Height, isRecovery: Bool)?
    {
        var index = try storage(CouncilTerms.countSlot, of: SystemAddress.council).asUInt64 ?? 0
        var earliest: UInt256?
        while index > 0 {
            index -= 1
            let start = try storage(CouncilTerms.startSlot(ofTerm: index), of: SystemAddress.council)
            guard CouncilTerms.era(in: start) > era else { break }
            earliest = start
        }
        guard let earliest else { return nil }
        let next = CouncilTerms.era(in: earliest)
        let mark = try storage(CouncilVotes.recoverySlot(ofEra: next), of: SystemAddress.council)
        return (next, CouncilTerms.height(in: earliest), !mark.isZero)
    }

    /// Who was in the council that sealed a height, if `encoded` says it rightly.
    ///
    /// The contract keeps only hashes of past councils, so whoever asks brings the members along.
    ///
    /// - Parameter era: That it must belong to; nil: any.
    /// - Returns: nil where the chain knows another council.
    package mutating func council(
        _ encoded: Bytes, at height: Height, inEra era: UInt64? = nil
    ) throws(Failure) -> (council: Council, era: UInt64)? {
        guard let council = try? Council(rlp: encoded) else { return nil }
        var index = try storage(CouncilTerms.countSlot, of: SystemAddress.council).asUInt64 ?? 0
        while index > 0 {
            index -= 1
            let start = try storage(CouncilTerms.startSlot(ofTerm: index), of: SystemAddress.council)
            let found = CouncilTerms.era(in: start)
            guard found == era ?? found, CouncilTerms.height(in: start) <= height else { continue }
            let hash = try storage(CouncilTerms.hashSlot(ofTerm: index), of: SystemAddress.council)
            return hash == UInt256(council.hash) ? (council, found) : nil
        }
        return nil
    }
}
