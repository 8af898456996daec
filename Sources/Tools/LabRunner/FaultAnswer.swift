internal import Configuration
public import JSON
public import Lab
public import Launcher
internal import Primitives

/// Who noticed a fault that was committed on purpose, when, and by which proof.
public struct FaultAnswer: Sendable {
    public let fault: String
    public let scheduled: FaultLab.Scheduled
    public let assessment: Assessment
    /// Everybody who noticed, the first one first, each with the time since the fault.
    public let detections: [Finding.Detection]
    /// Who could have noticed and has not.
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
    private let patience: Duration

    init(
        _ scenario: Scenario, _ scheduled: FaultLab.Scheduled, _ seen: Observations, isStuck: Bool,
        isInterrupted: Bool
    ) {
        (fault, self.scheduled, self.isInterrupted) = (scenario.fault, scheduled, isInterrupted)
        assessment = assess(scenario, seen)
        let act = seen.act(of: 0)
        missed = act?.missed
        var firsts: [Finding.Detection] = []
        for detection in assessment.findings.flatMap(\.detections).sorted(by: { $0.after < $1.after })
        where !firsts.contains(where: { $0.by == detection.by }) {
            firsts.append(detection)
        }
        detections = firsts
        let culprits = act?.culprits ?? []
        self.culprits = culprits
        let observers = seen.nodes.filter { $0.isRanger && !culprits.contains($0.name) }.map(\.name)
        missing = observers.filter { name in !firsts.contains { $0.by == name } }
        signs = assessment.findings.filter { !$0.detections.isEmpty }.map(\.expectation.what)
        patience = scenario.steps[0].expectations.first?.span ?? .zero
        if !firsts.isEmpty {
            absence = nil
        } else if isStuck {
            absence = "no new block was sealed" + (seen.blocks.map(\.height).max().map { " after \($0)" } ?? "")
        } else {
            absence = act?.isConfirmed == false ? act?.missed : nil
        }
    }

    /// Whether somebody noticed, and nobody was accused wrongly.
    public var isNoticed: Bool { !detections.isEmpty && assessment.wrongAccusations.isEmpty }

    // MARK: For people

    /// What to print.
    public func lines(in network: LocalNetwork) -> [String] {
        var lines: [String] = []
        if detections.isEmpty {
            lines += silence(in: network)
        } else {
            let times = detections.map { "\($0.by) after \($0.after.milliseconds.grouped) ms" }
            lines.append("Detected by \(times.enumeration).")
            if !missing.isEmpty {
                lines.append("Not detected by \(missing.enumeration) within \(patience.text).")
            }
        }
        for proof in assessment.proofs {
            let check = proof.verifying.map { ", verified in \(Duration.decimal($0.inMilliseconds, digits: 1)) ms" }
            lines.append("Proof: \(proof.kind) \(proof.rule), \(proof.byteCount.counted("byte"))\(check ?? "").")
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
            "There is no fault proof, because no ranger is running: the validators rejected the proposal."
        case .score:
            "There is no fault proof, because silence cannot be proven: it counts against the score of \(culprits)."
        case .reportRejected:
            "There is no valid fault proof: the nodes rejected the forged proofs and disconnected their "
                + "sender, \(culprits)."
        default: nil
        }
    }
}
