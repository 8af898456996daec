import Chain
import FaultCatalog
import Lab
import LinkModel
import Misconduct
import Node
import Primitives
import Ranger

extension Simulation {
    /// Compares what nodes conclude about validators with what really happened (simulation.md).
    public static func runConduct(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        var simulation: ConductSimulation = .init(seed: seed, keepsTrace: keepsTrace)
        simulation.run()
        var report: SimulationReport = .init(of: simulation.lab.world)
        report.plan = "seed \(seed.value): " + simulation.events.joined(separator: "; ")
        report.figures = [
            ("runs with \(simulation.fault.map { $0 == .custom ? "skew" : $0.rawValue } ?? "no fault")", 1),
            ("full blocks", simulation.fullBlocks),
        ]
        return report
    }
}

/// A lasting fault, or none, through several outages and then on a calm network.
struct ConductSimulation {
    /// The faults that can last. `custom` stands for a skewed clock.
    private static let faults: [FaultKind] = [
        .silentValidator, .silentProposer, .overspend, .censorship, .custom, .doubleCommit, .censorship,
    ]

    /// A censor that has left a transaction out of this many blocks must have been reported.
    private static let censoredBuildsMax: Int = 7
    private static let checkInterval: Duration = .milliseconds(250)
    /// A calm network that takes longer has stalled.
    private static let calmTimeMax: Duration = .seconds(150)

    var lab: LabRun
    var generator: SeededGenerator
    let fault: FaultKind?
    let culprits: [String]
    private(set) var events: [String] = []
    var truth: ReachabilityLog = .init()
    var isCongested: Bool = false

    init(seed: Seed, keepsTrace: Bool) {
        var generator: SeededGenerator = .init(seed: seed.value)
        // The step is never executed. It gives the chain the rules under which rangers see the pool.
        var step: Scenario.Step = .init(
            .afterwards(), .nothing, expecting: [Expectation(.nothingFlagged, within: .seconds(1))])
        step.censors = []
        var scenario: Scenario = .init(
            name: "conduct", summary: "", fault: nil, level: nil, council: generator.oneOf([4, 4, 4, 5, 7]),
            rangers: generator.oneOf([1, 1, 2]), blockTime: .milliseconds(500), seed: seed.value, steps: [step],
            patience: .seconds(600))
        scenario.settings = NetworkSettings(manifest: [])
        scenario.settings?.gasLimit = Self.gasLimit
        let fault: FaultKind? = generator.chance(25) ? nil : generator.oneOf(Self.faults)
        let first: String = generator.oneOf(scenario.councilNames)
        let share: UInt64 = fault == .censorship ? generator.oneOf([0, 50, 100]) : 0
        let culprits: [String] =
            fault == nil ? [] : scenario.councilNames.filter { $0 == first || generator.chance(share) }
        (self.fault, self.culprits, self.generator) = (fault, culprits, generator)
        let strictShare: UInt64 = generator.oneOf([0, 0, 30, 100])
        let strict: [String] = scenario.councilNames.filter { !culprits.contains($0) && generator.chance(strictShare) }
        events = strict.map { "\($0) has a strict pool" }
        do { lab = try LabRun(scenario, strictPools: strict) } catch {
            preconditionFailure("the scenario of seed \(seed) is invalid: \(error)")
        }
        (lab.world.keepsTrace, lab.world.keepsNotes) = (keepsTrace, false)
    }

    var validators: [String] { lab.scenario.councilNames }

    func node(_ name: String) -> Node<SimulatedScheme>? { lab.world.machines[lab.index(of: name)].node }

    mutating func fail(_ reason: String) { lab.world.oracle.report(.wrongVerdict(reason)) }

    mutating func run() {
        guard lab.begin() else { return fail("the network did not start") }
        if generator.chance(70) { inject() }
        for _ in 0..<generator.pick(1...3) { disturb() }
        // A node that has just started has yet to load its injections.
        pass(Self.checkInterval)
        perform(.cancel)
        isCongested = false
        wait("the nodes did not catch up") { $0.truth.recovering.isEmpty && $0.isBacklogGone }
        if fault == .censorship, generator.chance(60) { slowDown() }
        inject()
        // A report needs at most four turns, and the fault starts within one more.
        // A censor's turn is lost while the transaction, or the request for reports, is still on its way.
        let turns: Int = fault == .censorship ? 8 : 5
        let deadline: Height = lab.head + Height(turns * validators.count + 4)
        wait("the chain has stalled") { $0.lab.head >= deadline || $0.fault != nil && $0.unnamedCulprits.isEmpty }
        // The censor whose turn follows an honest validator's may find no transaction of the account.
        let overdue: String? = unnamedCulprits.first { name in
            let builds: Int? = lab.world.machines[lab.index(of: name)].byzantine?.censoredBuildCount
            return fault != .censorship || builds ?? 0 >= Self.censoredBuildsMax
        }
        if let name = overdue { fail("a ranger has not named \(name) by block \(deadline)") }
    }

    private mutating func inject() {
        guard let fault else { return }
        guard fault != .custom else { return perform(.skew(culprits[0], by: .seconds(60))) }
        var step: Scenario.Step = .init(
            .height(1),
            .inject(fault: fault.rawValue, level: fault == .overspend ? .proposal : .conduct, by: .node(culprits[0])),
            expecting: [])
        (step.repeats, step.isFlexible, step.censors) = (true, true, fault == .censorship ? culprits : nil)
        perform(step)
        events[events.count - 1] += " by \(culprits.enumeration)"
    }

    /// No slow or missing link may hide a censor.
    private mutating func slowDown() {
        let delay: Duration = .milliseconds(generator.pick(100...300))
        truth.disturbed = lab.scenario.nodeNames
        switch generator.pick(0...2) {
        case 0: perform(.delay(.all, by: delay, jitter: .zero))
        case 1: perform(.delay(.of("rn1"), by: delay * 2, jitter: .zero))
        default: perform(.partition([["rn1"], [culprits[0]]]))
        }
    }

    private mutating func disturb() {
        let (one, all): (String, [String]) = (generator.oneOf(lab.scenario.nodeNames), lab.scenario.nodeNames)
        isCongested = generator.chance(30)
        pass(.milliseconds(generator.pick(500...4_000)))
        let (begin, end, affected): (Disruption, Disruption, [String])
        switch generator.pick(0...7) {
        case 0: (begin, end, affected) = (.kill([one]), .start([one]), [one])
        case 1: (begin, end, affected) = (.pause([one]), .resume([one]), [one])
        case 2: (begin, end, affected) = (.partition([[one], all.filter { $0 != one }]), .heal, [one])
        case 3:
            let side: [String] = Array(validators.prefix(validators.count / 2))
            (begin, end, affected) = (.partition([side, all.filter { !side.contains($0) }]), .heal, all)
        case 4: (begin, end, affected) = (.partition(validators.dropLast().map { [$0] }), .heal, validators.dropLast())
        case 5:
            (begin, end, affected) = (
                .delay(.of(one), by: .milliseconds(generator.pick(100...900)), jitter: .milliseconds(50)), .heal, [one]
            )
        default: return rollBack()
        }
        truth.disturbed = affected
        perform(begin)
        pass(.milliseconds(generator.pick(1_000...10_000)))
        perform(end)
        truth.disturbed = []
    }

    private mutating func rollBack() {
        let own: Height = node(validators[0])?.tail.height ?? 0
        let height: Height = own - min(own, generator.pick(0...20))
        events.append("roll back to \(height)")
        let order: LabRun.RollbackOrder = .init(
            height: height, machine: lab.indices[0], keepsTransactions: generator.chance(50))
        if let refusal = lab.rollBack(order, 0) {
            fail(refusal)
        }
        truth.mark(height...max(height, lab.head))
    }

    private mutating func perform(_ disruption: Disruption) {
        perform(Scenario.Step(.afterwards(), disruption, expecting: []))
    }

    private mutating func perform(_ step: Scenario.Step) {
        var act: Observations.Act = .init(step: events.count, at: lab.seen.now, effect: nil)
        events.append("\(step.disruption)")
        lab.world.record("\(step.disruption)")
        noteReachability()
        if let refusal = lab.perform(step, &act) { fail("cannot \(step.disruption): \(refusal)") }
    }

    private mutating func wait(_ failure: String, until isDone: (ConductSimulation) -> Bool) {
        let deadline: Duration = lab.time + Self.calmTimeMax
        while lab.world.oracle.violation == nil, !isDone(self) {
            guard lab.time < deadline else { return fail(failure) }
            pass(Self.checkInterval)
        }
    }

    private mutating func pass(_ duration: Duration) {
        let end: Duration = lab.time + duration
        while lab.time < end, lab.world.oracle.violation == nil {
            sendTransactions()
            let next: Duration = min(end, lab.time + Self.checkInterval)
            while lab.time < next { lab.advance() }
            noteReachability()
            checkAccounts()
            checkExplanations()
        }
    }
}
