package import JSON
import Primitives
package import Ranger

extension ValidatorScore: JSONDocument {
    package static let format: JSONFormat<Self> = .object("ValidatorScore", blank: .blank) { fields in
        fields.required("validator", \.validator, .address)
        fields.required("heights", \.heights, .quantity)
        fields.required("sealsMissed", \.sealsMissed, .quantity, "Certificates without its seal.")
        fields.nullable("lastSealMissed", \.lastSealMissed, .quantity)
        fields.required(
            "unheard", \.unheard, .quantity,
            "Heights at which no vote or announcement of it arrived, out of heightsHeard.")
        fields.required("heightsHeard", \.heightsHeard, .quantity)
        fields.nullable("lastUnheard", \.lastUnheard, .quantity)
        fields.optional("lastHeard", \.lastHeard, .quantity)
        fields.required("proposalsMissed", \.proposalsMissed, .quantity, "Failed rounds in which it was the proposer.")
        fields.nullable("lastProposalMissed", \.lastProposalMissed, .quantity)
        fields.required("equivocations", \.equivocations, .quantity)
        fields.defaulted(
            "observed", \.observed, .array(ConductObservation.format), "Lasting misbehavior that cannot be proven.")
        fields.defaulted(
            "refusals", \.refusals, .array(ConductObservation.format),
            "Transactions that its blocks have left out because its pool has not admitted them.")
        fields.defaulted(
            "unheardHeights", \.unheardHeights, .array(.quantity), "The latest 16 that do not continue a silence.")
        fields.defaulted(
            "missedProposalHeights", \.missedProposalHeights, .array(.quantity),
            "The latest 16 that do not continue a silence.")
    }
}

extension ConductObservation: JSONDocument {
    package static let format: JSONFormat<Self> = .object("ConductObservation", blank: .init(.silence)) { fields in
        fields.required("kind", \.kind, .choice)
        fields.required("blocks", \.blocks, .quantity, "In how many blocks it was seen.")
        fields.required("since", \.since, .quantity, "The height of the first.")
        fields.required("last", \.last, .quantity, "The height of the latest.")
        fields.optional("account", \.account, .address, "The censored sender.")
        fields.optional("transaction", \.transaction, .hash, "Its latest omitted transaction.")
        fields.optional("waitedMilliseconds", \.waitedMilliseconds, .quantity, "The longest wait of one of them.")
        fields.sparse("latest", \.latestHeights, .array(.quantity), "The heights of the latest three omissions.")
        fields.sparse("pending", \.isPending, .bool, "Whether blocks are still leaving that transaction out.")
        fields.optional(
            "reason", \.reason, .string,
            "Why the pool has refused it, as the validator says, or the first unrequested override.")
        fields.derived("text", .string) { $0.text }
    }
}
