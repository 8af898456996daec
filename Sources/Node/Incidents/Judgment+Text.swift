import FaultCatalog
package import Primitives

// A judgment in words, with the nodes' names.
extension Judgment {
    package func name(of node: Address) -> String { evidence.nodes.first { $0.address == node }?.name ?? node.short }

    /// The sorted names of the validators that the proofs convict.
    package func guilty(in proofs: [FaultReport]) -> [String] { proofs.flatMap(\.guilty).distinct.map(name).sorted() }

    /// The name in the fault file, or else the fault.
    package var faultName: String { injection.name ?? injection.fault }

    /// The culprits, without those that have had no part in it and never will.
    package var activeCulprits: [Address] {
        let idle: [Address] = outcome.idleCulprits(isHalted: evidence.haltedNodes.contains)
        return culprits.filter { !idle.contains($0) }
    }

    /// The proposers that stay silent so that its round is reached.
    package var silenced: [Address] { (occurrences + [outcome]).flatMap(\.silenced).distinct }

    /// The message rules that have matched nothing, each with its node.
    package var unmatchedRules: [String] {
        outcome.unmatchedRules.map { "\($0.path) at \(name(of: $0.node))" }.distinct.sorted()
    }

    /// Why it has not occurred.
    package var reason: String? { miss.map(text) }

    package func text(of miss: InjectionOutcome.Miss) -> String {
        evidence.nodes.reduce(into: AddressNames()) { $0.add(node: $1.address, as: $1.name) }
            .naming("\(name(of: miss.node)): \(miss.reason)")
    }

    /// Why the fault did not occur while `inject --wait` waited for it. Nil if it did, or the wait was interrupted first.
    package var absence: String? {
        guard evidence.wait.detections.isEmpty else { return nil }
        let head: Height? = evidence.heads.values.max()
        if evidence.wait.ending == .stalled { return "no new block was sealed" + (head.map { " after \($0)" } ?? "") }
        guard !hasOccurred, evidence.wait.ending != .interrupted else { return reason }
        if let account = injection.account, isArmed {
            return head == nil
                ? "no block was mined" : "no transaction from \(account.hex) was waiting in a censor's turn"
        }
        let silent: String = outcome.culprits.isEmpty ? "the nodes" : outcome.culprits.map(name).enumeration
        return reason ?? "\(silent) did not report it in time"
    }

    /// What an attempt by enough colluders has not achieved.
    package var shortfall: String {
        injection.level == .fork ? "no second block was sealed" : "its block was not sealed"
    }

    /// One line for `inject --status` and the dashboard.
    package var text: String {
        if verdict != .unavailable, !nodesLackingBlobs.isEmpty { return "\(state); blob unavailable" }
        if needsRecovery { return "\(state); not recovered" }
        if hasOccurred, isDiscarded { return "\(state); rolled back" }
        let later: [String] = occurrences.dropFirst().map { "\($0.injection.height)" }
        return state + (later.isEmpty || injection.isCensorship ? "" : "; again at \(later.enumeration)")
            + (injection.repeats && isArmed ? "; repeats" : "")
    }

    private var state: String {
        let rules: String = proofs.map(\.proof.rule).distinct.enumeration
        return switch verdict {
        case .armed: "armed"
        case .cancelled, .missed: "did not occur (\(reason ?? verdict.rawValue))"
        case .observed: "observed by \(detectors.map(name).enumeration), without a proof"
        case .occurred where outcome.isTooFew: "attempted by too few colluders"
        case .occurred where isAttempt: "attempted; only the attempt is proven so far (\(rules))"
        case .occurred, .undetected: "occurred, without a proof"
        case .unavailable: "blob unavailable to \(nodesLackingBlobs.map(name).enumeration)"
        case .harmless:
            injection.level == .conduct ? "harmless: nothing invalid was sent" : "harmless: the block is valid"
        case .failed:
            "failed: \(outcome.isTooFew ? "\(outcome.needed ?? 0) colluders are needed" : shortfall)"
                + (rules.isEmpty ? "" : "; the attempt is proven (\(rules))")
        case .proven: "proven (\(rules))"
        case .provenOtherwise: "proven (\(rules)), but not as expected"
        }
    }
}
