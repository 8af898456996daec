import FaultCatalog
import Primitives

// Whether an injection has had the result that its fault file and `inject --wait` ask for.
extension Judgment {
    /// Whether the injection is to accuse nobody.
    package var forbidsProof: Bool {
        outcome.injection.expectedRule.map { $0 == "none" } ?? (evidence.wait.mayBeHarmless && outcome.isHarmless)
    }

    /// Whether it has the proofs that it should have, or none if it should have none. Nil if that could not be checked.
    ///
    /// - Parameter isWitnessed: Whether honest nodes have validated its height. Without that, silence shows nothing.
    package func hasExpectedProofs(isWitnessed: Bool) -> Bool? {
        guard forbidsProof else { return hasExpectedRule }
        return !proofs.isEmpty ? false : isWitnessed ? true : nil
    }

    /// Whether the required nodes have detected it in time.
    package var isRequirementMet: Bool { meetsRequirement(evidence.wait.detections.map(\.node)) }

    /// Whether the required nodes have validated its height.
    package var isWitnessed: Bool { meetsRequirement(evidence.wait.witnesses) }

    /// Whether nobody is accused, as it should be, but too few nodes have validated its height for that to count.
    package var lacksWitness: Bool { hasOccurred && hasExpectedProofs(isWitnessed: isWitnessed) == nil }

    /// Whether the required nodes have detected it, and no honest node was accused.
    package var isNoticed: Bool {
        isRequirementMet && evidence.wait.wrongAccusations.isEmpty && evidence.wait.unreadProofs.isEmpty
    }

    /// The result of `inject --wait`. Nil if it could not be checked.
    package var isAsExpected: Bool? {
        guard outcome.unmatchedRules.isEmpty, evidence.wait.wrongAccusations.isEmpty else { return false }
        guard evidence.wait.unreadProofs.isEmpty, evidence.wait.ending != .interrupted, hasOccurred else { return nil }
        return forbidsProof ? hasExpectedProofs(isWitnessed: isWitnessed) : isRequirementMet
    }

    /// The honest nodes that should have detected it, and have not.
    package var missing: [String] {
        honest(evidence.wait.observers).filter { name in !evidence.wait.detections.contains { $0.node == name } }
    }

    /// The proofs of it that the client has verified, even if they were late or unexpected.
    package var verifiedProofs: [FaultReport] { verified(proofs) }

    /// A proposer can also be convicted for an attempt that its quorum has failed to seal.
    package var proofsOfMissedAttempts: [FaultReport] {
        let attempts: [InjectionOutcome] = outcome.missedAttempts
        return verified(evidence.proofs).filter { proof in attempts.contains { $0.covers(proof) } }
    }

    /// The validators that a verified proof of any of its attempts names.
    package var convicted: [String] { guilty(in: verifiedProofs + proofsOfMissedAttempts) }

    private func verified(_ held: [(proof: FaultReport, holder: Address)]) -> [FaultReport] {
        held.map(\.proof).filter { evidence.wait.verifiedProofs.contains($0.id) }
    }

    private func honest(_ names: [String]) -> [String] {
        let culprits: [String] = outcome.culprits.map(name)
        return names.filter { !culprits.contains($0) }
    }

    private func meetsRequirement(_ nodes: [String]) -> Bool {
        evidence.wait.requirement.isMet(by: nodes, rangers: honest(evidence.wait.rangers))
    }
}
