package import Incidents
package import JSON
import Primitives

extension HeightExplanation: JSONDocument {
    package static let format: JSONFormat<Self> = .output("HeightExplanation") { fields in
        fields.derived("height", .integer) { $0.height }
        fields.derived("ending", .choice) { $0.ending }
        fields.derived("committee", .array(.string)) { $0.committee }
        fields.derived("quorum", .nullable(.integer)) { $0.quorum }
        fields.derived("unavailable", .array(unavailableNode)) { $0.unavailable }
        fields.derived("rounds", .array(Round.format)) { $0.rounds }
        fields.derived("proofs", .array(.hash)) { $0.proofs.map(\.id) }
        fields.derived("blobsUnavailableTo", .array(.string)) { $0.nodesLackingBlobs }
        fields.derived("text", .array(.string)) { $0.lines }
    }

    private static let unavailableNode: JSONFormat<(node: String, reason: String)> = .output("UnavailableValidator") {
        fields in
        fields.derived("node", .string) { $0.node }
        fields.derived("reason", .string) { $0.reason }
    }
}

extension HeightExplanation.Round {
    fileprivate static let format: JSONFormat<Self> = .output("RoundExplanation") { fields in
        fields.derived("round", .integer) { $0.number }
        fields.derived("proposer", .string) { $0.proposer }
        fields.derived("recorded", .bool) { $0.isRecorded }
        fields.derived("blocks", .array(.hash)) { $0.blocks }
        fields.derived("rejections", .array(rejection)) { $0.rejections }
        fields.derived("missingPrepares", .array(.string)) { $0.missingPrepares }
        fields.derived("missingCommits", .array(.string)) { $0.missingCommits }
    }

    private static let rejection: JSONFormat<(nodes: [String], reason: String)> = .output("ProposalRejection") {
        fields in
        fields.derived("nodes", .array(.string)) { $0.nodes }
        fields.derived("reason", .string) { $0.reason }
    }
}
