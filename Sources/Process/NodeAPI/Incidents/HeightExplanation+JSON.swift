import Health
package import Incidents
package import JSON
import Primitives

extension HeightExplanation: JSONDocument {
    package static let format: JSONFormat<Self> = .output("HeightExplanation") { fields in
        fields.derived("height", .integer) { $0.height }
        fields.derived("ending", .choice) { $0.ending }
        fields.derived("committee", .array(.string)) { $0.committee }
        fields.derived("quorum", .nullable(.integer)) { $0.quorum }
        fields.derived("unavailable", .array(unavailableNode)) { $0.diagnosis?.unavailable ?? [] }
        fields.derived("rounds", .array(RoundAccount.format)) { $0.rounds }
        fields.derived("timing", HeightTiming.format) { $0.timing }
        fields.derived("proofs", .array(.hash)) { $0.proofs.map(\.id) }
        fields.derived("blobsUnavailableTo", .array(.string)) { $0.nodesLackingBlobs }
        fields.derived("discarded", .array(discardedEra), "The faulty versions that rollbacks have discarded.") {
            $0.discarded
        }
        fields.derived("disturbances", .array(.string), "The partitions, delays, skews and faults in effect now.") {
            $0.diagnosis?.disturbances ?? []
        }
        fields.derived("findings", .array(HealthFinding.format), "Those of the network now, as in its health report.") {
            $0.findings
        }
        fields.derived("text", .array(.string)) { $0.lines }
    }

    private static let discardedEra: JSONFormat<Discarded> = .output("DiscardedHeight") { fields in
        fields.derived("era", .integer) { $0.era }
        fields.derived("rounds", .array(RoundAccount.format)) { $0.rounds }
        fields.derived("proofs", .array(.hash)) { $0.proofs.map(\.id) }
    }

    private static let unavailableNode: JSONFormat<(node: String, reason: String)> = .output("UnavailableValidator") {
        fields in
        fields.derived("node", .string) { $0.node }
        fields.derived("reason", .string) { $0.reason }
    }
}

extension RoundAccount {
    fileprivate static let format: JSONFormat<Self> = .output("RoundExplanation") { fields in
        fields.derived("round", .integer) { $0.number }
        fields.derived("proposer", .string) { $0.proposer }
        fields.derived("recorded", .bool) { $0.isRecorded }
        fields.derived("blocks", .array(.hash)) { $0.blocks }
        fields.derived("rejections", .array(rejection)) { $0.rejections }
        fields.derived(
            "missingProposal", .array(.string), "The validators that a failed round's proposal did not reach."
        ) {
            $0.missingProposal
        }
        fields.derived("missingPrepares", .array(.string)) { $0.missingPrepares }
        fields.derived("missingCommits", .array(.string)) { $0.missingCommits }
        fields.derived("votes", .array(blockVotes), "Only votes that another node has received.") { $0.votes }
        fields.derived("sealed", .array(blockSeals)) { $0.sealed }
        fields.derived("roundChanges", .array(.string), "Who asked for this round or a later one.") { $0.roundChanges }
        fields.derived("missingRoundChanges", .array(.string)) { $0.missingRoundChanges }
        fields.derived("repeatsPreparedBlock", .bool) { $0.repeatsPreparedBlock }
        fields.derived("silent", .array(.string), "Whose silence made the round fail.") { $0.silent }
    }

    private static let blockVotes: JSONFormat<Votes> = .output("BlockVotes") { fields in
        fields.derived("block", .hash) { $0.block }
        fields.derived("prepares", .array(.string)) { $0.prepares }
        fields.derived("commits", .array(.string)) { $0.commits }
    }

    private static let blockSeals: JSONFormat<(block: Hash32, signers: [String])> = .output("BlockSeals") { fields in
        fields.derived("block", .hash) { $0.block }
        fields.derived("signers", .array(.string)) { $0.signers }
    }

    private static let rejection: JSONFormat<(nodes: [String], reason: String)> = .output("ProposalRejection") {
        fields in
        fields.derived("nodes", .array(.string)) { $0.nodes }
        fields.derived("reason", .string) { $0.reason }
    }
}
