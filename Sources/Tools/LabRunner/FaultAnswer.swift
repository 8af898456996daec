internal import Configuration
public import FaultCatalog
internal import FaultProofs
internal import Forgery
public import Incidents
public import JSON
public import Lab
public import Launcher
internal import Misconduct
public import Primitives

/// Who noticed a fault that was committed on purpose, when, and by which proof.
public struct FaultAnswer: Sendable {
    public let fault: FaultKind
    /// That of its fault file, or else of the fault.
    private let name: String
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
    public let verdict: InjectionVerdict
    /// Where it has occurred, or was to.
    public let height: Height
    /// By the proofs of this injection, even if they were late or unexpected.
    package let convicted: [String]
    /// A proposer can also be convicted for an attempt that its quorum has failed to seal.
    private let convictedEarlier: [String]
    private let outcome: InjectionOutcome?
    /// The verified proofs about what it has sent, whether or not they were expected.
    private let ownFaults: [ObservedFault]
    /// By name, the nodes that those convict.
    private let accused: [String]
    /// How it shows where there is no proof.
    private let signs: [FaultSign.Kind]
    /// By name, who say that they committed it.
    private let culprits: [String]
    /// Those of `missing` that were not running.
    private let stopped: [String]
    private let isRequirementMet: Bool
    private let unmatchedRules: [String]
    private let judgment: Judgment?
    private let mayBeHarmless: Bool
    /// Whether the required nodes have validated its height.
    private let isWitnessed: Bool
    private let hasOccurred: Bool
    private let patience: Duration
    /// Nil unless an invalid block was sealed, and `askForForgery` has had an answer.
    private var forgery: ForgedState?

    /// - Parameter rangers: All rangers of the network, whether or not they are running.
    init(
        _ trial: FaultTrial, _ scheduled: FaultLab.Scheduled, _ seen: Observations, rangers: [String],
        isStuck: Bool, isInterrupted: Bool
    ) {
        (fault, self.scheduled, self.isInterrupted) = (trial.order.fault, scheduled, isInterrupted)
        (requirement, patience, name) = (trial.requirement, trial.patience, trial.order.custom?.name ?? fault.rawValue)
        let assessments = trial.observers.map {
            assess(trial.scenario(scheduled), seen, observers: $0)
        }
        assessment = assessments.first { $0.findings.contains { !$0.detections.isEmpty } } ?? assessments[0]
        let act = seen.act(of: 0)
        let judgment: Judgment? = act.flatMap { seen.judgment(of: $0, hasTimedOut: !isInterrupted) }
        let outcome: InjectionOutcome? = judgment?.outcome
        verdict = judgment?.verdict ?? .armed
        (self.outcome, height) = (outcome, act?.height ?? scheduled.height)
        let verified: [ObservedFault] = seen.verifiedFaults
        ownFaults = verified.filter { observed in
            judgment?.proofs.contains { $0.proof.id == observed.report.id } == true
        }
        let earlier: [ObservedFault] = (outcome?.missedAttempts ?? []).flatMap { attempt in
            verified.filter { attempt.covers($0.report) }
        }
        convicted = seen.guilty(in: ownFaults + earlier)
        (accused, convictedEarlier) = (seen.guilty(in: ownFaults), seen.guilty(in: earlier))
        unmatchedRules = act.map(seen.unmatchedRules) ?? []
        (self.judgment, mayBeHarmless) = (judgment, trial.mayBeHarmless)
        isWitnessed = trial.isWitnessed(seen, rangers: rangers)
        hasOccurred = act?.isConfirmed == true && !isStuck && !isInterrupted
        var firsts: [Finding.Detection] = []
        for detection in assessment.findings.flatMap(\.detections).sorted(by: { $0.after < $1.after })
        where !firsts.contains(where: { $0.by == detection.by }) {
            firsts.append(detection)
        }
        detections = firsts
        let culprits = act?.culprits ?? []
        self.culprits = culprits
        let detectors = firsts.map(\.by)
        let expected = rangers.isEmpty ? trial.observers[0] : rangers
        missing = expected.filter { !culprits.contains($0) && !detectors.contains($0) }
        stopped = missing.filter { seen.address(of: $0) == nil }
        isRequirementMet = trial.requirement.isMet(by: detectors, rangers: rangers.filter { !culprits.contains($0) })
        signs = firsts.isEmpty ? [] : (judgment?.signs ?? []).map(\.sign.kind).distinct
        if !firsts.isEmpty {
            absence = nil
        } else if isStuck {
            absence = "no new block was sealed" + (seen.blocks.map(\.height).max().map { " after \($0)" } ?? "")
        } else if let account = trial.order.censorship?.account, judgment?.isArmed == true, !hasOccurred, !isInterrupted
        {
            absence =
                seen.blocks.isEmpty
                ? "no block was mined" : "no transaction from \(account.hex) was waiting in a censor's turn"
        } else {
            let unreported: String? =
                isInterrupted
                ? nil : "\(culprits.isEmpty ? "the nodes" : culprits.enumeration) did not report it in time"
            absence =
                act?.isConfirmed == false
                ? act?.missed ?? judgment?.miss.map { "\($0.node.short): \($0.reason)" } ?? unreported : nil
        }
    }

    /// Whether the required nodes detected the fault, and no honest node was accused.
    public var isNoticed: Bool {
        isRequirementMet && assessment.wrongAccusations.isEmpty && assessment.unreadProofs.isEmpty
    }

    /// Nil if that could not be checked.
    public var isAsExpected: Bool? {
        guard unmatchedRules.isEmpty, assessment.wrongAccusations.isEmpty else { return false }
        guard assessment.unreadProofs.isEmpty, !isInterrupted else { return nil }
        return judgment?.isAsExpected(
            isDetected: isRequirementMet, isWitnessed: isWitnessed, mayBeHarmless: mayBeHarmless)
    }

    /// A node gives the signers longer. `faults show` waits for that.
    private static let forgeryTimeout: Duration = .milliseconds(1_500)

    /// Asks what a sealed invalid block has forged. The verdict does not depend on it.
    ///
    /// - Returns: A line for people, or nil if there is nothing to say.
    package mutating func askForForgery(in network: any NetworkView) async -> String? {
        guard !isInterrupted, let proof = ownFaults.first(where: \.report.isSealed)?.report else { return nil }
        forgery = await FaultLab(network).forgery(
            behind: proof.id, signedBy: ownFaults.flatMap(\.report.guilty), within: Self.forgeryTimeout)?.state
        return forgery.map { Reports.explanation([$0.summary], network)[0] }
    }

    // MARK: For people

    /// What to print.
    package func lines(in network: any NetworkView) -> [String] {
        var lines: [String] = unmatchedRules.map { "The rule \($0) never matched." }
        for attempt in outcome?.missedAttempts ?? [] {
            let reason: String = attempt.miss.map { "\($0.node.short): \($0.reason)" } ?? "it was missed"
            lines.append(
                "An attempt at block \(attempt.injection.height) did not occur: \(network.record.nodes.naming(reason))."
            )
        }
        if hasOccurred, height != scheduled.height { lines.append("It occurred at block \(height).") }
        if let judgment, judgment.hasOccurred, judgment.forbidsProof(mayBeHarmless: mayBeHarmless), !isInterrupted {
            if !judgment.proofs.isEmpty {
                lines.append("The fault file expects that nobody is accused.")
            } else if !isWitnessed {
                let who: String =
                    requirement == .any ? "no honest node has" : "the rangers that --require names have not"
                return lines + ["Not checked: nobody was accused, but \(who) validated block \(height)."]
            } else if isAsExpected == true, verdict != .harmless || scheduled.level == .conduct {
                return ["As expected, nobody was accused within \(patience.text)."]
            }
        }
        if verdict == .failed, let needed = outcome?.needed {
            lines.append(
                "It failed, and the chain continues: \(culprits.enumeration) took part, but it needs \(needed) colluders."
            )
        }
        if detections.isEmpty {
            lines += silence(in: network)
        } else {
            lines += detection(in: network)
        }
        for proof in assessment.proofs {
            let check = proof.verifying.map { ", verified in \(Duration.decimal($0.inMilliseconds, digits: 1)) ms" }
            lines.append(
                "Proof: \(Reports.proofName(kind: proof.report.kind.name, rule: proof.report.rule)), \(proof.byteCount.counted("byte"))\(check ?? "")."
            )
        }
        if let first = assessment.proofs.first {
            let show = network.command("faults show \(first.id.hex.prefix(10))")
            lines.append("Convicted: \(convicted.enumeration). \(show) explains it.")
        } else {
            lines += signs.map {
                "There is no fault proof, so nobody is convicted. The nodes \($0.text(about: culprits.enumeration))."
            }
            if !convictedEarlier.isEmpty {
                lines.append("Convicted for an earlier attempt: \(convictedEarlier.enumeration).")
            }
        }
        if hasOccurred, fault == .censorship {
            lines.append(
                "It lasts until \(network.command("inject --cancel")). \(network.command("status")) shows the reports.")
        }
        if hasOccurred, scheduled.level == .availability, verdict != .failed {
            lines.append("The chain stays live. \(network.command("inject --cancel")) releases the real blob.")
        }
        lines += assessment.unreadProofs.map { "Could not verify the result: \($0), because no node returned it." }
        return lines + assessment.wrongAccusations.map { "FALSE ACCUSATION: \(network.record.nodes.naming($0))." }
    }

    private func detection(in network: any NetworkView) -> [String] {
        let times = detections.map { "\($0.by) after \($0.after.milliseconds.grouped) ms" }
        var lines: [String] = ["Detected by \(times.enumeration)."]
        let running = missing.filter { !stopped.contains($0) }
        let isUnsealedBlob: Bool =
            scheduled.level == .proposal && fault.row.observers == .validatorsIfProposed
        if isUnsealedBlob {
            lines.append("Rangers cannot detect it, because they fetch only the blobs of sealed blocks.")
        } else if !running.isEmpty {
            lines.append("Not detected by \(running.enumeration) within \(patience.text).")
        }
        if !stopped.isEmpty {
            let mayRun: Bool = network.mayRun(network.record.nodes.filter { stopped.contains($0.name) })
            lines.append(
                mayRun
                    ? "\(stopped.enumeration) could not be asked."
                    : "Not detected by \(stopped.enumeration) (not running).")
        }
        if !isRequirementMet { lines.append("This does not satisfy --require \(requirement.rawValue).") }
        return lines
    }

    private func silence(in network: any NetworkView) -> [String] {
        guard !isInterrupted else {
            return [
                "Interrupted before any node detected the fault. If it has not occurred yet, it still will; "
                    + "cancel it with \(network.command("inject --cancel"))."
            ]
        }
        let explain: String = network.command("explain \(height)")
        if let absence {
            let lines: [String] = ["The fault did not occur: \(network.record.nodes.naming(absence)). See \(explain)."]
            return verdict == .armed
                ? lines + ["It is still armed; cancel it with \(network.command("inject --cancel"))."] : lines
        }
        switch verdict {
        case .harmless where scheduled.level == .conduct:
            return ["The rules were harmless: nothing invalid was sent, so there was nothing to detect."]
        case .harmless: return ["The edit was harmless: block \(height) is valid, so there was nothing to detect."]
        case .observed, .unavailable: return ["The fault was detected, but not within \(patience.text)."]
        case .proven, .provenOtherwise:
            let proofs: [String] = ownFaults.map { Reports.proofName(kind: $0.report.kind.name, rule: $0.report.rule) }
                .distinct
            let wanted: String = outcome?.injection.expectedRule.map { "; the fault file expects \($0)" } ?? ""
            return [
                "The fault was proven, but not as expected within \(patience.text): \(proofs.enumeration) against "
                    + "\(accused.enumeration)\(wanted). See \(explain)."
            ]
        default: return ["No node detected the fault within \(patience.text). See \(explain)."]
        }
    }

    // MARK: For programs

    /// Times in milliseconds since the fault.
    public var json: JSONValue {
        [
            "fault": .string(fault.rawValue), "name": .string(name), "level": .string(scheduled.level.rawValue),
            "height": .integer(Int64(clamping: height)), "round": .integer(Int64(clamping: scheduled.round)),
            "noticed": .bool(isNoticed), "interrupted": .bool(isInterrupted),
            "asExpected": .bool(isAsExpected == true), "unmatchedRules": .array(unmatchedRules.map { .string($0) }),
            "require": .string(requirement.rawValue),
            "detectedBy": .array(
                detections.map { ["node": .string($0.by), "after": .integer($0.after.milliseconds)] }),
            "missing": .array(missing.map { .string($0) }),
            "proofs": .array(assessment.proofs.map(LabReport.json)),
            "convicted": .texts(convicted), "forgery": forgery?.json ?? .null,
            "id": .integer(scheduled.id), "verdict": .string(verdict.rawValue), "culprits": .texts(culprits),
            "needed": outcome?.needed.map(JSONValue.integer) ?? .null,
            "blocks": .texts((outcome?.blocks ?? []).map(\.hex)),
            "attempts": .integer((outcome?.missedAttempts.count ?? 0) + 1),
            "wrongAccusations": .array(assessment.wrongAccusations.map { .string($0) }),
            "unreadProofs": .texts(assessment.unreadProofs),
            "didNotHappen": absence.map { .string($0) } ?? .null,
        ]
    }
}
