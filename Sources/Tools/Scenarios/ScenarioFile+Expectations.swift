internal import Configuration
internal import FaultCatalog
internal import FaultProofs
internal import JSON
internal import Lab

// The expectations of scenario files.
extension ScenarioOutline {
    func expectation(_ json: JSONValue) throws(JSONMismatch) -> Expectation {
        try JSONReader(json, options: .readsNull).term(
            namedBy: NameKey.condition, among: builtInConditions + vocabulary.conditions.map(condition))
    }

    /// An event has a deadline, and a state that must hold has a length.
    private enum SpanKey: String {
        case deadline = "within"
        case length = "for"
    }

    private var builtInConditions: [TermDeclaration<Expectation>] {
        var terms: [TermDeclaration<Expectation>] = []
        func see(_ name: String, alias: String? = nil, _ span: SpanKey, _ keys: ScenarioKeys<Expectation.What>) {
            terms.append(
                TermDeclaration(name: name, alias: alias) {
                    .init(keys, .required(span.rawValue, .duration)) { Expectation($0, within: $1) }
                })
        }
        func by(_ fallback: Expectation.Scope) -> ScenarioKeys<Expectation.Scope> { .defaulted("by", .scope, fallback) }
        let count: JSONFormat<UInt64> = .integer(in: 1...1_000)
        let growth: JSONFormat<UInt64> = .integer(in: 0...(1 << 40))
        let code: JSONFormat<Int64> = JSONFormat<JSONValue>.any.converting("an integer error code") { $0.int64 }
        let codes: JSONFormat<[Int64]> = .array(code, max: 16).checking("at least one code") { !$0.isEmpty }

        see("flagged", .deadline, flagged)
        see("nothing-flagged", .length, .constant(.nothingFlagged))
        see("progress", .deadline, .init(.required("blocks", count), by(.everyNode)) { .progress(blocks: $0, by: $1) })
        see("standstill", alias: "stall", .length, .init(by(.everyNode)) { .standstill(by: $0) })
        see("fork", .deadline, .constant(.fork))
        see(
            "report-rejected", .deadline,
            .init(by(.everyHonestNode)) { .notice(.reportRejected, by: $0, about: .anybody) })
        see("detected", .deadline, .constant(.detected))
        see("failed", .deadline, .constant(.failed))
        let score: ScenarioKeys<ScoreKind> = .required("score", .keyword)
        see(
            "score", .deadline,
            .init(score, .defaulted("of", .subject, .culprits), .defaulted("atLeast", count, UInt64(1))) {
                .score($0, of: $1, atLeast: $2)
            })
        see("round-change", .deadline, .constant(.roundChange))
        see("dropped", .deadline, .constant(.dropped))
        see(
            "alive", .length,
            .init(.required("node", .string), .required("growthMax", growth)) { .alive($0, growthMax: $1) })
        see("refused", .deadline, .init(.required("codes", codes)) { .refused(codes: $0) })
        let notice: ScenarioKeys<NoticeKind> = .required("notice", .keyword)
        see(
            "notice", .deadline,
            .init(notice, by(.everyRanger), .defaulted("about", .subject, .anybody)) { .notice($0, by: $1, about: $2) })
        return terms
    }

    private var flagged: ScenarioKeys<Expectation.What> {
        let size: JSONFormat<Int> = .integer(in: 1...(1 << 30))
        let fork: JSONFormat<String> = .string.checking("\"fork\" (or omit the key)") { $0 == "fork" }
        return .init(
            .required("kinds", .keywords(among: FaultProof.Kind.allCases.map(\.name))),
            .defaulted("rules", .keywords(among: ProvenFault.rules), []), .required("guilty", .guilty),
            .optional("bytesMax", size), .optional("since", fork)
        ) { .flagged(Expectation.Flagging(kinds: $0, rules: $1, guilty: $2, bytesMax: $3, isSinceFork: $4 != nil)) }
    }

    /// The condition of a feature can have either kind of span.
    private func condition(_ type: any ScenarioTerm.Type) -> TermDeclaration<Expectation> {
        TermDeclaration(name: type.name) {
            let deadline: ScenarioKeys<Duration?> = .optional(SpanKey.deadline.rawValue, .duration)
            let length: ScenarioKeys<Duration?> = .optional(SpanKey.length.rawValue, .duration)
            return .init(type.featureKeys(in: self), deadline, length.excluding(deadline)) {
                term, within, held throws(TermRejection) in
                guard let span = within ?? held else {
                    throw deadline.rejection(expected: JSONFormat.duration.expected)
                }
                return Expectation(.feature(term, isHolding: held != nil), within: span)
            }
        }
    }
}
