package import Incidents
package import JSON
import Primitives
package import Ranger

extension HeightTimes {
    package static let format: JSONFormat<Self> = .object(
        "HeightTimes", blank: Self(.init(era: 0, height: 0), runningSince: 0)
    ) { fields in
        fields.required("height", \.key.height, .quantity)
        fields.required("era", \.key.era, .quantity)
        fields.required(
            "runningSince", \.runningSince, .quantity, "The start of the process. All times are Unix milliseconds.")
        fields.optional("region", \.region, .string, "Of that process, if the network had regions.")
        fields.optional("proposal", \.proposal, .quantity, "When the node sent or received the first proposal.")
        fields.required("firstProposer", \.firstProposer, .address, "The author of that proposal, or zero.")
        fields.optional("prepares", \.prepares, .quantity, "When it had a quorum of prepares.")
        fields.optional("seal", \.seal, .quantity, "When it had the sealed block.")
        fields.optional("proof", \.proof, .quantity, "When it had the first fault proof.")
        fields.required("block", \.block, .hash, "The sealed block, or zero.")
        fields.optional("membership", \.membership, membershipFormat, "Only if the node was in that block's committee.")
    }

    private static let membershipFormat: JSONFormat<Membership> = .object(
        "SealMembership", blank: Membership(round: 0, proposer: .zero, quorum: 0, voters: 0)
    ) { fields in
        fields.required("round", \.round, .quantity)
        fields.required("proposer", \.proposer, .address)
        fields.required("quorum", \.quorum, .quantity)
        fields.required("voters", \.voters, .quantity, "How many validators it had heard by then.")
    }
}

extension HeightTiming: JSONDocument {
    package static let format: JSONFormat<Self> = .output("HeightTiming") { fields in
        fields.derived("height", .integer) { $0.height }
        fields.derived("round", .nullable(.integer), "In which the block was sealed.") { $0.round }
        fields.derived("proposer", .nullable(.string), "Of that round.") { $0.proposer }
        fields.derived(
            "quorumMs", .nullable(.integer), "From the first proposal until a validator has a quorum of prepares."
        ) {
            $0.quorum
        }
        fields.derived("finalityMs", .nullable(.integer), "Until a quorum of the committee has the sealed block.") {
            $0.finality
        }
        fields.derived("rangersMs", .nullable(.integer), "Until every running ranger has it.") { $0.rangers }
        fields.derived("detectionMs", .nullable(.integer), "Until every running ranger has a proof at this height.") {
            $0.detection
        }
    }
}
