import FaultCatalog
import Primitives

/// The present state of one injection, by node name.
package struct InjectionSummary: Sendable {
    package let judgment: Judgment
    package let culprits: [String]
    /// The proposers that stay silent so that its round is reached.
    package let silenced: [String]
    /// Why it has not occurred.
    package let reason: String?
    package let holders: [String]
    package let detectors: [String]
    /// The nodes to which its blob is unavailable now.
    package let nodesLackingBlobs: [String]

    package init(_ judgment: Judgment, _ views: [HeightView]) {
        let idle: [Address] = judgment.outcome.idleCulprits { node in
            views.contains { $0.address == node && $0.hasHalted }
        }
        (self.judgment, culprits) = (judgment, judgment.culprits.filter { !idle.contains($0) }.map(views.name))
        silenced = (judgment.occurrences + [judgment.outcome]).flatMap(\.silenced).distinct.map(views.name)
        reason = judgment.miss.map { views.naming("\(views.name(of: $0.node)): \($0.reason)") }
        holders = judgment.proofs.map(\.holder).distinct.map(views.name)
        detectors = views.filter { [all = judgment.detectors] in all.contains($0.address) }.map(\.name)
        nodesLackingBlobs = judgment.nodesLackingBlobs.map(views.name)
    }

    /// The unresolved injections first, and otherwise the latest first.
    package static func all(in records: [InjectionRecord], _ views: [HeightView]) -> [InjectionSummary] {
        let evidence: FaultEvidence = views.evidence
        return InjectionOutcome.all(in: records).map { InjectionSummary(Judgment($0, evidence), views) }
            .sorted { $0.rank > $1.rank }
    }

    private var rank: (Int, UInt64, Height) {
        (judgment.needsRecovery ? 2 : judgment.isArmed ? 1 : 0, injection.era ?? 0, injection.height)
    }

    /// The record of its first occurrence, or else of its latest attempt.
    package var injection: InjectionRecord { (judgment.occurrences.first ?? judgment.outcome).injection }
    package var name: String { injection.name ?? injection.fault }

    package var text: String {
        let verdict: InjectionVerdict = judgment.verdict
        let rules: String = judgment.proofs.map(\.proof.rule).distinct.enumeration
        let state: String =
            switch verdict {
            case .armed: "armed"
            case .cancelled, .missed: "did not occur (\(reason ?? verdict.rawValue))"
            case .observed: "observed by \(detectors.enumeration), without a proof"
            case .occurred where judgment.outcome.isTooFew: "attempted by too few colluders"
            case .occurred, .undetected: "occurred, without a proof"
            case .unavailable: "blob unavailable to \(nodesLackingBlobs.enumeration)"
            case .harmless:
                injection.level == .conduct ? "harmless: nothing invalid was sent" : "harmless: the block is valid"
            case .failed:
                "failed: \(judgment.outcome.needed ?? 0) colluders are needed"
                    + (rules.isEmpty ? "" : "; the attempt is proven (\(rules))")
            case .proven: "proven (\(rules))"
            case .provenOtherwise: "proven (\(rules)), but not as expected"
            }
        if verdict != .unavailable, !nodesLackingBlobs.isEmpty { return "\(state); blob unavailable" }
        if judgment.needsRecovery { return "\(state); not recovered" }
        if judgment.hasOccurred, judgment.isDiscarded { return "\(state); rolled back" }
        let later: [String] = judgment.occurrences.dropFirst().map { "\($0.injection.height)" }
        return state + (later.isEmpty || injection.isCensorship ? "" : "; again at \(later.enumeration)")
            + (injection.repeats && judgment.isArmed ? "; repeats" : "")
    }
}
