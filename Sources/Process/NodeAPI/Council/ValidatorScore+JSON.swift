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
            "unheard", \.unheard, .quantity, "Heights at which no commit of it arrived, out of heightsHeard.")
        fields.required("heightsHeard", \.heightsHeard, .quantity)
        fields.nullable("lastUnheard", \.lastUnheard, .quantity)
        fields.required("proposalsMissed", \.proposalsMissed, .quantity, "Failed rounds in which it was the proposer.")
        fields.nullable("lastProposalMissed", \.lastProposalMissed, .quantity)
        fields.required("equivocations", \.equivocations, .quantity)
    }
}
