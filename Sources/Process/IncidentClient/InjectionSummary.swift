package import Incidents
package import JSON
import Primitives

/// The present state of one injection, by node name.
package struct InjectionSummary: Sendable {
    package let outcome: InjectionOutcome
    package let verdict: InjectionVerdict
    package let culprits: [String]
    /// Why it has not occurred.
    package let reason: String?
    private let proofs: [ProofSummary]
    private let holders: [String]
    /// The turns in which it has occurred, as far as nodes keep them.
    private let occurrences: [InjectionOutcome]

    init(_ outcome: InjectionOutcome, _ views: [HeightView]) {
        occurrences = outcome.injection.repeats ? outcome.turns.filter(\.hasOccurred) : [outcome].filter(\.hasOccurred)
        let covers: (ProofSummary) -> Bool = { [occurrences] proof in
            outcome.covers(proof) || occurrences.contains { $0.covers(proof) }
        }
        proofs = views.flatMap(\.proofs).filter(covers)
        (self.outcome, verdict, culprits) = (
            outcome, outcome.verdict(given: proofs),
            (outcome.culprits + occurrences.flatMap(\.culprits)).distinct.map(views.name)
        )
        reason = outcome.miss.map { views.naming("\(views.name(of: $0.node)): \($0.reason)") }
        holders = views.filter { $0.proofs.contains(where: covers) }.map(\.name)
    }

    package var text: String {
        let rules: String = proofs.map(\.rule).distinct.enumeration
        let state: String =
            switch verdict {
            case .armed: "armed"
            case .cancelled, .missed: "did not occur (\(reason ?? verdict.rawValue))"
            case .occurred, .undetected, .observed: "occurred, without a proof"
            case .harmless: "harmless: the block is valid"
            case .proven: "proven (\(rules))"
            case .provenOtherwise: "proven (\(rules)), but not as expected"
            }
        if outcome.needsRecovery { return "\(state); not recovered" }
        if outcome.hasOccurred, outcome.isDiscarded { return "\(state); rolled back" }
        let later: [String] = occurrences.dropFirst().map { "\($0.injection.height)" }
        return state + (later.isEmpty ? "" : "; again at \(later.enumeration)")
            + (outcome.injection.repeats && outcome.isArmed ? "; repeats" : "")
    }

    package var json: JSONValue {
        let injection: InjectionRecord = outcome.injection
        return [
            "id": .integer(injection.id), "fault": .string(injection.fault), "level": .string(injection.level),
            "era": injection.era.map { .integer($0) } ?? .null, "height": .integer(injection.height),
            "round": .integer(injection.round),
            "verdict": .string(verdict.rawValue), "armed": .bool(outcome.isArmed),
            "discarded": .bool(outcome.isDiscarded),
            "culprits": .texts(culprits),
            "blocks": .texts((outcome.blocks + occurrences.flatMap(\.blocks)).distinct.map(\.hex)),
            "occurrences": .array(occurrences.map { .integer($0.injection.height) }),
            "proofs": .texts(proofs.map(\.id.hex).distinct), "knownTo": .texts(holders),
            "reason": reason.map { .string($0) } ?? .null, "text": .string(text),
        ]
    }
}
