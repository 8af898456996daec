public import Chain
public import Primitives

/// What one validator has seen of a round: the answer to "why did this round fail".
public struct RoundSummary: Sendable, Hashable {
    public let height: Height
    public let round: UInt64
    public let proposer: Address
    /// The block that the proposer's signed proposal names, if one came.
    public let proposed: Hash32?
    public let prepares, commits, roundChanges: [Address]
    public let quorum: Int
    public let isDecided: Bool
    /// How many of `prepares` and `commits` have voted only for other blocks than `proposed`.
    public var otherPrepares: Int = 0
    public var otherCommits: Int = 0
    /// Why this validator has rejected the proposal.
    public var rejection: String?
    /// False if the prepares and commits are not sent to this validator, because it is outside the committee.
    public var expectsVotes: Bool = true
    /// False if no quorum has asked for this round, so that its proposer was not allowed to propose (R6).
    fileprivate var hasBegun: Bool = true

    public var matchingPrepares: Int { prepares.count - otherPrepares }
    public var matchingCommits: Int { commits.count - otherCommits }

    public init(
        height: Height, round: UInt64, proposer: Address, proposed: Hash32?, prepares: [Address] = [],
        commits: [Address] = [], roundChanges: [Address] = [], quorum: Int, isDecided: Bool
    ) {
        (self.height, self.round, self.proposer, self.proposed) = (height, round, proposer, proposed)
        (self.prepares, self.commits, self.roundChanges) = (prepares, commits, roundChanges)
        (self.quorum, self.isDecided) = (quorum, isDecided)
    }

    /// The same from all votes of the height that are known, also those that came late.
    public init(_ height: Height, round: UInt64, _ votes: [SignedVote], of committee: Committee, isDecided: Bool) {
        func authors(where isMeant: (Vote) -> Bool) -> [Address] {
            Set(votes.filter { isMeant($0.vote) && committee.contains($0.validator) }.map(\.validator)).sorted()
        }
        let proposer = committee.proposer(height: height, round: round).address
        let proposal = votes.first { $0.vote.kind == .proposal && $0.vote.round == round && $0.validator == proposer }
        self.init(
            height: height, round: round, proposer: proposer, proposed: proposal?.vote.block,
            prepares: authors { $0.kind == .prepare && $0.round == round },
            commits: authors { $0.kind == .commit && $0.round == round },
            roundChanges: authors { $0.kind == .roundChange && $0.round > round }, quorum: committee.quorum,
            isDecided: isDecided)
        hasBegun = round == 0 || authors { $0.kind == .roundChange && $0.round >= round }.count >= quorum
        countOthers(among: votes.filter { $0.vote.round == round })
    }

    fileprivate mutating func countOthers(among votes: [SignedVote]) {
        guard let proposed, votes.contains(where: { $0.vote.block != proposed }) else { return }
        func others(_ kind: VoteKind, _ authors: [Address]) -> Int {
            Set(authors).subtracting(
                votes.filter { $0.vote.kind == kind && $0.vote.block == proposed }.map(\.validator)
            ).count
        }
        (otherPrepares, otherCommits) = (others(.prepare, prepares), others(.commit, commits))
    }

    /// One sentence for people.
    public var verdict: String {
        if isDecided { return "sealed" }
        if proposed == nil, !hasBegun { return "fewer than \(quorum) validators asked for this round" }
        if proposed == nil { return "no proposal from \(proposer.short) arrived" }
        if let rejection { return "the proposal was rejected: \(rejection)" }
        guard expectsVotes else { return "no certificate arrived from the committee" }
        for (kind, count, others) in [
            ("prepares", matchingPrepares, otherPrepares), ("commits", matchingCommits, otherCommits),
        ]
        where count < quorum {
            return "only \(count) of \(quorum) \(kind) arrived"
                + (others > 0 ? ", and \(others) for another block" : "")
        }
        return "commits are complete"
    }
}

extension QBFT {
    /// The current round as this validator sees it.
    public var summary: RoundSummary { summary(of: round) }

    /// A round of the current height as this validator sees it.
    public func summary(of round: UInt64) -> RoundSummary {
        let proposals = keeper.votes(.proposal, round: round)
        var summary: RoundSummary = RoundSummary(
            height: height, round: round, proposer: committee.proposer(height: height, round: round).address,
            proposed: proposals.first?.vote.block,
            prepares: keeper.votes(.prepare, round: round).map(\.validator).sorted(),
            commits: keeper.votes(.commit, round: round).map(\.validator).sorted(),
            roundChanges: keeper.roundChanges.filter { $0.round > round }.map(\.validator).sorted(),
            quorum: committee.quorum, isDecided: isDecided)
        summary.hasBegun = round == 0 || keeper.roundChanges.count { $0.round >= round } >= committee.quorum
        summary.countOthers(among: keeper.votes(.prepare, round: round) + keeper.votes(.commit, round: round))
        return summary
    }
}
