import Primitives
import Ranger

/// The present state of one injection, by node name.
package struct InjectionSummary: Sendable {
    package let outcome: InjectionOutcome
    package let verdict: InjectionVerdict
    package let culprits: [String]
    /// Why it has not occurred.
    package let reason: String?
    package let proofs: [ProofSummary]
    package let holders: [String]
    /// The nodes to which its blob is unavailable now.
    package let nodesLackingBlobs: [String]
    /// The turns in which it has occurred, as far as nodes keep them.
    package let occurrences: [InjectionOutcome]

    package init(_ outcome: InjectionOutcome, _ views: [HeightView]) {
        occurrences = outcome.injection.repeats ? outcome.turns.filter(\.hasOccurred) : [outcome].filter(\.hasOccurred)
        let covers: (ProofSummary) -> Bool = { [occurrences] proof in
            outcome.covers(proof) || occurrences.contains { $0.covers(proof) }
        }
        proofs = views.flatMap(\.proofs).filter(covers)
        nodesLackingBlobs =
            outcome.injection.level == "A" && outcome.hasOccurred ? views.lackingBlobs(of: outcome.blocks) : []
        let isUnavailable: Bool = proofs.isEmpty && !nodesLackingBlobs.isEmpty
        let isReported: Bool =
            outcome.injection.isCensorship && outcome.hasOccurred && !outcome.isDiscarded
            && views.flatMap(\.scores).filter { outcome.culprits.contains($0.validator) }.flatMap(\.observed).contains {
                $0.kind == .censorship && $0.last >= outcome.injection.height
            }
        // The proofs of its earliest recorded turn may have been dropped.
        let turn: InjectionOutcome = occurrences.first { [proofs] in proofs.contains(where: $0.covers) } ?? outcome
        (self.outcome, verdict, culprits) = (
            outcome, turn.verdict(given: proofs, after: isUnavailable ? .unavailableBlob : isReported ? .sign : nil),
            (outcome.culprits + occurrences.flatMap(\.culprits)).distinct.map(views.name)
        )
        reason = outcome.miss.map { views.naming("\(views.name(of: $0.node)): \($0.reason)") }
        holders = views.filter { $0.proofs.contains(where: covers) }.map(\.name)
    }

    package var name: String { outcome.injection.name ?? outcome.injection.fault }

    package var text: String {
        let rules: String = proofs.map(\.rule).distinct.enumeration
        let state: String =
            switch verdict {
            case .armed: "armed"
            case .cancelled, .missed: "did not occur (\(reason ?? verdict.rawValue))"
            case .observed: "observed by rangers, without a proof"
            case .occurred, .undetected: "occurred, without a proof"
            case .unavailable: "blob unavailable to \(nodesLackingBlobs.enumeration)"
            case .harmless:
                outcome.injection.level == "C" ? "harmless: nothing invalid was sent" : "harmless: the block is valid"
            case .proven: "proven (\(rules))"
            case .provenOtherwise: "proven (\(rules)), but not as expected"
            }
        if verdict != .unavailable, !nodesLackingBlobs.isEmpty { return "\(state); blob unavailable" }
        if outcome.needsRecovery { return "\(state); not recovered" }
        if outcome.hasOccurred, outcome.isDiscarded { return "\(state); rolled back" }
        let later: [String] = occurrences.dropFirst().map { "\($0.injection.height)" }
        return state + (later.isEmpty || outcome.injection.isCensorship ? "" : "; again at \(later.enumeration)")
            + (outcome.injection.repeats && outcome.isArmed ? "; repeats" : "")
    }
}
