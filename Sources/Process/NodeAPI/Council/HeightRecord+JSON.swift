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
        fields.optional("times", \.times, HeightTimes.format)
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
}
