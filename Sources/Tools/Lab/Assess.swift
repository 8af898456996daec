import FaultProofs
import Incidents
import Primitives

/// What came of `scenario`, from all that was seen of it.
///
/// Fails closed: a disruption that was not done, an expectation without an observation and an oracle that was not asked
/// are red. Whatever a scenario expects, nobody who did not misbehave is accused, every proof holds, and the chain forks
/// only where a fork is expected.
///
/// - Parameter observers: The nodes that must meet what is expected of every ranger. Nil for the rangers.
public func assess(_ scenario: Scenario, _ observations: Observations, observers: [String]? = nil) -> Assessment {
    let comparison = Comparison(scenario, observations, observers: observers)
    let findings = scenario.steps.indices.flatMap(comparison.findings)
    var reasons = observations.troubles
    if let problem = scenario.problem { reasons.append(problem.description) }
    for (step, disruption) in scenario.steps.map(\.disruption).enumerated() {
        guard let act = observations.act(of: step) else {
            reasons.append("the step was never executed: \(disruption)")
            continue
        }
        if let refusal = act.refusal { reasons.append("the step failed: \(disruption): \(refusal)") }
        reasons += observations.unmatchedRules(of: act).map { "the rule \($0) never matched" }
        if act.refusal == nil, !act.isConfirmed {
            reasons.append("no node confirmed the step: \(disruption)" + (act.missed.map { ": \($0)" } ?? ""))
        }
        if act.refusal == nil, act.effect == nil { reasons.append("the step had no effect: \(disruption)") }
    }
    for finding in findings {
        switch finding.outcome {
        case .met: break
        case .open(let why), .failed(let why): reasons.append("\(finding.expectation): \(why)")
        }
    }
    let wrongAccusations = comparison.accusationsOfTheHonest + comparison.unprovenFaults
    reasons += wrongAccusations + comparison.unreadProofs + comparison.unexpectedForks + comparison.silentOracles
    for act in observations.acts where !reasons.isEmpty && observations.outcome(of: act)?.isHarmless == true {
        reasons.append("the edited block \(act.height ?? 0) is valid, so there was nothing to detect")
    }
    let unmet: [(reason: String, isChecked: Bool)] = comparison.unmetFileExpectations
    reasons += unmet.map(\.reason)
    // From a step that has failed, the expectations say nothing about the network.
    let failedStep: Int = observations.acts.first { $0.refusal != nil || !$0.isConfirmed }?.step ?? .max
    let isRefuted: Bool =
        !(wrongAccusations + comparison.unexpectedForks + observations.troubles).isEmpty
        || unmet.contains(where: \.isChecked) || observations.acts.contains { $0.wasRefused == false }
        || findings.contains { $0.step < failedStep && $0.isFailed && $0.isChecked }
        || observations.acts.contains { $0.step < failedStep && !observations.unmatchedRules(of: $0).isEmpty }
    return Assessment(
        scenario: scenario, reasons: reasons, wrongAccusations: wrongAccusations, unreadProofs: comparison.unreadProofs,
        findings: findings, proofs: comparison.proofs(of: findings),
        convicted: observations.guilty(in: observations.verifiedFaults),
        refusedSteps: observations.acts.filter { $0.wasRefused == true }.map(\.step), isRefuted: isRefuted)
}

/// What came of the expectations of one step so far: a runner goes on to the next step once none is open.
public func findings(
    ofStep step: Int, of scenario: Scenario, _ observations: Observations, observers: [String]? = nil
) -> [Finding] {
    Comparison(scenario, observations, observers: observers).findings(ofStep: step)
}

/// The times at which the findings of a step can change without a new observation, or just after which they can.
public func deadlines(ofStep step: Int, of scenario: Scenario, _ observations: Observations) -> [Duration] {
    guard let act = observations.act(of: step), let effect = act.effect else { return [] }
    return [effect + Comparison.retryGrace]
        + scenario.steps[step].expectations.flatMap { expectation -> [Duration] in
            var origins: [Duration] = [effect, effect + scenario.blockTime, effect + Comparison.readingGrace]
            if case .flagged(let flagging) = expectation.what, flagging.isSinceFork,
                let fork = Comparison(scenario, observations).view(of: act).fork
            {
                origins.append(fork.at)
            }
            return origins.map { $0 + expectation.span }
        }
}

/// Whether a runner may assess a run whose last step was decided at `end`: nodes have reported all that the assessment
/// needs, or their time for that is over.
public func isReadyToAssess(_ scenario: Scenario, _ observations: Observations, endedAt end: Duration) -> Bool {
    let comparison: Comparison = .init(scenario, observations)
    let isRead = comparison.silentOracles.isEmpty && comparison.unmetFileExpectations.isEmpty
    return (isRead || observations.now > end + Comparison.readingGrace)
        && (observations.acts.allSatisfy(\.isConfirmed) || observations.now > end + Comparison.confirmationGrace)
}

/// The scenario and the observations while they are compared.
struct Comparison {
    let scenario: Scenario
    let seen: Observations
    /// By name, all who misbehave in any step.
    let culprits: [String]
    /// By name, the nodes that must meet what is expected of every ranger.
    let observers: [String]

    init(_ scenario: Scenario, _ observations: Observations, observers: [String]? = nil) {
        self.observers = observers ?? observations.nodes.filter(\.isRanger).map(\.name)
        (self.scenario, seen) = (scenario, observations)
        culprits = observations.acts.flatMap(\.culprits)
    }

    // MARK: Whatever is expected

    var accusationsOfTheHonest: [String] {
        let accusations: [String] = seen.unexplainedAccusations.map { observed, accused in
            let name: String = seen.name(of: accused) ?? "\(accused)"
            return "\(observed.report.holder) accuses \(name), which is honest: \(observed.report.code)"
        }
        let reports: [FaultReport] = seen.faults.map(\.report)
        // A fork across rounds may convict only by the votes at its height or above.
        let empty: [String] = reports.filter { report in
            report.guilty.isEmpty
                && !(report.kind == .fork
                    && reports.contains { $0.kind == .pair && $0.era == report.era && $0.height >= report.height })
        }.map { "\($0.holder) reports a fault with no guilty validator: \($0.code)" }
        return (accusations + empty).distinct
    }

    /// Reports whose proof shows nothing.
    var unprovenFaults: [String] {
        seen.faults.compactMap { observed in
            seen.proofs.first { $0.id == observed.report.id }?.refusal.map {
                "the proof of \(observed.report.code) is invalid: \($0)"
            }
        }.distinct
    }

    /// A proof that could not be fetched is neither a detection nor a false accusation.
    var unreadProofs: [String] {
        seen.faults.filter { observed in
            !seen.proofs.contains { $0.id == observed.report.id } && !seen.droppedProofs.contains(observed.report.id)
        }
        .map { "the proof of \($0.report.code) was not checked" }.distinct
    }

    var unexpectedForks: [String] {
        let expected: [Int] = scenario.steps.indices.filter { step in
            scenario.steps[step].expectations.contains { $0.what == .fork }
        }.map(seen.era)
        return (0...seen.rollbacks.count).filter { !expected.contains($0) }.compactMap { StepView(seen, era: $0).fork }
            .map {
                "unexpected fork at height \($0.height): two blocks were sealed, and no step expects \"fork\""
            }
    }

    /// Honest rangers whose faults nobody has asked for since the last disruption: then it is not known that nothing was
    /// flagged wrongly.
    var silentOracles: [String] {
        let last = seen.acts.map { $0.effect ?? $0.at }.max() ?? .zero
        let stopped = scenario.stopped(afterStep: scenario.steps.count - 1)
        return seen.nodes.filter { $0.isRanger && !stopped.contains($0.name) }.compactMap { node in
            isRead(.faults, at: node.name, since: last)
                ? nil : "the faults of \(node.name) were not read after the step"
        } + (seen.nodes.isEmpty ? ["no nodes were observed"] : [])
    }

    func isRead(_ oracle: Observations.Oracle, at node: String, since time: Duration) -> Bool {
        seen.lastReading(of: oracle, at: node).map { $0 >= time } ?? false
    }

    // MARK: What was shown

    func proofs(of findings: [Finding]) -> [ProofCheck] {
        findings.flatMap(\.proofIDs).distinct.compactMap { id in seen.proofs.first { $0.id == id } }
            .sorted { $0.byteCount < $1.byteCount }
    }
}
