package import Incidents
public import Primitives

/// What came of a scenario.
public struct Assessment: Sendable, Hashable {
    public let scenario: Scenario
    /// Why it is red; green if empty.
    public package(set) var reasons: [String]
    /// Those of the reasons that are about honest nodes accused, or about proofs that show nothing.
    public let wrongAccusations: [String]
    /// Those of the reasons that are about proofs which no node has returned.
    public let unreadProofs: [String]
    /// One for each expectation, in the scenario's order.
    public let findings: [Finding]
    /// The proofs by which expectations were met, by all of whom it was expected or by some; smallest first.
    public let proofs: [ProofCheck]
    /// By name, the validators that any verified proof of the run convicts, whether or not it was expected.
    public let convicted: [String]
    /// The indices of the steps that were refused, as the scenario expects.
    public let refusedSteps: [Int]
    /// Whether it is red for what the network did, rather than for a step or a check that could not be performed.
    public let isRefuted: Bool

    /// Set by the runner of a red scenario: what happened at the height in question.
    public var explanation: [String] = []
    /// Empty until the runner has called `measure`.
    public internal(set) var measurement: RunMeasurement = .init()

    /// By name, the validators at the end of the run. Nil if no node has reported them.
    public private(set) var council: [String]?

    public var isGreen: Bool { reasons.isEmpty }

    package mutating func readCouncil(from diagnosis: Diagnosis) {
        guard let members = diagnosis.leader?.status?.council else { return }
        council = members.map { member in diagnosis.survey.nodes.first { $0.address == member }?.name ?? "\(member)" }
            .sorted()
    }

    /// The height of the first injection that did not occur or whose step failed. Nil if the cause lies elsewhere.
    public func heightInQuestion(_ seen: Observations) -> Height? {
        seen.acts.first { act in
            act.effect != nil && seen.era(atStep: act.step) == seen.rollbacks.count
                && (!act.isConfirmed || findings.contains { $0.step == act.step && $0.outcome != .met })
        }?.height
    }

    /// By whom what was to be detected was detected, and how long after its effect: by proofs, if there are any, else
    /// by whatever else was noticed.
    public var detections: [Finding.Detection] { detecting.flatMap(\.detections) }

    var detecting: [Finding] {
        let met = findings.filter { $0.isDetection && !$0.detections.isEmpty }
        let proven = met.filter { if case .flagged = $0.expectation.what { true } else { false } }
        return proven.isEmpty ? met : proven
    }

    /// Whether it was detected by proofs.
    public var isProven: Bool { !proofs.isEmpty }

    /// From the fault's effect to the first who noticed; nil if nobody did.
    public var first: Duration? { detections.map(\.after).min() }

    /// From the fault's effect until everybody who was to notice had, everything that was to be noticed.
    public var all: Duration? { detections.map(\.after).max() }

    /// Who noticed, rangers before the council, each once.
    public var detectors: [String] {
        var names: [String] = []
        for detection in detections where !names.contains(detection.by) { names.append(detection.by) }
        return names.filter { $0.hasPrefix("rn") }.sorted() + names.filter { !$0.hasPrefix("rn") }.sorted()
    }
}

/// What came of one expectation.
public struct Finding: Sendable, Hashable {
    public let step: Int
    public let expectation: Expectation
    public let outcome: Outcome
    /// Who saw it and when, counted from the disruption's effect; some may have where the outcome is not `.met`.
    public let detections: [Detection]
    /// Faults that met it.
    public let proofIDs: [Hash32]
    /// False if it is not met only because no node could tell.
    var isChecked: Bool = true

    public enum Outcome: Sendable, Hashable {
        case met
        /// It may still come about.
        case open(String)
        case failed(String)
    }

    public struct Detection: Sendable, Hashable {
        public let by: String
        public let after: Duration
    }

    /// The result and the expectation in one line, with the reason unless it passed.
    public var summary: String {
        switch outcome {
        case .met: "passed: \(expectation)"
        case .open(let reason): "pending: \(expectation): \(reason)"
        case .failed(let reason): "failed: \(expectation): \(reason)"
        }
    }

    var isFailed: Bool { outcome != .met && !isOpen }

    public var isOpen: Bool {
        if case .open = outcome { true } else { false }
    }

    /// Whether meeting it means that somebody noticed the fault, rather than that the network bore it.
    public var isDetection: Bool {
        guard outcome == .met else { return false }
        return switch expectation.what {
        case .flagged, .detected, .score, .roundChange, .dropped, .refused, .notice: true
        case .nothingFlagged, .standstill, .failed, .progress, .fork, .alive, .feature: false
        }
    }
}
