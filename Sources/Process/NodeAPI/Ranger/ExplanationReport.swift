package import FaultProofs
import Forgery
package import JSON
import Primitives

/// A `FaultExplanation` as a node reports it. The document has calls and changes only as text, so the explanation
/// cannot be rebuilt from it. Commands print its lines, or pass the whole document on.
package struct ExplanationReport: JSONDocument {
    package let lines: [String]
    /// Whether the node could tell where execution diverged from the block.
    package let hasDivergence: Bool
    /// Whether it says what a sealed invalid block has forged, or why that is not known.
    package let hasForgery: Bool
    private let document: JSONValue

    package init(_ explanation: FaultExplanation) {
        (lines, hasDivergence) = (explanation.lines, explanation.divergence != nil)
        (hasForgery, document) = (explanation.forgery != nil, Self.explanation.write(explanation))
    }

    private init(document: JSONValue) throws(JSONMismatch) {
        let reader: JSONReader = try .init(document)
        lines = try reader.required(Self.linesKey, .array(.string))
        (hasDivergence, self.document) = (reader.has(Self.divergenceKey), document)
        hasForgery = reader.has(Self.forgeryKey)
    }

    package static let format: JSONFormat<Self> = .init(
        explanation.expected, schema: explanation.schema, read: Self.init(document:), write: { $0.document })

    private static let linesKey: String = "text"
    private static let forgeryKey: String = "forgery"
    private static let divergenceKey: String = "divergence"

    private static let explanation: JSONFormat<FaultExplanation> = .output("FaultExplanation") { fields in
        fields.derived("headline", .string) { $0.headline }
        fields.derived("story", .array(.string)) { $0.story }
        fields.derived("kind", .choice) { $0.kind }
        fields.derived("rule", .string) { $0.rule }
        fields.derived("meaning", .string) { $0.meaning }
        fields.derived("height", .quantity) { $0.height }
        fields.derived("round", .nullable(.quantity)) { $0.round }
        fields.derived("block", .hash) { $0.block }
        fields.derived("transaction", .nullable(transaction)) { $0.transaction }
        fields.derived(divergenceKey, .nullable(divergence)) { $0.divergence }
        fields.derived(
            forgeryKey, .nullable(ForgedState.format), "The result of ranger_getForgery, if it is known by now."
        ) {
            $0.forgery
        }
        fields.derived("changes", .array(.string)) { $0.changes.map(\.description) }
        fields.derived("expected", .string) { $0.expected }
        fields.derived("found", .string) { $0.found }
        fields.derived("sealed", .bool) { $0.isSealed }
        fields.derived("signers", .array(.address)) { $0.signers }
        fields.derived("statements", .array(.string)) { $0.statements }
        fields.derived("advice", .array(.string)) { $0.advice }
        fields.derived(linesKey, .array(.string)) { $0.lines }
    }

    private static let transaction: JSONFormat<ExplainedTransaction> = .output("ExplainedTransaction") { fields in
        fields.derived("index", .quantity) { $0.position }
        fields.derived("hash", .hash) { $0.hash }
        fields.derived("from", .nullable(.address)) { $0.sender }
        fields.derived("to", .nullable(.address)) { $0.recipient }
        fields.derived("nonce", .quantity) { $0.nonce }
        fields.derived("value", .quantity) { $0.value }
    }

    private static let divergence: JSONFormat<Divergence> = .output("Divergence") { fields in
        fields.derived("account", .address) { $0.account }
        fields.derived("slot", .nullable(.quantity)) { $0.slot }
        fields.derived("field", .string) { $0.field }
        fields.derived("expected", .string) { $0.expected }
        fields.derived("found", .string) { $0.found }
        fields.derived("calls", .array(.string)) { $0.calls.map(\.description) }
    }
}
