public import Chain
public import Primitives

/// A node's account of one validator over the latest blocks, from what it has received (faults.md).
public struct ValidatorScore: Sendable, Hashable {
    public var validator: Address
    /// Sealed heights whose committee the validator was in.
    public var heights: Int = 0
    /// Certificates without its seal. A certificate needs only a quorum, so honest validators miss some.
    public var sealsMissed: Int = 0
    public var lastSealMissed: Height?
    /// Heights without a sign of it, out of `heightsHeard`.
    public var unheard: Int = 0
    /// Heights whose voting this node has witnessed, apart from those whose votes may still arrive.
    public var heightsHeard: Int = 0
    public var lastUnheard: Height?
    /// The latest sealed height with a vote or a seal of it.
    public var lastHeard: Height?
    /// Failed rounds in which it was the proposer, whatever the cause.
    public var proposalsMissed: Int = 0
    public var lastProposalMissed: Height?
    /// Proofs of its conflicting votes.
    public var equivocations: Int = 0
    public var observed: [ConductObservation] = []
    /// Transactions that it has refused to admit to its pool.
    public var refusals: [ConductObservation] = []
    /// The latest heights of `unheard` and of `proposalsMissed`, in ascending order, except those that continue a silence.
    public var unheardHeights: [Height] = []
    public var missedProposalHeights: [Height] = []
    /// False if it has left the council. Only the node that has made the score knows.
    public var isMember: Bool = true

    package static let blank: ValidatorScore = .init(validator: .zero)

    /// Silence must last this many blocks and turns. Only in its turn does the council wait for a validator.
    public static let silentBlocksMin: Int = 8
    public static let silentTurnsMin: Int = 2
    public static let failedTurnsMin: Int = 3
    static let listedHeightsMax: Int = 16
}

extension ValidatorScore {
    public init(formerValidator: Address) { self.init(validator: formerValidator, isMember: false) }
}

extension RangerState {
    /// The scores of `members`, in their order.
    ///
    /// - Parameter committee: The committee for the child of a parent.
    public func scores(
        of members: [Address], at now: Duration, committee: (_ height: Height, _ parent: Hash32) -> Committee
    ) -> [ValidatorScore] {
        var tallies: [Address: ConductTally] = Dictionary(uniqueKeysWithValues: members.map { ($0, ConductTally($0)) })
        let newest: Height = seals.headers.last?.height ?? 0
        var lastGoodTurn: Height = 0
        // Honest validators stop voting at an invalid block.
        for sealed in seals.headers where sealed.height < frozen?.height ?? .max {
            let committee: Committee = committee(sealed.height, sealed.header.parentHash)
            let entry: ParticipationLog.Entry? = participation.entries[sealed.height]
            let isJudged: Bool =
                sealed.height < newest
                && participation.hasWitnessed(sealed.height, quorum: committee.quorum)
                && entry?.sealedAt.map { now - $0 >= ParticipationLog.grace } == true
            let signers: Set<Address> = Set(sealed.certificate.signers)
            for member in committee.members {
                tallies[member.address]?.add(
                    sealed, signers, of: committee, entry, isJudged: isJudged, lastGoodTurn: lastGoodTurn)
            }
            if sealed.certificate.round == 0 { lastGoodTurn = sealed.height }
        }
        return members.compactMap { tallies[$0]?.result }.map { score in
            var score: ValidatorScore = score
            let omissions: [ConductObservation] = censorship.observations(
                of: score.validator, head: newest, validators: members.count)
            score.observed += omissions.filter { $0.kind == .censorship }
            score.refusals = omissions.filter { $0.kind == .refusal }
            score.equivocations = desk.equivocations(of: score.validator, from: seals.headers.first?.height ?? 0)
            return score
        }
    }
}

/// Computes one validator's score from its heights, in ascending order.
private struct ConductTally {
    private var score: ValidatorScore
    /// The heights since its latest vote.
    private var silence: ConductObservation = .init(.silence)
    private var silentTurns: Int = 0
    /// Those of them that it has announced. They count as unheard only if the silence lasts.
    private var announced: Int = 0
    private var failures: ConductObservation = .init(.failedTurns)

    init(_ validator: Address) { score = ValidatorScore(validator: validator) }

    private var isSilent: Bool {
        silence.blocks >= ValidatorScore.silentBlocksMin && silentTurns >= ValidatorScore.silentTurnsMin
    }

    var result: ValidatorScore {
        var result: ValidatorScore = score
        result.observed = isSilent ? [silence] : failures.blocks >= ValidatorScore.failedTurnsMin ? [failures] : []
        result.unheardHeights = score.unheardHeights.suffix(ValidatorScore.listedHeightsMax)
        result.missedProposalHeights = score.missedProposalHeights.suffix(ValidatorScore.listedHeightsMax)
        return result
    }

    mutating func add(
        _ sealed: SealedHeader, _ signers: Set<Address>, of committee: Committee, _ entry: ParticipationLog.Entry?,
        isJudged: Bool, lastGoodTurn: Height
    ) {
        let (validator, height, round): (Address, Height, UInt64) = (
            score.validator, sealed.height, sealed.certificate.round
        )
        func proposes(_ round: UInt64) -> Bool { committee.proposer(height: height, round: round).address == validator }
        let continuesSilence: Bool = silence.blocks > announced
        score.heights += 1
        if !signers.contains(validator) { (score.sealsMissed, score.lastSealMissed) = (score.sealsMissed + 1, height) }
        if (0..<min(round, UInt64(committee.count))).contains(where: proposes) {
            (score.proposalsMissed, score.lastProposalMissed) = (score.proposalsMissed + 1, height)
            if !continuesSilence { score.missedProposalHeights.append(height) }
        }
        let hasVoted: Bool = signers.contains(validator) || entry?.voters.contains(validator) == true
        if hasVoted {
            score.lastHeard = height
            // It has returned from an outage, which explains the turns that it missed.
            if isSilent { failures.blocks = 0 }
            (silence.blocks, silentTurns, announced) = (0, 0, 0)
        }
        // Only round 0 counts as a turn: a later proposer depends on the round changes of others. A proposal that a
        // quorum has prepared was acceptable, even if the round failed.
        let isTurn: Bool = proposes(0)
        let hasFailed: Bool =
            isTurn && round > 0
            && entry?.firstRoundPreparers.count(where: { $0 != validator }) ?? 0 < max(1, committee.quorum - 1)
        // If round 0 has failed for everybody since its previous turn, the timeout is too short for the network.
        if isTurn, !hasFailed || lastGoodTurn < failures.last { failures.blocks = 0 }
        guard isJudged else { return }
        score.heightsHeard += 1
        if hasFailed { failures.count(height) }
        guard !hasVoted else { return }
        silence.count(height)
        if isTurn { silentTurns += 1 }
        guard isSilent || isTurn || entry?.announcers.contains(validator) != true else { return announced += 1 }
        (score.unheard, score.lastUnheard) = (score.unheard + 1, height)
        if !continuesSilence { score.unheardHeights.append(height) }
        if isSilent { (score.unheard, announced) = (score.unheard + announced, 0) }
    }
}
