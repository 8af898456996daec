import Chain
import FaultCatalog
import FaultProofs
import Incidents
import Lab
import LinkModel
import Misconduct
import Node
import Primitives
import Ranger

extension Simulation {
    /// Compares the judge's verdict on an injection with what really happened (simulation.md).
    public static func runVerdicts(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        let plan: VerdictPlan = .init(seed: seed)
        var real: VerdictSimulation = .init(plan, hasFault: true, keepsTrace: keepsTrace)
        let verdict: InjectionVerdict? = real.run()
        var control: VerdictSimulation = .init(plan, hasFault: false, keepsTrace: false)
        if let reason = control.objection(toOrderOf: real) { real.fail("without its fault, \(reason)") }
        var report: SimulationReport = .init(of: real.lab.world)
        report.plan = "seed \(seed.value): \(plan)"
        report.figures = verdict.map { [("\($0.rawValue) injections", 1)] } ?? []
        return report
    }
}

/// One injection, and what else happens in its network.
struct VerdictPlan: CustomStringConvertible {
    /// Every fault is detected well within this time, censorship included.
    static let patience: Duration = .seconds(60)

    let fault: FaultKind
    let level: FaultLevel
    let strictValidators: [String]
    let recovers: Bool
    /// Whether a ranger misses a rollback, and takes the order in the era before.
    let hasLaggingBystander: Bool
    /// Its last step is the injection.
    private(set) var scenario: Scenario

    init(seed: Seed) {
        var generator: SeededGenerator = .init(seed: seed.value)
        // Faults without a proof are the harder ones to judge.
        fault = generator.oneOf(generator.chance(40) ? FaultKind.builtIn.filter { !$0.isProvable } : FaultKind.builtIn)
        (level, recovers) = (generator.oneOf(fault.levels), generator.chance(60))
        scenario = Scenario(
            name: "verdicts", summary: "", fault: nil, level: nil, council: generator.oneOf([4, 4, 4, 5, 7]),
            rangers: 2,
            blockTime: .milliseconds(500), seed: seed.value, steps: [], patience: .seconds(300))
        scenario.traffic = .transfers
        hasLaggingBystander = seed.value.isMultiple(of: 4)
        let (validators, culprit): ([String], String) = (scenario.councilNames, generator.oneOf(scenario.councilNames))
        strictValidators = validators.filter { $0 != culprit && generator.chance(15) }.suffix(validators.count - 3)
        func add(_ disruption: Disruption, repeats: Bool = false, to scenario: inout Scenario) {
            var step: Scenario.Step = .init(.height(3), disruption, expecting: [])
            (step.isFlexible, step.repeats) = (true, repeats)
            scenario.steps.append(step)
        }
        if generator.chance(60) {
            let links: LinkChoice = generator.oneOf([.all, .of("rn2")])
            let delay: Duration = .milliseconds(generator.pick(10...(links == .all ? 100 : 600)))
            add(.delay(links, by: delay, jitter: .milliseconds(10)), to: &scenario)
        }
        // A colluder that is this slow can make the fault fail.
        if level.haltsChain, generator.chance(30) {
            let slow: String = generator.oneOf(validators.filter { $0 != culprit })
            add(.delay(.of(slow), by: .milliseconds(generator.pick(500...2_500)), jitter: .zero), to: &scenario)
        }
        // Its proofs must not count for the other fault.
        if level == .proposal || !fault.isProvable && !level.needsQuorum, generator.chance(30) {
            add(
                .inject(
                    fault: FaultKind.doubleCommit.rawValue, level: .conduct, by: .node(generator.oneOf(validators))),
                repeats: true, to: &scenario)
        }
        add(
            .inject(fault: fault.rawValue, level: level, by: .node(fault.row.author == .ranger ? "rn1" : culprit)),
            repeats: fault.row.mayRepeat(at: level) && generator.chance(30), to: &scenario)
        scenario.steps[scenario.steps.count - 1].moment = .height(6)
        scenario.steps[scenario.steps.count - 1].censors = fault == .censorship ? [culprit] : nil
    }

    var description: String {
        (scenario.steps.map { "\($0.disruption)\($0.repeats ? " repeatedly" : "")" }
            + strictValidators.map { "\($0) has a strict pool" } + (hasLaggingBystander ? ["rn2 lags by an era"] : []))
            .joined(separator: "; ")
    }
}

private struct VerdictSimulation {
    /// Enough for every node to get the evidence, and for the forgotten turns of a repeating fault.
    private static let settlingTime: Duration = .seconds(4)

    let plan: VerdictPlan
    var lab: LabRun
    private var step: Int { plan.scenario.steps.count - 1 }

    init(_ plan: VerdictPlan, hasFault: Bool, keepsTrace: Bool) {
        var scenario: Scenario = plan.scenario
        // The runner needs an expectation. The checks below judge the run.
        scenario.steps[scenario.steps.count - 1].expectations = [
            Expectation(.progress(blocks: 0, by: .someone), within: VerdictPlan.patience)
        ]
        do { lab = try LabRun(scenario, strictPools: plan.strictValidators) } catch {
            preconditionFailure("\(plan) is invalid: \(error)")
        }
        (self.plan, lab.skippedStep) = (plan, hasFault ? nil : scenario.steps.count - 1)
        (lab.world.keepsTrace, lab.world.keepsNotes) = (keepsTrace, false)
    }

    mutating func fail(_ reason: String) { lab.world.oracle.report(.wrongVerdict(reason)) }

    private mutating func pass(atMost duration: Duration, until isDone: (LabRun) -> Bool = { _ in false }) {
        let end: Duration = lab.time + duration
        while lab.time < end, lab.world.oracle.violation == nil, !isDone(lab) {
            for _ in 0..<10 { lab.advance() }
            lab.observe()
        }
    }

    private var status: Judgment? { lab.injections.first { $0.outcome.injection.id == step + 1 } }

    private mutating func runSteps() {
        guard plan.hasLaggingBystander else { return _ = lab.runSteps() }
        let others: [String] = plan.scenario.nodeNames.filter { $0 != "rn2" }
        var act: Observations.Act = .init(step: step + 1, at: lab.seen.now, effect: nil)
        guard lab.begin() else { return fail("the network did not start") }
        _ = lab.perform(.init(.afterwards(), .partition([["rn2"], others]), expecting: []), &act)
        lab.world.decide(at: lab.index(of: "rn1"), back: 0)
        // The link returns as soon as the order has reached every node.
        lab.performSteps { [step] lab, done in
            if done == step { _ = lab.perform(.init(.afterwards(), .heal, expecting: []), &act) }
        }
    }

    /// Nil if the run has failed.
    mutating func run() -> InjectionVerdict? {
        runSteps()
        guard let act = lab.seen.act(of: step), act.refusal == nil else {
            fail("the injection was refused: \(lab.seen.acts.last?.refusal ?? lab.seen.troubles.joined())")
            return nil
        }
        pass(atMost: VerdictPlan.patience) { lab in
            lab.seen.judgment(of: act).map { $0.verdict != .armed && $0.verdict != .occurred } == true
        }
        pass(atMost: Self.settlingTime)
        guard let waited = lab.seen.judgment(of: act), let listed = status else {
            fail("no node has a record of the injection")
            return nil
        }
        if waited.verdict != listed.verdict { fail("--wait says \(waited.verdict), and --status \(listed.verdict)") }
        compareWithTruth(listed)
        compareWithChain(listed)
        guard listed.hasOccurred else { return listed.verdict }
        if listed.needsRecovery, plan.recovers {
            var recovery: Observations.Act = .init(step: step + 1, at: lab.seen.now, effect: nil)
            if let refusal = lab.perform(
                .init(.afterwards(), .recover(keepsValidators: true), expecting: []), &recovery)
            {
                fail("cannot recover: \(refusal)")
            }
            pass(atMost: Self.settlingTime)
        }
        for name in listed.culprits.compactMap(lab.seen.name) { lab.kill(lab.index(of: name)) }
        if let later = status, later.verdict != listed.verdict {
            fail("the verdict was \(listed.verdict), and is \(later.verdict) without its culprits")
        }
        return listed.verdict
    }

    /// Nothing has been rolled back since the injection.
    private mutating func compareWithChain(_ judgment: Judgment) {
        let hasHalted: Bool = lab.world.machines.contains { $0.node?.standstill != nil }
        if judgment.needsRecovery != hasHalted {
            fail(hasHalted ? "a node has halted, but no recovery is due" : "a recovery is due, but no node has halted")
        }
        if plan.level.haltsChain, judgment.verdict == .proven, !hasHalted {
            fail("it is proven, but no node has halted")
        }
        if judgment.isDiscarded { fail("it is called rolled back") }
    }

    /// The simulator runs the culprits itself, so their records are true.
    private mutating func compareWithTruth(_ judgment: Judgment) {
        let deeds: [InjectionRecord] = lab.seen.records.filter(\.hasMisbehaved)
        let own: [InjectionRecord] = deeds.filter { $0.id == step + 1 }
        let proofs: [ProvenFault] = lab.world.machines.flatMap(\.disk.faults).map(\.fault)
        if let (observed, accused) = lab.seen.unexplainedAccusations.first {
            fail("the proof of \(observed.report.rule) against \(accused.short) is called a false accusation")
        }
        for blamed in judgment.proofs.flatMap(\.proof.guilty) + judgment.signs.compactMap(\.sign.about)
        where !own.contains(where: { $0.node == blamed }) {
            fail("the verdict \(judgment.verdict) blames \(blamed.short), which has not taken part")
        }
        for score in MergedConduct(lab.views(of: nil).compactMap(\.conduct)).scores
        where score.observed.contains(where: { $0.kind == .censorship })
            && !(plan.fault == .censorship && own.contains { $0.node == score.validator })
        {
            fail("\(score.validator.short) is reported as a censor")
        }
        let isProven: Bool = proofs.contains { proof in
            plan.fault.proofs.contains { $0.fits(kind: proof.kind.name, rule: proof.rule) }
                && own.contains { $0.status == .applied && $0.height == proof.height && proof.guilty.contains($0.node) }
                && (!plan.level.haltsChain || proof.isSealed)
        }
        if isProven, judgment.verdict != .proven {
            fail("a node has its proof, but the verdict is \(judgment.verdict)")
        }
        if !plan.fault.isProvable, own.contains(where: { $0.status == .applied }),
            ![.observed, .unavailable].contains(judgment.verdict)
        {
            fail("it has occurred, but the verdict is \(judgment.verdict)")
        }
        if [.armed, .occurred, .provenOtherwise].contains(judgment.verdict) { fail("it is still \(judgment.verdict)") }
    }

    /// Runs the same network without the fault, and judges the other run's order by it, as if its culprits were stopped.
    mutating func objection(toOrderOf real: VerdictSimulation) -> String? {
        let order: [InjectionRecord] = real.lab.seen.records.filter { $0.id == step + 1 && $0.status == .bystander }
        runSteps()
        let last: Height = min(order.map(\.height).max() ?? 0, real.lab.head) + 3
        pass(atMost: VerdictPlan.patience) { $0.head >= last }
        if let violation = lab.world.oracle.violation { return "\(violation)" }
        guard let judgment = Judgment.all(in: order, lab.views(of: nil).evidence).first else { return nil }
        return judgment.hasOccurred ? "the verdict is \(judgment.verdict)" : nil
    }
}
