internal import Configuration
public import JSON
public import Lab
public import Launcher
internal import Misconduct
internal import Primitives

/// Who noticed a fault that was committed on purpose, when, and by which proof.
public struct FaultAnswer: Sendable {
    public let fault: String
    public let scheduled: FaultLab.Scheduled
    public let assessment: Assessment
    public let requirement: DetectionRequirement
    /// The nodes that detected the fault, the fastest first. Validators are listed if no ranger detected it.
    public let detections: [Finding.Detection]
    /// The honest rangers that did not detect the fault. On a network without rangers, the validators.
    public let missing: [String]
    /// Why the fault did not happen; nil where it did.
    public let absence: String?
    public let isInterrupted: Bool
    /// What one of those says who should have committed it and have not: "cn2: it was called off".
    private let missed: String?
    /// How it shows where there is no proof.
    private let signs: [Expectation.What]
    /// By name, who say that they committed it.
    private let culprits: [String]
    /// Those of `missing` that were not running.
    private let stopped: [String]
    private let isRequirementMet: Bool
    private let unmatchedRules: [String]
    /// Whether the fault file expects that nobody is accused.
    private let expectsNothing: Bool
    private let hasOccurred: Bool
    private let patience: Duration

    /// - Parameter rangers: All rangers of the network, whether or not they are running.
    init(
        _ trial: FaultTrial, _ scheduled: FaultLab.Scheduled, _ observations: Observations, rangers: [String],
        isStuck: Bool, isInterrupted: Bool
    ) {
        (fault, self.scheduled, self.isInterrupted) = (trial.order.fault, scheduled, isInterrupted)
        (requirement, patience) = (trial.requirement, trial.patience)
        var seen = observations
        seen.presumeParts()
        let assessments = trial.observers.map {
            assess(trial.scenario(scheduled, seenBy: $0), seen, observers: $0.names)
        }
        assessment = assessments.first { $0.findings.contains { !$0.detections.isEmpty } } ?? assessments[0]
        let act = seen.act(of: 0)
        missed = act?.missed
        unmatchedRules = act.map(seen.unmatchedRules) ?? []
        (expectsNothing, hasOccurred) = (
            trial.order.custom?.expectedRule == "none", act?.isConfirmed == true && !isStuck && !isInterrupted
        )
        var firsts: [Finding.Detection] = []
        for detection in assessment.findings.flatMap(\.detections).sorted(by: { $0.after < $1.after })
        where !firsts.contains(where: { $0.by == detection.by }) {
            firsts.append(detection)
        }
        detections = firsts
        let culprits = act?.culprits ?? []
        self.culprits = culprits
        let detectors = firsts.map(\.by)
        let expected = rangers.isEmpty ? trial.observers[0].names : rangers
        missing = expected.filter { !culprits.contains($0) && !detectors.contains($0) }
        stopped = missing.filter { seen.address(of: $0) == nil }
        isRequirementMet = trial.requirement.isMet(by: detectors, rangers: rangers.filter { !culprits.contains($0) })
        signs = assessment.findings.filter { !$0.detections.isEmpty }.map(\.expectation.what)
        if !firsts.isEmpty {
            absence = nil
        } else if isStuck {
            absence = "no new block was sealed" + (seen.blocks.map(\.height).max().map { " after \($0)" } ?? "")
        } else {
            absence = act?.isConfirmed == false ? act?.missed : nil
        }
    }

    /// Whether the required nodes detected the fault, and no honest node was accused.
    public var isNoticed: Bool { isRequirementMet && assessment.wrongAccusations.isEmpty }

    public var isAsExpected: Bool {
        unmatchedRules.isEmpty
            && (expectsNothing ? hasOccurred && detections.isEmpty && assessment.wrongAccusations.isEmpty : isNoticed)
    }

    // MARK: For people

    /// What to print.
    public func lines(in network: LocalNetwork) -> [String] {
        var lines: [String] = unmatchedRules.map { "The rule \($0) never matched." }
        if expectsNothing, isAsExpected { return ["As expected, nobody was accused within \(patience.text)."] }
        if expectsNothing, !detections.isEmpty { lines.append("The fault file expects that nobody is accused.") }
        if detections.isEmpty {
            lines += silence(in: network)
        } else {
            let times = detections.map { "\($0.by) after \($0.after.milliseconds.grouped) ms" }
            lines.append("Detected by \(times.enumeration).")
            let running = missing.filter { !stopped.contains($0) }
            if !running.isEmpty { lines.append("Not detected by \(running.enumeration) within \(patience.text).") }
            if !stopped.isEmpty { lines.append("Not detected by \(stopped.enumeration) (not running).") }
            if !isRequirementMet { lines.append("This does not satisfy --require \(requirement.rawValue).") }
        }
        for proof in assessment.proofs {
            let check = proof.verifying.map { ", verified in \(Duration.decimal($0.inMilliseconds, digits: 1)) ms" }
            lines.append(
                "Proof: \(Reports.proofName(kind: proof.kind, rule: proof.rule)), \(proof.byteCount.counted("byte"))\(check ?? "")."
            )
        }
        if let first = assessment.proofs.first {
            let show = network.command("faults show \(first.id.hex.prefix(10))")
            lines.append("Convicted: \(assessment.convicted.enumeration). \(show) explains it.")
        } else {
            lines += signs.compactMap { $0.trace(of: culprits.enumeration) }
        }
        return lines + assessment.wrongAccusations.map { "FALSE ACCUSATION: \(network.record.nodes.naming($0))." }
    }

    private func silence(in network: LocalNetwork) -> [String] {
        guard !isInterrupted else {
            return [
                "Interrupted before any node detected the fault. If block \(scheduled.height) is not sealed yet, the "
                    + "fault will still occur; cancel it with \(network.command("inject --cancel"))."
            ]
        }
        guard let absence else {
            return [
                "No node detected the fault within \(patience.text)." + (missed.map { " \($0)." } ?? "")
                    + " Check \(network.command("logs")) for block \(scheduled.height)."
            ]
        }
        return [
            "The fault did not occur: \(absence). See \(network.command("status"))."
        ]
    }

    // MARK: For programs

    /// Times in milliseconds since the fault.
    public var json: JSONTree {
        [
            "fault": .string(fault), "level": .string(scheduled.level),
            "height": .integer(Int64(clamping: scheduled.height)), "round": .integer(Int64(clamping: scheduled.round)),
            "noticed": .bool(isNoticed), "interrupted": .bool(isInterrupted),
            "asExpected": .bool(isAsExpected), "unmatchedRules": .array(unmatchedRules.map { .string($0) }),
            "require": .string(requirement.rawValue),
            "detectedBy": .array(
                detections.map { ["node": .string($0.by), "after": .integer($0.after.milliseconds)] }),
            "missing": .array(missing.map { .string($0) }),
            "proofs": .array(assessment.proofs.map(LabReport.json)),
            "convicted": .array(assessment.convicted.map { .string($0) }),
            "wrongAccusations": .array(assessment.wrongAccusations.map { .string($0) }),
            "didNotHappen": absence.map { .string($0) } ?? .null,
        ]
    }
}

extension Expectation.What {
    /// What is left of a fault that cannot be proven.
    fileprivate func trace(of culprits: String) -> String? {
        switch self {
        case .notice(.tooFewSeals, _, _):
            "There is no fault proof, because a block without enough seals is not evidence: the rangers rejected it "
                + "and disconnected its sender, \(culprits)."
        case .notice(.proposalRefused, _, _):
            "There is no fault proof: the validators rejected the proposal."
        case .notice(.unrequestedOverride, _, _):
            "There is no fault proof, because any override is valid on a development chain: the rangers logged it."
        case .score:
            "There is no fault proof, because silence cannot be proven: it counts against the score of \(culprits)."
        case .reportRejected:
            "There is no valid fault proof: the nodes rejected the forged proofs and disconnected their "
                + "sender, \(culprits)."
        default: nil
        }
    }
}
