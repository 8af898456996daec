import Chain
package import JSON
import Primitives
package import Ranger

extension HeightRecord: JSONDocument {
    package static let format: JSONFormat<Self> = .object(
        "HeightRecord", blank: .init(Key(era: 0, height: 0), committee: [], quorum: 0)
    ) { fields in
        fields.required("height", \.key.height, .quantity)
        fields.required("era", \.key.era, .quantity)
        fields.required("discarded", \.isDiscarded, .bool)
        fields.required("committee", \.committee, .array(.address))
        fields.required("quorum", \.quorum, .quantity)
        fields.required("round", \.round, .quantity, "This node's round while the height is undecided.")
        fields.required("votes", \.votes, .array(voteFormat), "Including this node's own.")
        fields.required("sealed", \.certificates, .array(certificateFormat))
        fields.required("rejections", \.rejections, .array(rejectionFormat))
    }

    private static let voteFormat: JSONFormat<Statement> = .object(
        "RecordedVote", blank: .init(.commit, by: .zero, round: 0, block: .zero)
    ) { fields in
        fields.required("validator", \.validator, .address)
        fields.required("kind", \.kind, .choice(among: VoteKind.allCases) { "\($0)" })
        fields.required("round", \.round, .quantity)
        fields.required("block", \.block, .hash)
    }

    private static let certificateFormat: JSONFormat<Certificate> = .object(
        "RecordedSeals", blank: .init(round: 0, block: .zero, signers: [])
    ) { fields in
        fields.required("round", \.round, .quantity)
        fields.required("block", \.block, .hash)
        fields.required("signers", \.signers, .array(.address))
    }

    private static let rejectionFormat: JSONFormat<Rejection> = .object(
        "RecordedRejection", blank: .init(block: .zero, reason: "")
    ) { fields in
        fields.required("block", \.block, .hash)
        fields.required("reason", \.reason, .string)
    }

    /// For a node of an earlier release, which does not report the block of each vote.
    package init(_ summary: HeightSummary, of council: CouncilReport) {
        self.init(Key(era: 0, height: summary.height), committee: council.committee, quorum: council.quorum)
        round = summary.currentRound
        for report in summary.rounds {
            let (round, block): (UInt64, Hash32) = (report.round, report.proposed ?? .zero)
            if report.proposed != nil { add([Statement(.proposal, by: report.proposer, round: round, block: block)]) }
            add(
                report.prepares.map {
                    Statement(.prepare, by: $0, round: round, block: report.otherPrepares ?? 0 > 0 ? .zero : block)
                })
            add(
                report.commits.map {
                    Statement(.commit, by: $0, round: round, block: report.otherCommits ?? 0 > 0 ? .zero : block)
                })
            add(report.roundChanges.map { Statement(.roundChange, by: $0, round: round &+ 1, block: .zero) })
            if let reason = report.rejection { add(Rejection(block: block, reason: reason)) }
        }
    }
}
