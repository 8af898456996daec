import Chain
import FaultCatalog
import FaultProofs
import Incidents
import Lab
import Misconduct
import Node
import Primitives
import Ranger

extension Simulation {
    /// Checks what a number of colluders achieves against the quorum rule, and then recovers (simulation.md).
    public static func runColluders(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        var simulation: ColluderSimulation = .init(ColluderPlan(seed: seed), keepsTrace: keepsTrace)
        simulation.run()
        var report: SimulationReport = .init(of: simulation.lab.world)
        report.plan = "seed \(seed.value): \(simulation.plan)"
        report.figures = simulation.figures
        return report
    }
}

/// The attack. The extensions have what happens beside it, the recovery, and the audit of the final chain.
struct ColluderSimulation {
    static let timeout: Duration = .seconds(120)
    /// Lab ticks between two looks at the network.
    private static let ticksPerStep: Int = 10
    /// How long users keep paying on a branch that may not grow.
    private static let loadTimeout: Duration = .seconds(15)

    let plan: ColluderPlan
    var lab: LabRun
    var outages: OutageSchedule
    var confirmations: Confirmations = .init()
    var clients: [PayingClient] = []
    /// With blocks on demand: the machines at which somebody keeps asking for one.
    var miners: [Int] = []
    /// By side, the cheat code that funds its beneficiary.
    var gifts: [Int: Override] = [:]
    var nextRequest: Duration = .zero
    private(set) var figures: [(name: String, count: UInt64)] = []

    init(_ plan: ColluderPlan, keepsTrace: Bool) {
        do {
            lab = try LabRun(
                plan.scenario, doubles: plan.colluders, pool: PaymentLoad.poolLimits,
                hasOverrides: plan.events.needsOverrides)
        } catch {
            preconditionFailure("\(plan) is invalid: \(error)")
        }
        self.plan = plan
        outages = OutageSchedule(plan.events.outages)
        lab.world.keepsTrace = keepsTrace
        lab.world.keepsNotes = false
        for index in lab.indices { lab.world.machines[index].disk.history.window.limit = plan.events.historyLimit }
    }

    func machine(_ name: String) -> SimulatedMachine { lab.world.machines[lab.index(of: name)] }
    var isSound: Bool { lab.world.oracle.violation == nil }
    mutating func fail(_ reason: String) { lab.world.oracle.report(.wrongVerdict(reason)) }

    mutating func count(_ figure: String, _ number: Int = 1) {
        if number > 0 { figures.append((figure, UInt64(number))) }
    }

    @discardableResult
    mutating func pass(atMost duration: Duration = timeout, until isDone: (Self) -> Bool = { _ in false }) -> Bool {
        let end: Duration = lab.time + duration
        while lab.time < end, isSound, !isDone(self) { step() }
        return isSound && isDone(self)
    }

    private mutating func step() {
        sendRequests()
        reviewHistories()
        for _ in 0..<Self.ticksPerStep { lab.advance() }
        for index in lab.indices { confirmations.read(lab.world.machines[index]) }
        runOutages()
    }

    private mutating func perform(_ step: Scenario.Step) {
        var act: Observations.Act = .init(step: 0, at: lab.seen.now, effect: nil)
        if let refusal = lab.perform(step, &act) { fail("\(step.disruption) was refused: \(refusal)") }
        lab.seen.tell(act)
    }

    private mutating func perform(_ action: Disruption) { perform(Scenario.Step(.afterwards(), action, expecting: [])) }

    mutating func run() {
        guard lab.begin() else { return fail("the network did not start") }
        prepare()
        guard isSound else { return }
        perform(.kill([ColluderPlan.latecomer]))
        let hasSucceeded: Bool = plan.attack == .partition ? divide() : inject()
        guard isSound else { return }
        count("\(plan.attack) \(hasSucceeded ? "succeeded" : "failed")")
        // A drawn committee may lack some colluders of a partition.
        let isEnough: Bool = plan.hasEnoughColluders
        guard hasSucceeded == isEnough || isEnough && plan.isDrawn && plan.attack == .partition else {
            return fail("\(plan.needed) colluders are needed, but they have \(hasSucceeded ? "succeeded" : "failed")")
        }
        if hasSucceeded { return recover() }
        endOutages()
        awaitNewBlocks(at: ColluderPlan.rangers.map(lab.index))
    }

    /// Returns whether the verdict is `proven` rather than `failed`.
    private mutating func inject() -> Bool {
        let fault: FaultKind = plan.attack == .fork ? .fork : .hiddenMint
        var injection: Scenario.Step = .init(
            .afterwards(), .inject(fault: fault.rawValue, level: plan.attack == .fork ? .fork : .sealed, by: .proposer),
            expecting: [])
        injection.colluders = plan.isDrawn ? .count(plan.colluders.count) : .named(plan.colluders)
        begin(.attack)
        lab.observe()
        perform(injection)
        startUsers(of: 0, at: lab.indices, witness: lab.index(of: ColluderPlan.rangers[0]))
        let end: Duration = lab.time + Self.timeout
        while lab.time < end, isSound {
            step()
            lab.observe()
            guard let judgment = lab.injections.first, judgment.verdict == .failed || judgment.needsRecovery
            else { continue }
            if judgment.outcome.needed != plan.needed { fail("the threshold is not \(plan.needed)") }
            if judgment.culprits.count != plan.colluders.count { fail("there are \(judgment.culprits.count) culprits") }
            if judgment.verdict == .proven, plan.attack == .invalidBlock { payOnInvalidBlock() }
            stopUsers()
            begin(.heal)
            return judgment.verdict == .proven
        }
        fail("the verdict is \(lab.injections.first?.text ?? "missing")")
        return false
    }

    /// The signers of an invalid block keep building on it, and keep issuing receipts.
    private mutating func payOnInvalidBlock() {
        guard let height = lab.world.oracle.wrongHeight,
            case let signers = lab.indices.filter({ lab.world.machines[$0].chain.lastHeight >= height }),
            let witness = signers.first
        else { return }
        clients = clients.map { PayingClient(machines: signers, witness: witness, sequences: $0.sequences) }
        mineRun(of: 0, at: witness, isEarly: true)
        pass(atMost: Self.loadTimeout, until: \.hasPaid)
        mineRun(of: 0, at: witness, isEarly: false)
        pass(atMost: Self.loadTimeout) { $0.hasMined(at: witness) }
    }

    /// Returns whether the two sides have sealed different blocks.
    private mutating func divide() -> Bool {
        let rangers: [Int] = ColluderPlan.rangers.map(lab.index)
        let goal: Int = (lab.indices.map { lab.world.machines[$0].chain.count }.max() ?? 0) + 2 + plan.depth
        func isDeep(_ run: Self) -> Bool { rangers.allSatisfy { run.lab.world.machines[$0].chain.count >= goal } }
        perform(.partition(plan.sides, colluders: plan.colluders))
        begin(.attack)
        let colluders: [[Int]] = [plan.colluders.map(lab.index), Array(lab.indices.count..<lab.world.machines.count)]
        for side in 0..<2 {
            mineRun(of: side, at: rangers[side], isEarly: true)
            startUsers(of: side, at: plan.sides[side].map(lab.index) + colluders[side], witness: rangers[side])
        }
        miners = rangers
        // Two sides with the same validators would seal the same empty blocks.
        if plan.colluders.count == plan.scenario.council, plan.events.load == nil {
            for _ in 0..<8 { lab.world.transfer(from: 0) }
        }
        // Without a quorum in some drawn committee, a side stalls for good while the other one keeps sealing.
        let mustFork: Bool = plan.hasEnoughColluders && !plan.isDrawn
        let brief: Duration = .seconds(plan.hasEnoughColluders ? 20 : 10)
        pass(atMost: mustFork ? Self.timeout + .seconds(5) * plan.depth : brief) {
            isDeep($0) && $0.lab.world.oracle.fork != nil && $0.hasPaid && $0.outages.isOver
        }
        if mustFork {
            if !isDeep(self) { fail("a side has stopped sealing") }
            if !hasPaid { fail("a side has not confirmed its payments") }
        }
        stopUsers()
        endOutages()
        if lab.world.oracle.fork != nil {
            for side in 0..<2 { mineRun(of: side, at: rangers[side], isEarly: false) }
            pass(atMost: Self.loadTimeout) { rangers.allSatisfy($0.hasMined) }
        }
        if plan.events.triesRollback { tryRollback("while twins run") }
        floodCheatCodes(at: rangers)
        perform(.heal)
        let hasBranches: Bool = lab.diagnosis.branches != nil
        countFork(between: rangers)
        if plan.events.triesRollback, hasBranches { tryRollback("before the fork is proven") }
        begin(.heal)
        awaitHeal()
        return lab.world.oracle.fork != nil
    }

    private mutating func countFork(between rangers: [Int]) {
        guard let fork = lab.world.oracle.fork else { return }
        let branches: [ArraySlice<CertifiedBlock>] = rangers.map { index in
            let chain: [CertifiedBlock] = lab.world.machines[index].chain
            return chain.dropFirst(chain.count(through: fork.height - 1))
        }
        let runs: Int = branches.count { $0.contains { $0.block.extension.runLength > 0 } }
        let history: Int = plan.events.historyLimit.map { Int($0) + SimulatedHistory.margin } ?? .max
        let traits: [(String, Bool)] = [
            ("in one round", fork.isSameRound), ("across rounds", !fork.isSameRound),
            ("of a drawn committee", plan.isDrawn), ("with blocks on demand", plan.events.minesOnDemand),
            ("after a rollback", lab.world.oracle.eras.latest != nil),
            ("1,000 blocks deep", branches.allSatisfy { $0.count >= 1_000 }),
            ("deeper than the history", branches.contains { $0.count > history }),
            ("of a pruned chain", rangers.contains { lab.world.machines[$0].disk.history.prunedHeight > 0 }),
            ("with a run on one branch", runs == 1), ("with runs on both branches", runs == 2),
        ]
        for (trait, applies) in traits where applies {
            count("fork \(trait), \(plan.preferred == nil ? "keeping no branch" : "keeping one branch")")
        }
    }
}
