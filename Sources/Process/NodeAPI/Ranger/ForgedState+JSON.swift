package import Forgery
package import JSON
import Primitives

extension ForgedState: JSONDocument {
    package static let format: JSONFormat<Self> = .object("Forgery", blank: Self(.unchecked)) { fields in
        fields.required(
            "outcome", \.outcome, .choice, "Only confirmed differences are listed, and the signed root covers them.")
        fields.nullable("reason", \.reason, .string, "Why it is unchecked.")
        fields.required("differences", \.differences, .array(StateDifference.format), "The first 1,000.")
        fields.required("count", \.count, .quantity)
        fields.required(
            "skippedTransactions", \.skipped, .array(.quantity),
            "The positions of the invalid transactions. The correct state is the one without them.")
        fields.derived("summary", .string) { $0.summary }
        fields.derived("conclusion", .string) { $0.conclusion }
    }
}

extension StateDifference {
    static let format: JSONFormat<Self> = .object("StateDifference", blank: .blank) { fields in
        fields.required("account", \.account, .address)
        fields.required("field", \.field, .choice)
        fields.nullable("slot", \.slot, .quantity)
        fields.required("correct", \.correct, .quantity, "For code, its hash. For existence and originStorage, 1 or 0.")
        fields.required("signed", \.reported, .quantity)
        fields.optional("signedCode", \.code, .data, "If it has at most 1,024 bytes.")
        fields.derived("correctText", .string) { $0.texts.correct }
        fields.derived("signedText", .string) { $0.texts.reported }
        fields.derived("text", .string) { $0.sentence }
    }
}
