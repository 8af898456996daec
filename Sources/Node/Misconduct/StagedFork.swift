import Chain
import FaultCatalog
import Primitives

/// A fork that this liar takes part in: two blocks for one height, each shown to one half of the honest.
///
/// The liars' own consensus sees the first block and those who are shown it. While the fork is under way a liar is deaf
/// and mute towards the second half, but for what it forges, so that its node stays on one branch and in one piece.
struct StagedFork: Sendable {
    let order: Injection
    let cast: InjectionCast
    let committee: Committee
    /// The block that this liar follows.
    var first: Hash32?
    /// What the second half is to seal; known to the liar that makes it.
    var second: Block?
    /// Everybody's wish to leave the first block's round; the liars' are forgetful (E4).
    var roundChanges: [SignedVote] = []
    var hasProposedSecond = false
    var hasCommittedFirst = false
    var hasForgotten = false
    var hasPledged = false
    /// Of the second half, those who have sealed.
    var sealedBy: [Address] = []
    /// Of the second half, those who have missed the second block. The chain may need their votes before `patience` ends.
    var released: [Address] = []

    /// Without a second half, its proposer collects the colluders' commits for the second block, and shows it to the rangers.
    var secondSeals: [Seal] = []
    var hasShownSecond: Bool = false

    /// A fork that the second half has not sealed this many blocks later is given up.
    static let patience: Height = 8
    /// Rounds that the first half may take beyond its own.
    static let roundsMax: UInt64 = 2

    var height: Height { order.height }
    var isAcrossRounds: Bool { order.fault == .crossRoundFork }
    var secondRound: UInt64 { isAcrossRounds ? order.round + 1 : order.round }
    /// Whoever proposes the second block: in the same round the one that proposed the first.
    var secondProposer: Address { cast.liars[isAcrossRounds && cast.liars.count > 1 ? 1 : 0] }
    var othersInOnIt: [Address] { cast.secondHalf + cast.liars }

    /// Whether this colluder has nothing left to do for the second block.
    func isComplete(for colluder: Address) -> Bool {
        guard cast.secondHalf.isEmpty || cast.isTooFew else { return cast.secondHalf.allSatisfy(sealedBy.contains) }
        return hasPledged && (cast.isTooFew || hasShownSecond || colluder != secondProposer)
    }

    /// Whether this validator must not hear of the first branch for now.
    func isKeptApart(_ validator: Address) -> Bool {
        cast.secondHalf.contains(validator) && !sealedBy.contains(validator) && !released.contains(validator)
    }
}

/// Half of the honest, kept apart from the other half until it has sealed the height that is to be forked.
///
/// That is a partition of the network as the links know it, but keyed by height: without it the first certificate would
/// often reach the other half before that has its own. Their nodes do nothing else than they would behind cut links.
struct PartedHalf: Sendable {
    let height: Height
    /// The partition ends with this round.
    let lastRound: UInt64
    /// Their own half, and the liars.
    let friends: [Address]
    let strangers: [Address]
}

extension InjectionCast {
    /// The last round of a fork that begins in `round`.
    func lastRound(from round: UInt64) -> UInt64 { round + (isTooFew ? 0 : StagedFork.roundsMax) }
}
