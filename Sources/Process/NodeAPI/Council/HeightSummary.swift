package import Chain
public import Consensus
package import JSON
public import Primitives

/// The rounds of one height as one node saw them.
public struct HeightSummary: Sendable {
    public var height: Height
    public var isSealed: Bool
    /// By round, ascending.
    package var rounds: [RoundReport]

    public init(height: Height, isSealed: Bool, rounds: [RoundSummary]) {
        (self.height, self.isSealed, self.rounds) = (height, isSealed, rounds.map(RoundReport.init))
    }

    /// The round the node is in, or in which the block was sealed.
    public var currentRound: UInt64 { rounds.last?.round ?? 0 }
}

extension HeightSummary: JSONDocument {
    package static let format: JSONFormat<Self> = .object(
        "HeightSummary", blank: HeightSummary(height: 0, isSealed: false, rounds: [])
    ) { fields in
        fields.required("height", \.height, .quantity)
        fields.derived("currentRound", .quantity) { $0.currentRound }
        fields.required("sealed", \.isSealed, .bool)
        fields.required("rounds", \.rounds, .array(RoundReport.format))
    }
}

/// A `RoundSummary` as a node reports it: with its verdict, but without the quorum from which that follows.
package struct RoundReport: JSONDocument {
    package var round: UInt64 = 0
    package var proposer: Address = .zero
    package var proposed: Hash32?
    package var prepares: [Address] = []
    package var commits: [Address] = []
    package var roundChanges: [Address] = []
    package var otherPrepares, otherCommits: Int?
    package var rejection: String?
    package var verdict: String = ""

    package static let format: JSONFormat<Self> = .object("Round", blank: .init()) { fields in
        fields.required("round", \.round, .quantity)
        fields.required("proposer", \.proposer, .address)
        fields.nullable("proposal", \.proposed, .hash)
        fields.required("preparesFrom", \.prepares, .array(.address))
        fields.required("commitsFrom", \.commits, .array(.address))
        fields.required("roundChangesFrom", \.roundChanges, .array(.address))
        fields.optional("otherPrepares", \.otherPrepares, .quantity, "How many prepared only other blocks.")
        fields.optional("otherCommits", \.otherCommits, .quantity, "How many committed only other blocks.")
        fields.optional("rejection", \.rejection, .string, "Why this node rejected the proposal.")
        fields.required("verdict", \.verdict, .string)
    }
}

extension RoundReport {
    fileprivate init(_ summary: RoundSummary) {
        self.init(
            round: summary.round, proposer: summary.proposer, proposed: summary.proposed, prepares: summary.prepares,
            commits: summary.commits, roundChanges: summary.roundChanges, rejection: summary.rejection,
            verdict: summary.verdict)
        if summary.otherPrepares + summary.otherCommits > 0 {
            (otherPrepares, otherCommits) = (summary.otherPrepares, summary.otherCommits)
        }
    }

}

// The events of `council_subscribe`.
extension CouncilAPI {
    package static let roundEvent: JSONFormat<(round: RoundSummary, isSealed: Bool)> = .output("RoundEvent") { fields in
        fields.derived("height", .quantity) { $0.round.height }
        fields.derived("sealed", .bool) { $0.isSealed }
        fields.inline(RoundReport.format) { RoundReport($0.round) }
    }

    package static let voteEvent: JSONFormat<SignedVote> = .output("VoteEvent") { fields in
        fields.derived("height", .quantity) { $0.vote.height }
        fields.derived("round", .quantity) { $0.vote.round }
        fields.derived("kind", .choice(among: VoteKind.allCases) { "\($0)" }) { $0.vote.kind }
        fields.derived("validator", .address) { $0.validator }
        fields.derived("block", .nullable(.hash)) { $0.vote.block == .zero ? nil : $0.vote.block }
    }
}
