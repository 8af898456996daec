import Chain
import Crypto
import EVM
import NativeCalls
import Primitives
import Validation

/// A sealed block that a child has committed to.
struct ChildCommitment: Hashable {
    /// In the child.
    let height: Height
    let block: Hash32
    /// The hash of the council that seals the next height.
    let council: Hash32
    /// When this came to the parent.
    let since: Moment
    /// Whether it cannot become final before a ranger endorses it.
    var needsEndorsement = false
}

/// A child as the registry keeps it: its terms, and its latest commitments in a ring.
struct ChildChain {
    /// Its chain id.
    let id: UInt64
    private(set) var terms: Terms
    private let base: UInt256

    /// What stands in one word.
    struct Terms: Hashable {
        /// Commitments so far; that to the genesis is the first.
        var count: UInt64 = 0
        /// How often the registry has sent it back.
        var era: UInt64 = 0
        /// Blocks of the parent, and seconds, after which a commitment is final.
        var window: UInt64
        /// `ChainRules.committeeSizeMax`
        var committeeSizeMax: Int
        var isFrozen = false
        /// Nothing from this block on is final, since somebody misses the content of one; 0 where nobody does.
        var demanded: Height = 0

        /// The commitments that are remembered.
        var kept: Range<UInt64> { count - min(count, ChildChain.keptMax)..<count }

        /// - Parameters:
        ///   - committed: The height that a commitment names.
        ///   - now: On the parent.
        func isFinal(_ committed: Height, since: Moment, at now: Moment) -> Bool {
            committed == 0 || (since.isOver(window, at: now) && (demanded == 0 || committed < demanded))
        }
    }

    enum Field: UInt64 {
        case terms, owner, bond, identity
        /// What is asked for, as `BlockDemand` has it.
        case demand, demander, demandedHash
        /// These exist only with the `chainTree` amendment.
        case genesis, recoveryKeyX, recoveryKeyY, rangerCount
        /// The highest block of the child that has proven a delivered message. Also only with the amendment.
        case deliveredHeight
        /// Only for a shard: the block of this chain that last saw it make progress, and the length of its reserve.
        case progress, reserveBytes
        /// Only with the `rewardTokens` amendment.
        case hasRewardToken
    }

    /// A commitment and its place among all.
    typealias Found = (index: UInt64, commitment: ChildCommitment)

    /// A day of blocks of a second at most.
    static let windows: ClosedRange<UInt64> = 1...86_400
    /// Commitments that are remembered. The oldest of them must be final before another one finds room.
    static let keptMax: UInt64 = 64

    func slot(_ field: Field) -> UInt256 { base &+ UInt256(field.rawValue) }

    static func slot(_ field: Field, of id: UInt64) -> UInt256 { base(of: id) &+ UInt256(field.rawValue) }

    private static func base(of id: UInt64) -> UInt256 {
        UInt256(keccak256(Bytes("child".utf8) + UInt256(id).hash.bytes))
    }

    private func slot(ofCommitment index: UInt64, _ word: UInt64) -> UInt256 {
        Self.slot(ofCommitment: index, word, from: base)
    }

    private static func slot(ofCommitment index: UInt64, _ word: UInt64, from base: UInt256) -> UInt256 {
        base &+ UInt256(16 + 4 * (index % keptMax) + word)
    }

    // MARK: Reading

    /// How many children there are. Their chain ids stand behind it.
    private static let countSlot: UInt256 = RegistryABI.childCountSlot
    /// More are not listed at once.
    static let listedMax: UInt64 = 1_000

    /// The chain ids of the children from number `first` on, in the order in which they came.
    static func list<State: StateReader>(
        from first: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [UInt64] {
        let count = try call.storage(countSlot).asUInt64 ?? 0
        var found: [UInt64] = []
        for index in min(first, count)..<min(count, min(first, count) + listedMax) {
            found.append(try call.storage(countSlot &+ 1 &+ UInt256(index)).asUInt64 ?? 0)
        }
        return found
    }

    /// Reverts where there is none.
    init<State: StateReader>(_ id: UInt64, _ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        (self.id, base) = (id, Self.base(of: id))
        guard let terms = Terms(word: try call.storage(base)) else {
            throw call.reverted("there is no child with chain id \(id)")
        }
        self.terms = terms
    }

    static func exists<State: StateReader>(
        _ id: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        !(try call.storage(base(of: id))).isZero
    }

    /// - Precondition: It is among the latest `keptMax`.
    func commitment<State: StateReader>(
        _ index: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> ChildCommitment {
        let timing = Timing(word: try call.storage(slot(ofCommitment: index, 0)))
        return ChildCommitment(
            height: timing.height, block: try call.storage(slot(ofCommitment: index, 1)).hash,
            council: try call.storage(slot(ofCommitment: index, 2)).hash, since: timing.since,
            needsEndorsement: timing.needsEndorsement)
    }

    /// The hash that votes are signed for after the checkpoint at `index`. Without the amendment only the current one
    /// is known.
    func identity<State: StateReader>(
        after index: UInt64, under rules: ChainRules, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Hash32 {
        try call.storage(rules.hasTreeRules ? slot(ofCommitment: index, 3) : slot(.identity)).hash
    }

    /// The hash of the council that seals the blocks after the last commitment.
    func councilHash<State: StateReader>(
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Hash32 {
        try call.storage(slot(ofCommitment: terms.count - 1, 2)).hash
    }

    /// The newest commitment of which `condition` holds; nil where none of those that are kept is so.
    func newest<State: StateReader>(
        _ call: inout SystemCall<State>, where condition: (ChildCommitment) -> Bool
    ) throws(NativeFailure<State.Failure>) -> Found? {
        for index in terms.kept.reversed() {
            let found = try commitment(index, &call)
            guard found.block != .zero else { break }
            if condition(found) { return (index, found) }
        }
        return nil
    }

    /// The first commitment to a block from `height` on; nil where there is none, or others before it are forgotten.
    func oldest<State: StateReader>(
        _ call: inout SystemCall<State>, from height: Height
    ) throws(NativeFailure<State.Failure>) -> ChildCommitment? {
        var found: ChildCommitment?
        for index in terms.kept.reversed() {
            let next = try commitment(index, &call)
            guard next.block != .zero else { break }
            if next.height < height { return found }
            found = next
        }
        return nil
    }

    /// - Parameter now: On the parent.
    func isFinal(_ commitment: ChildCommitment, at now: Moment) -> Bool {
        !commitment.needsEndorsement && terms.isFinal(commitment.height, since: commitment.since, at: now)
    }

    // MARK: From afar

    /// Whether the registry of another chain has a block of chain `id` as a final one.
    ///
    /// - Parameters:
    ///   - now: On the other chain.
    ///   - state: What a witness says of the state after that.
    ///   - rules: Of the chain that asks. Without the amendment it knows nothing of endorsements.
    static func isFinal(
        _ block: Hash32, of id: UInt64, at now: Moment, in state: WitnessLedger, under rules: ChainRules
    ) throws(StateGap) -> Bool {
        let base = base(of: id)
        func word(_ slot: UInt256) throws(StateGap) -> UInt256 { try state.storage(SystemAddress.chainRegistry, slot) }
        guard let terms = Terms(word: try word(base)) else { return false }
        for index in terms.kept.reversed()
        where try word(slot(ofCommitment: index, 1, from: base)) == UInt256(block) {
            var timing = Timing(word: try word(slot(ofCommitment: index, 0, from: base)))
            if !rules.hasTreeRules { timing.needsEndorsement = false }
            return timing.isFinal(under: terms, at: now)
        }
        return false
    }

    /// The last block of chain `id` that is final in the registry of another chain. Nil if there is no such child.
    static func lastFinalBlock(of id: UInt64, at now: Moment, in state: WitnessLedger) throws(StateGap) -> Hash32? {
        let base = base(of: id)
        func word(_ slot: UInt256) throws(StateGap) -> UInt256 { try state.storage(SystemAddress.chainRegistry, slot) }
        guard let terms = Terms(word: try word(base)) else { return nil }
        for index in terms.kept.reversed()
        where Timing(word: try word(slot(ofCommitment: index, 0, from: base))).isFinal(under: terms, at: now) {
            return try word(slot(ofCommitment: index, 1, from: base)).hash
        }
        return nil
    }

    /// Where it keeps the commitments of a child, newest first: the blocks, and their heights.
    ///
    /// - Parameter terms: The word in the slot of `Field.terms`.
    static func commitmentSlots(of id: UInt64, by terms: UInt256) -> [(block: UInt256, heights: UInt256)] {
        let base = base(of: id)
        return (Terms(word: terms)?.kept ?? 0..<0).reversed().map { index in
            (slot(ofCommitment: index, 1, from: base), slot(ofCommitment: index, 0, from: base))
        }
    }

    // MARK: Writing

    static func create<State: StateReader>(
        _ genesis: Genesis, window: UInt64, under rules: ChainRules, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        // No council is larger, and the word has no room for more.
        let terms = Terms(window: window, committeeSizeMax: min(genesis.rules.committeeSizeMax, Council.memberMax))
        var child = ChildChain(id: genesis.rules.chainID, terms: terms, base: base(of: genesis.rules.chainID))
        try call.setStorage(child.slot(.owner), to: UInt256(call.caller))
        try call.setStorage(child.slot(.bond), to: call.value)
        try call.setStorage(child.slot(.identity), to: UInt256(genesis.hash))
        let count = try call.storage(countSlot)
        try call.setStorage(countSlot, to: count &+ 1)
        try call.setStorage(countSlot &+ 1 &+ count, to: UInt256(genesis.rules.chainID))
        if rules.hasTreeRules { try child.storeRecoveryKey(of: genesis, &call) }
        try child.add(
            ChildCommitment(height: 0, block: genesis.hash, council: genesis.council.hash, since: call.moment),
            under: rules, &call)
    }

    private init(id: UInt64, terms: Terms, base: UInt256) { (self.id, self.terms, self.base) = (id, terms, base) }

    /// Reverts where the oldest commitment that is kept can still be refuted.
    mutating func add<State: StateReader>(
        _ commitment: ChildCommitment, under rules: ChainRules, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        if terms.count >= Self.keptMax {
            // The one after the oldest takes its place as the last final one.
            let oldest = try self.commitment(terms.count - Self.keptMax + 1, &call)
            try call.require(
                isFinal(oldest, at: call.moment),
                "\(Self.keptMax - 1) commitments of chain \(id) are not final yet")
        }
        var timing = Timing(height: commitment.height, since: commitment.since)
        if rules.hasTreeRules {
            timing.needsEndorsement = try !call.storage(slot(.rangerCount)).isZero
            try call.setStorage(slot(ofCommitment: terms.count, 3), to: call.storage(slot(.identity)))
        }
        try call.setStorage(slot(ofCommitment: terms.count, 0), to: timing.word)
        try call.setStorage(slot(ofCommitment: terms.count, 1), to: UInt256(commitment.block))
        try call.setStorage(slot(ofCommitment: terms.count, 2), to: UInt256(commitment.council))
        terms.count += 1
        try write(&call)
    }

    /// Discards the checkpoints after the one at `index`. The child resumes from there with `recovery`.
    mutating func rollBack<State: StateReader>(
        by recovery: RecoveryRecord, of genesis: ChainIdentity, after index: UInt64, under rules: ChainRules,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let identity = UInt256(recovery.identity(of: genesis).genesis)
        terms.era = recovery.era
        try call.setStorage(slot(ofCommitment: index, 2), to: UInt256(recovery.council.hash))
        try call.setStorage(rules.hasTreeRules ? slot(ofCommitment: index, 3) : slot(.identity), to: identity)
        try discard(after: index, under: rules, &call)
    }

    /// Nobody is left who could go on.
    mutating func freeze<State: StateReader>(
        after index: UInt64, under rules: ChainRules, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        terms.isFrozen = true
        try discard(after: index, under: rules, &call)
    }

    /// Voids the checkpoints after the one at `index`.
    mutating func discard<State: StateReader>(
        after index: UInt64, under rules: ChainRules, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        if rules.hasTreeRules {
            // Once the ring has wrapped, the place of a void checkpoint is also that of the oldest kept one.
            for void in index + 1..<terms.count {
                for word: UInt64 in [0, 1] { try call.setStorage(slot(ofCommitment: void, word), to: 0) }
            }
            try call.setStorage(slot(.identity), to: call.storage(slot(ofCommitment: index, 3)))
        }
        terms.count = index + 1
        try write(&call)
    }

    /// - Parameter since: The start of the checkpoint's challenge period.
    func setEndorsed<State: StateReader>(
        _ index: UInt64, height: Height, since: Moment, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.setStorage(slot(ofCommitment: index, 0), to: Timing(height: height, since: since).word)
    }

    /// Whether the content of a block is missing from now on.
    mutating func setDemanded<State: StateReader>(
        _ height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        terms.demanded = height
        try write(&call)
    }

    /// Lets the time in which commitments can be refuted begin anew, for those to `height` and above: only now anybody can
    /// check them.
    func renew<State: StateReader>(
        from height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        for index in terms.kept.reversed() {
            let slot = slot(ofCommitment: index, 0)
            var timing = Timing(word: try call.storage(slot))
            guard timing.height >= height else { return }
            timing.since = call.moment
            try call.setStorage(slot, to: timing.word)
        }
    }

    private func write<State: StateReader>(_ call: inout SystemCall<State>) throws(NativeFailure<State.Failure>) {
        try call.setStorage(slot(.terms), to: terms.word)
    }
}

extension ChildChain.Terms {
    /// Nil for 0, where there is no child.
    fileprivate init?(word: UInt256) {
        guard !word.isZero else { return nil }
        func part(_ shift: Int, _ bits: Int) -> UInt64 {
            ((word >> shift) & ((UInt256(1) << bits) - 1)).asUInt64 ?? 0
        }
        (count, era, window) = (part(0, 64), part(64, 64), part(128, 32))
        (committeeSizeMax, isFrozen, demanded) = (Int(part(160, 32)), part(192, 1) == 1, part(193, 63))
    }

    fileprivate var word: UInt256 {
        UInt256(count) | UInt256(era) << 64 | UInt256(window) << 128 | UInt256(UInt64(committeeSizeMax)) << 160
            | UInt256(isFrozen ? 1 : 0) << 192 | UInt256(demanded) << 193
    }
}

/// The first word of a checkpoint, which decides when it is final.
private struct Timing {
    let height: Height
    var since: Moment
    var needsEndorsement = false

    var word: UInt256 { UInt256(height) | since.word | UInt256(needsEndorsement ? 1 : 0) << 192 }

    func isFinal(under terms: ChildChain.Terms, at now: Moment) -> Bool {
        !needsEndorsement && terms.isFinal(height, since: since, at: now)
    }
}

extension Timing {
    init(word: UInt256) {
        self.init(height: word.truncatedToUInt64, since: Moment(word: word), needsEndorsement: !(word >> 192).isZero)
    }
}
