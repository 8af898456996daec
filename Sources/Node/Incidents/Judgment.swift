import FaultCatalog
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
    /// Colluders have tried to seal an invalid block or a fork, and the chain has continued. They may be convicted anyway.
    case failed
}

/// The verdict on one injection, from its order and the evidence. Every command, runner and dashboard gets it here.
///
/// The culprits' own records only tell what no other node can know: why a fault did not occur, or that it occurred unseen.
public struct Judgment: Sendable {
    /// A culprit that is this far behind a height has missed it, although it has not said so yet.
    private static let lagMax: Height = 4

    public let outcome: InjectionOutcome
    public let evidence: FaultEvidence
    public private(set) var verdict: InjectionVerdict = .armed
    /// The evidence about this injection. No sign comes from a culprit.
    public let proofs: [(proof: FaultReport, holder: Address)]
    public let signs: [FaultEvidence.Sighting]
    /// The nodes to which a blob of its sealed block is unavailable.
    public let nodesLackingBlobs: [Address]
    /// The turns in which it has occurred, as far as nodes keep them.
    public let occurrences: [InjectionOutcome]
    /// Why it has not occurred.
    public private(set) var miss: InjectionOutcome.Miss?

    public init(_ outcome: InjectionOutcome, _ evidence: FaultEvidence) {
        let turns: [InjectionOutcome] = outcome.injection.repeats ? outcome.turns : [outcome]
        let proofs: [(proof: FaultReport, holder: Address)] = evidence.proofs.filter { proof, _ in
            turns.contains { $0.covers(proof) } || outcome.coversForgottenTurn(proof)
        }
        let signs: [FaultEvidence.Sighting] = evidence.signs.filter { seen in
            turns.contains { $0.isShown(by: seen.sign) && !$0.culprits.contains(seen.witness) }
        }
        self.outcome = outcome
        self.evidence = evidence
        self.proofs = proofs
        self.signs = signs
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
        miss = isDetected || isHarmless && outcome.miss == nil ? nil : outcome.miss ?? lapse
        verdict =
            if isAttempt {
                hasChainContinued ? .failed : .occurred
            } else if !proofs.isEmpty {
                hasExpectedRule ? .proven : .provenOtherwise
            } else if isDetected {
                signs.allSatisfy { $0.sign.notice == .blobUnavailable } ? .unavailable : .observed
            } else if let miss {
                miss.cause == .cancelled ? .cancelled : .missed
            } else if isHarmless {
                .harmless
            } else if occurrences.isEmpty {
                .armed
            } else {
                [.finished, .stalled].contains(evidence.wait.ending) ? .undetected : .occurred
            }
    }

    private var isHarmless: Bool { outcome.isHarmless || outcome.wasAccepted }

    /// Whether a proof is of the rule that the fault file names, if it names one.
    var hasExpectedRule: Bool { proofs.contains { $0.proof.rule == outcome.injection.expectedRule ?? $0.proof.rule } }

    /// Whether colluders have tried to seal an invalid block or a fork, and nothing shows that they have succeeded.
    public var isAttempt: Bool {
        guard !occurrences.isEmpty, !isHarmless, !proofs.contains(where: \.proof.isSealed) else { return false }
        if outcome.isTooFew { return true }
        // Enough colluders can fail too. They know whether their invalid block was sealed, but not whether a second one was.
        let level: FaultLevel? = outcome.injection.level
        return !proofs.isEmpty && (level == .fork || level == .sealed && !outcome.hasOccurred)
    }

    /// Whether it is too late for an attempt to succeed.
    private var hasChainContinued: Bool {
        let height: Height = outcome.injection.height
        if outcome.isDiscarded { return true }
        if outcome.isTooFew { return evidence.heads.values.contains { $0 >= height } }
        // The proof of a fork can come after its blocks. But the colluders follow one branch, so only that one can grow.
        let honest: [Address] = outcome.informedNodes.filter { !outcome.culprits.contains($0) }
        let heads: [Height] = (honest.isEmpty ? outcome.culprits : honest).compactMap { evidence.heads[$0] }
        return !heads.isEmpty && heads.allSatisfy { $0 > height }
    }

    /// The chain has passed its height without a trace of it, and its first culprit cannot say why.
    private var lapse: InjectionOutcome.Miss? {
        guard !outcome.hasOccurred, !outcome.injection.repeats, let culprit = outcome.culprits.first else { return nil }
        let (height, top): (Height, Height) = (outcome.injection.height, evidence.heads.values.max() ?? 0)
        let hasPassed: Bool =
            evidence.heads[culprit].map { $0 < height && top >= height + Self.lagMax } ?? (top >= height)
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

    /// The nodes that have a proof or a sign of it.
    public var detectors: [Address] {
        let all: [Address] = proofs.map(\.holder) + signs.map(\.witness)
        return evidence.nodes.map(\.address).filter(all.contains)
    }

    /// The record of its first occurrence, or else of its latest attempt.
    public var injection: InjectionRecord { (occurrences.first ?? outcome).injection }

    /// One for each injection: the unresolved ones first, and otherwise the latest first.
    public static func all(in records: [InjectionRecord], _ evidence: FaultEvidence) -> [Judgment] {
        InjectionOutcome.all(in: records).map { Judgment($0, evidence) }.sorted { $0.rank > $1.rank }
    }

    private var rank: (Int, UInt64, Height) { (needsRecovery ? 2 : isArmed ? 1 : 0, injection.era, injection.height) }
}
