public import Chain
public import FaultProofs
public import Primitives

/// What has been proven, what is being verified, and how often somebody cried wolf.
///
/// A fault is known by what was done and by whom, not by the bytes of its proof: a hundred proofs of one offence are one
/// fault, and a further proof about a block, a fork or a pair of votes is news only if it convicts somebody new.
public struct FaultDesk: Sendable {

    /// Proofs that may wait to be verified at once.
    public static let verifyingMax = 16
    /// Proofs of our own that may wait beside them: nobody would send those again.
    public static let ownVerifyingMax = 64
    /// Identifiers of refused proofs that are remembered, so that repeating one costs nothing.
    public static let refusedMax = 1_024
    /// Identifiers of proofs that hold and show nothing new: they need no second look.
    public static let repeatedMax = 1_024

    /// What somebody may be convicted of once.
    private enum Offence: Hashable, Sendable {
        case votes(rule: String, era: RecoveryRecord?, height: Height, round: UInt64?, validator: Address?)
        case sealed(block: Hash32, era: RecoveryRecord?)
        case proposed(block: Hash32, era: RecoveryRecord?)
        case fork(era: RecoveryRecord?, Height)
    }

    private var convicted: [Offence: Set<Address>] = [:]
    public private(set) var retention: ProofRetention
    private var identifiers: Set<Hash32> = []
    private var verifying: [Hash32] = []
    private var refused: [Hash32] = []
    private var repeated: [Hash32] = []
    /// Valid proofs of eras that the chain has not had. The next rollback may begin one of those eras.
    private var ofUnknownEras: [Hash32] = []

    /// Reports that did not verify, since start.
    public private(set) var refusedCount: UInt64 = 0

    public init(_ retention: ProofRetention = .init()) {
        self.retention = retention
        for entry in retention.entries { note(entry) }
    }

    /// After a rollback, when some results may never come. Peers offer those proofs again.
    public mutating func stopWaiting() { (verifying, ofUnknownEras) = ([], []) }

    public var verifyingCount: Int { verifying.count }

    public func isVerifying(_ id: Hash32) -> Bool { verifying.contains(id) }

    public func hasJudged(_ id: Hash32) -> Bool {
        identifiers.contains(id) || repeated.contains(id) || refused.contains(id) || ofUnknownEras.contains(id)
    }

    public enum Admission: Sendable, Hashable {
        case verify
        case known
        /// It was refused before; whoever repeats it is as much at fault as the first time.
        case refusedBefore
        case tooMany
    }

    /// Whether a proof is worth verifying.
    ///
    /// - Parameter isOwn: Whether this node has made it itself.
    public mutating func admit(_ id: Hash32, isOwn: Bool = false) -> Admission {
        if identifiers.contains(id) || verifying.contains(id) || repeated.contains(id) { return .known }
        if ofUnknownEras.contains(id) { return .known }
        if refused.contains(id) {
            refusedCount += 1
            return .refusedBefore
        }
        let verifyingMax = isOwn ? Self.verifyingMax + Self.ownVerifyingMax : Self.verifyingMax
        guard verifying.count < verifyingMax else { return .tooMany }
        verifying.append(id)
        return .verify
    }

    /// Notes a verified proof. Returns the proofs that are dropped for it, or nil if it shows nothing new.
    ///
    /// - Parameter haltsChain: Whether the node still needs a fault to stay halted.
    public mutating func accept(_ entry: ProofRetention.Entry, haltsChain: (ProvenFault) -> Bool) -> [ProofRetention
        .Entry]?
    {
        verifying.removeAll { $0 == entry.id }
        guard isNew(entry.fault), let dropped = retention.add(entry, haltsChain: haltsChain) else {
            noteRepetition(entry.id)
            return nil
        }
        note(entry)
        for old in dropped {
            identifiers.remove(old.id)
            noteRepetition(old.id)
            convicted[Self.offence(old.fault)] = nil
            for other in retention.entries where other.fault.height == old.fault.height { note(other) }
        }
        return dropped
    }

    private mutating func noteRepetition(_ id: Hash32) {
        repeated.append(id)
        if repeated.count > Self.repeatedMax { repeated.removeFirst() }
    }

    /// Ignores a valid proof of an era that the chain has not had, until the next rollback.
    public mutating func setAside(_ id: Hash32) {
        verifying.removeAll { $0 == id }
        ofUnknownEras.append(id)
        if ofUnknownEras.count > Self.repeatedMax { ofUnknownEras.removeFirst() }
    }

    /// Notes a proof that failed.
    ///
    /// - Parameter isFinal: False if it may verify with another history of the council.
    public mutating func refuse(_ id: Hash32, isFinal: Bool = true) {
        verifying.removeAll { $0 == id }
        refusedCount += 1
        if isFinal { refused.append(id) }
        if refused.count > Self.refusedMax { refused.removeFirst() }
    }

    /// Whether the block with this hash is known to be sealed and wrong.
    public func hasConvictedSealers(of block: Hash32, in era: RecoveryRecord?, including validators: [Address] = [])
        -> Bool
    {
        convicted[.sealed(block: block, era: era)]?.isSuperset(of: validators) == true
    }

    /// How many contradictions `validator` was convicted of from `height` on.
    public func equivocations(of validator: Address, from height: Height) -> Int {
        retention.entries.count {
            $0.fault.height >= height && $0.fault.kind == .pair && $0.fault.guilty.contains(validator)
        }
    }

    private func isNew(_ fault: ProvenFault) -> Bool {
        let offence = Self.offence(fault)
        guard let known = convicted[offence] else {
            // Whoever was convicted as a sealer of the block need not be convicted as its proposer too.
            guard case .proposed(let block, let era) = offence, let sealers = convicted[.sealed(block: block, era: era)]
            else {
                return true
            }
            return !sealers.isSuperset(of: fault.guilty)
        }
        return !known.isSuperset(of: fault.guilty)
    }

    private mutating func note(_ entry: ProofRetention.Entry) {
        identifiers.insert(entry.id)
        convicted[Self.offence(entry.fault), default: []].formUnion(entry.fault.guilty)
    }

    private static func offence(_ fault: ProvenFault) -> Offence {
        switch fault.kind {
        case .pair, .justification, .blob:
            .votes(
                rule: fault.rule, era: fault.recovery, height: fault.height, round: fault.round,
                validator: fault.guilty.first)
        case .fork: .fork(era: fault.recovery, fault.height)
        default:
            fault.isSealed
                ? .sealed(block: fault.block, era: fault.recovery) : .proposed(block: fault.block, era: fault.recovery)
        }
    }
}
