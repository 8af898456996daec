package import JSON
import Primitives
package import Ranger

extension ValidatorScore: JSONDocument {
    package static let format: JSONFormat<Self> = .object("ValidatorScore", blank: .blank) { fields in
        fields.required("validator", \.validator, .address)
        fields.required("heights", \.heights, .quantity)
        fields.required("sealsMissed", \.sealsMissed, .quantity)
        fields.nullable("lastSealMissed", \.lastSealMissed, .quantity)
        fields.required("unheard", \.unheard, .quantity)
        fields.required("heightsHeard", \.heightsHeard, .quantity)
        fields.nullable("lastUnheard", \.lastUnheard, .quantity)
        fields.required("proposalsMissed", \.proposalsMissed, .quantity)
        fields.nullable("lastProposalMissed", \.lastProposalMissed, .quantity)
        fields.required("equivocations", \.equivocations, .quantity)
    }
}
