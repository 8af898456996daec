internal import Configuration
internal import FaultCatalog
internal import FaultProofs
internal import Forgery
package import Incidents
package import JSON
internal import Lab
package import Launcher
internal import Misconduct
internal import Primitives

/// Prints the `Judgment` of `inject --wait`, as text or as JSON. It decides nothing.
package struct FaultAnswer: Sendable {
    package let judgment: Judgment
    private let scheduled: Injection
    private let patience: Duration
    /// The sizes and the verification times of the proofs by which nodes detected the fault.
    private let proofs: [ProofCheck]
    /// Nil unless an invalid block was sealed, and `askForForgery` has had an answer.
    private var forgery: ForgedState?

    init(judgment: Judgment, scheduled: Injection, patience: Duration, proofs: [ProofCheck]) {
        self.judgment = judgment
        self.scheduled = scheduled
        self.patience = patience
        self.proofs = proofs
    }

    private var wait: InjectionWait { judgment.evidence.wait }
    /// Where it has occurred, or was to.
    private var height: Height { judgment.outcome.injection.height }
    private var culprits: [String] { judgment.outcome.culprits.map(judgment.name) }

    /// A node gives the signers longer. `faults show` waits for that.
    private static let forgeryTimeout: Duration = .milliseconds(1_500)

    /// Asks what a sealed invalid block has forged. The verdict does not depend on it.
    ///
    /// - Returns: A line for people, or nil if there is nothing to say.
    package mutating func askForForgery(in network: any NetworkView) async -> String? {
        let verified: [FaultReport] = judgment.verifiedProofs
        guard wait.ending != .interrupted, let proof = verified.first(where: \.isSealed) else { return nil }
        forgery = await FaultLab(network).forgery(
            behind: proof.id, signedBy: verified.flatMap(\.guilty), within: Self.forgeryTimeout)?.state
        return forgery.map { Reports.explanation([$0.summary], network)[0] }
    }

    // MARK: For people

    /// What to print.
    package func lines(in network: any NetworkView) -> [String] {
        var lines: [String] = judgment.unmatchedRules.map { "The rule \($0) never matched." }
        for attempt in judgment.outcome.missedAttempts {
            let reason: String = attempt.miss.map(judgment.text(of:)) ?? "it was missed"
            lines.append(
                "An attempt at block \(attempt.injection.height) did not occur: \(network.record.nodes.naming(reason))."
            )
        }
        let hasOccurred: Bool = judgment.hasOccurred && wait.ending == .finished
        if hasOccurred, height != scheduled.height { lines.append("It occurred at block \(height).") }
        if judgment.hasOccurred, judgment.forbidsProof, wait.ending != .interrupted {
            if !judgment.proofs.isEmpty {
                lines.append("The fault file expects that nobody is accused.")
            } else if judgment.lacksWitness {
                let who: String =
                    wait.requirement == .any ? "no honest node has" : "the rangers that --require names have not"
                return lines + ["Not checked: nobody was accused, but \(who) validated block \(height)."]
            } else if judgment.isAsExpected == true, judgment.verdict != .harmless || scheduled.level == .conduct {
                return ["As expected, nobody was accused within \(patience.text)."]
            }
        }
        if judgment.verdict == .failed {
            let cause: String =
                judgment.outcome.isTooFew ? "it needs \(judgment.outcome.needed ?? 0) colluders" : judgment.shortfall
            lines.append("It failed, and the chain continues: \(culprits.enumeration) took part, but \(cause).")
        }
        lines += (wait.detections.isEmpty ? silence(in: network) : detection(in: network)) + convictions(in: network)
        if hasOccurred, scheduled.fault == .censorship {
            lines.append(
                "It lasts until \(network.command("inject --cancel")). \(network.command("status")) shows the reports.")
        }
        if hasOccurred, scheduled.level == .availability, judgment.verdict != .failed {
            lines.append("The chain stays live. \(network.command("inject --cancel")) releases the real blob.")
        }
        lines += wait.unreadProofs.map { "Could not verify the result: \($0), because no node returned it." }
        return lines + wait.wrongAccusations.map { "FALSE ACCUSATION: \(network.record.nodes.naming($0))." }
    }

    private func convictions(in network: any NetworkView) -> [String] {
        guard let first = proofs.first else {
            let signs: [FaultSign.Kind] = wait.detections.isEmpty ? [] : judgment.signs.map(\.sign.kind).distinct
            let earlier: [String] = judgment.guilty(in: judgment.proofsOfMissedAttempts)
            return signs.map {
                "There is no fault proof, so nobody is convicted. The nodes \($0.text(about: culprits.enumeration))."
            } + (earlier.isEmpty ? [] : ["Convicted for an earlier attempt: \(earlier.enumeration)."])
        }
        let lines: [String] = proofs.map { proof in
            let check: String? = proof.verifying.map {
                ", verified in \(Duration.decimal($0.inMilliseconds, digits: 1)) ms"
            }
            let name: String = Reports.proofName(kind: proof.report.kind.name, rule: proof.report.rule)
            return "Proof: \(name), \(proof.byteCount.counted("byte"))\(check ?? "")."
        }
        let show: String = network.command("faults show \(first.id.hex.prefix(10))")
        return lines + ["Convicted: \(judgment.convicted.enumeration). \(show) explains it."]
    }

    private func detection(in network: any NetworkView) -> [String] {
        let times: [String] = wait.detections.map { "\($0.node) after \($0.after.milliseconds.grouped) ms" }
        var lines: [String] = ["Detected by \(times.enumeration)."]
        let running: [String] = judgment.missing.filter(judgment.evidence.nodes.map(\.name).contains)
        let stopped: [String] = judgment.missing.filter { !running.contains($0) }
        if scheduled.level == .proposal, scheduled.fault.row.observers == .validatorsIfProposed {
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
        if !judgment.isRequirementMet { lines.append("This does not satisfy --require \(wait.requirement.rawValue).") }
        return lines
    }

    private func silence(in network: any NetworkView) -> [String] {
        guard wait.ending != .interrupted else {
            return [
                "Interrupted before any node detected the fault. If it has not occurred yet, it still will; "
                    + "cancel it with \(network.command("inject --cancel"))."
            ]
        }
        let explain: String = network.command("explain \(height)")
        if let absence = judgment.absence {
            let lines: [String] = ["The fault did not occur: \(network.record.nodes.naming(absence)). See \(explain)."]
            return judgment.verdict == .armed
                ? lines + ["It is still armed; cancel it with \(network.command("inject --cancel"))."] : lines
        }
        let verified: [FaultReport] = judgment.verifiedProofs
        let names: [String] = verified.map { Reports.proofName(kind: $0.kind.name, rule: $0.rule) }.distinct
        let proven: String = "\(names.enumeration) against \(judgment.guilty(in: verified).enumeration)"
        switch judgment.verdict {
        case .harmless where scheduled.level == .conduct:
            return ["The rules were harmless: nothing invalid was sent, so there was nothing to detect."]
        case .harmless: return ["The edit was harmless: block \(height) is valid, so there was nothing to detect."]
        case .observed, .unavailable: return ["The fault was detected, but not within \(patience.text)."]
        case .proven, .provenOtherwise:
            let wanted: String = judgment.injection.expectedRule.map { "; the fault file expects \($0)" } ?? ""
            return [
                "The fault was proven, but not as expected within \(patience.text): \(proven)\(wanted). See \(explain)."
            ]
        case _ where judgment.isAttempt && !verified.isEmpty:
            return ["Only the attempt was proven: \(proven). See \(explain)."]
        default: return ["No node detected the fault within \(patience.text). See \(explain)."]
        }
    }

    // MARK: For programs

    /// Times in milliseconds since the fault.
    package var json: JSONValue {
        [
            "fault": .string(scheduled.fault.rawValue), "name": .string(judgment.faultName),
            "level": .string(scheduled.level.rawValue),
            "height": .integer(Int64(clamping: height)), "round": .integer(Int64(clamping: scheduled.round)),
            "noticed": .bool(judgment.isNoticed), "interrupted": .bool(wait.ending == .interrupted),
            "asExpected": .bool(judgment.isAsExpected == true), "unmatchedRules": .texts(judgment.unmatchedRules),
            "require": .string(wait.requirement.rawValue),
            "detectedBy": .array(
                wait.detections.map { ["node": .string($0.node), "after": .integer($0.after.milliseconds)] }),
            "missing": .texts(judgment.missing),
            "proofs": .array(proofs.map(LabReport.json)),
            "convicted": .texts(judgment.convicted), "forgery": forgery?.json ?? .null,
            "id": .integer(scheduled.id), "verdict": .string(judgment.verdict.rawValue), "culprits": .texts(culprits),
            "needed": judgment.outcome.needed.map(JSONValue.integer) ?? .null,
            "blocks": .texts(judgment.outcome.blocks.map(\.hex)),
            "attempts": .integer(judgment.outcome.missedAttempts.count + 1),
            "wrongAccusations": .texts(wait.wrongAccusations),
            "unreadProofs": .texts(wait.unreadProofs),
            "didNotHappen": judgment.absence.map { .string($0) } ?? .null,
        ]
    }
}
