public import FaultCatalog
public import Primitives

/// The answer to "what came of this injection?". The raw values are part of the JSON output.
public enum InjectionVerdict: String, Sendable, CaseIterable {
    case armed, cancelled, missed
    /// It has occurred, and nobody has detected it so far.
    case occurred
    /// The edited block is valid.
    case harmless
    /// It has occurred, and nobody has detected it in time.
    case undetected
    /// Nodes have detected it without a proof.
    case observed
    /// Nodes report that a blob of its sealed block is unavailable.
    case unavailable
    case proven
    /// It is proven, but not by the rule that its file expects.
    case provenOtherwise
    /// Too few colluders have tried it, and the chain has continued. They may be convicted all the same.
    case failed
}

/// All that nodes report, whichever injection it is about.
public struct FaultEvidence: Sendable {
    public struct Sighting: Sendable, Hashable {
        public let sign: FaultSign
        public let witness: Address

        public init(_ sign: FaultSign, by witness: Address) { (self.sign, self.witness) = (sign, witness) }
    }

    public var proofs: [(proof: FaultReport, holder: Address)] = []
    /// Their notices, and the signs of `MergedConduct`.
    public var signs: [Sighting] = []
    /// Of the nodes that have responded.
    public var heads: [Address: Height] = [:]

    public init() {}
}

/// The verdict on one injection, from its order and the evidence. Every command, runner and dashboard gets it here.
///
/// The culprits' own records only tell what no other node can know: why a fault did not occur, or that it occurred unseen.
public struct Judgment: Sendable {
    /// A culprit that is this far behind a height has missed it, although it has not said so yet.
    private static let lagMax: Height = 4

    public let outcome: InjectionOutcome
    public let verdict: InjectionVerdict
    /// The evidence about this injection. No sign comes from a culprit.
    public let proofs: [(proof: FaultReport, holder: Address)]
    public let signs: [FaultEvidence.Sighting]
    /// The nodes to which a blob of its sealed block is unavailable.
    public let nodesLackingBlobs: [Address]
    /// The turns in which it has occurred, as far as nodes keep them.
    public let occurrences: [InjectionOutcome]
    /// Why it has not occurred.
    public let miss: InjectionOutcome.Miss?

    /// - Parameter hasTimedOut: Whether the caller has waited for a detection, and that time is over.
    public init(_ outcome: InjectionOutcome, _ evidence: FaultEvidence, hasTimedOut: Bool = false) {
        let turns: [InjectionOutcome] = outcome.injection.repeats ? outcome.turns : [outcome]
        let proofs: [(proof: FaultReport, holder: Address)] = evidence.proofs.filter { proof, _ in
            turns.contains { $0.covers(proof) } || outcome.coversForgottenTurn(proof)
        }
        let signs: [FaultEvidence.Sighting] = evidence.signs.filter { seen in
            turns.contains { $0.isShown(by: seen.sign) && !$0.culprits.contains(seen.witness) }
        }
        (self.outcome, self.proofs, self.signs) = (outcome, proofs, signs)
        nodesLackingBlobs =
            evidence.signs.filter {
                $0.sign.notice == .blobUnavailable && outcome.injection.level == .availability
                    && outcome.concerns($0.sign)
            }.map(\.witness).distinct
        occurrences = turns.filter { turn in
            turn.hasOccurred || proofs.contains { turn.covers($0.proof) }
                || !turn.injection.isCensorship && signs.contains { turn.isShown(by: $0.sign) }
        }
        let isDetected: Bool = !proofs.isEmpty || !signs.isEmpty || !nodesLackingBlobs.isEmpty
        let isHarmless: Bool = outcome.isHarmless || outcome.wasAccepted
        miss = isDetected || isHarmless && outcome.miss == nil ? nil : outcome.miss ?? Self.lapse(of: outcome, evidence)
        // The number of colluders only says what to expect. A sealed proof would show that they have succeeded.
        let isAttempt: Bool =
            outcome.isTooFew && !occurrences.isEmpty && !isHarmless && !proofs.contains(where: \.proof.isSealed)
        let hasPassed: Bool =
            isAttempt && (outcome.isDiscarded || evidence.heads.values.max() ?? 0 >= outcome.injection.height)
        verdict =
            if hasPassed {
                .failed
            } else if isAttempt {
                .occurred
            } else if !proofs.isEmpty {
                proofs.contains { $0.proof.rule == outcome.injection.expectedRule ?? $0.proof.rule }
                    ? .proven : .provenOtherwise
            } else if isDetected {
                signs.allSatisfy { $0.sign.notice == .blobUnavailable } ? .unavailable : .observed
            } else if let miss {
                miss.cause == .cancelled ? .cancelled : .missed
            } else if isHarmless {
                .harmless
            } else {
                occurrences.isEmpty ? .armed : hasTimedOut ? .undetected : .occurred
            }
    }

    /// The chain has passed its height without a trace of it, and its first culprit cannot say why.
    private static func lapse(of outcome: InjectionOutcome, _ evidence: FaultEvidence) -> InjectionOutcome.Miss? {
        guard !outcome.hasOccurred, !outcome.injection.repeats, let culprit = outcome.culprits.first else { return nil }
        let (height, top): (Height, Height) = (outcome.injection.height, evidence.heads.values.max() ?? 0)
        let hasPassed: Bool =
            evidence.heads[culprit].map { $0 < height && top >= height + lagMax } ?? (top >= height)
        guard hasPassed || outcome.isDiscarded else { return nil }
        return (culprit, "it has not reported its part in height \(height), and no node has seen the fault", .timing)
    }

    public var hasOccurred: Bool { ![.armed, .cancelled, .missed].contains(verdict) }

    /// Whether it can still occur, for the first time or again.
    public var isArmed: Bool { outcome.injection.repeats ? outcome.isWaiting : verdict == .armed }

    /// Whether a rollback has discarded the era of its culprits or of its proof.
    public var isDiscarded: Bool { outcome.isDiscarded || proofs.contains(where: \.proof.isDiscarded) }

    /// Whether a proof of it halts the chain. What was ordered says nothing about that, because colluders can fail.
    public var needsRecovery: Bool { !isDiscarded && proofs.contains(where: \.proof.isSealed) }

    /// The initiator first.
    public var culprits: [Address] {
        let ordered: [Address] = (outcome.culprits + occurrences.flatMap(\.culprits)).distinct
        return ordered.isEmpty ? (proofs.flatMap(\.proof.guilty) + signs.compactMap(\.sign.about)).distinct : ordered
    }

    /// The proofs that count as its detection. Those against the proposer alone, or of one vote, are not yet the whole fault.
    public var decisiveProofs: [(proof: FaultReport, holder: Address)] {
        let rule: String? = outcome.injection.expectedRule
        return proofs.filter { proof, _ in
            outcome.isExpected(proof)
                || outcome.injection.kind == .custom && (rule ?? "none") == "none" && outcome.reachesLevel(proof)
        }
    }

    public var detectors: [Address] { (proofs.map(\.holder) + signs.map(\.witness)).distinct }
}
