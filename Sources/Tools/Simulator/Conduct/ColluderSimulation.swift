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
        report.figures = simulation.outcomes.map { ($0, 1) }
        return report
    }
}

/// Consecutive seeds go through every attack, size of the council and number of colluders.
private struct ColluderPlan: CustomStringConvertible {
    enum Attack: CaseIterable { case partition, invalidBlock, fork }

    private static let sizes: [(council: Int, colluders: Int)] = (4...13).flatMap { size in
        (1...size).map { (size, $0) }
    }

    let attack: Attack
    let scenario: Scenario
    let colluders: [String]
    /// With a partition: the honest nodes of each side, and how many blocks each side seals if it can.
    let sides: [[String]]
    let depth: Height
    /// Nil for a recovery from the common block.
    let preferred: String?

    init(seed: Seed) {
        var generator: SeededGenerator = .init(seed: seed.value)
        let number: Int = Int(seed.value % UInt64(Attack.allCases.count * Self.sizes.count))
        let (size, count): (Int, Int) = Self.sizes[number / Attack.allCases.count]
        attack = Attack.allCases[number % Attack.allCases.count]
        let idle: Scenario.Step = .init(
            .afterwards(), .nothing, expecting: [Expectation(.progress(blocks: 0, by: .someone), within: .seconds(1))])
        // The first pass has no drawn committee.
        let isDrawn: Bool = seed.value > number && generator.chance(40)
        var scenario: Scenario = .init(
            name: "colluders", summary: "", fault: nil, level: nil,
            council: size + (isDrawn ? Int(generator.pick(1...2)) : 0),
            rangers: 3, blockTime: .milliseconds(500), seed: seed.value, steps: [idle], patience: .seconds(7_200))
        if isDrawn {
            scenario.settings = NetworkSettings(manifest: [])
            scenario.settings?.committeeSizeMax = size
        }
        var honest: [String] = scenario.councilNames
        colluders = (0..<count).map { _ in honest.remove(at: Int(generator.pick(0...UInt64(honest.count - 1)))) }
        sides = [honest.dropLast(honest.count / 2) + ["rn1"], honest.suffix(honest.count / 2) + ["rn2"]]
        // Nodes have 256 headers in memory.
        let fixed: Height? = size == 4 ? [2: 1_000, 3: 300][count] : nil
        depth = fixed ?? generator.oneOf([1, 1, 3, 8, size <= 7 ? 20 : 2])
        (self.scenario, preferred) = (scenario, generator.oneOf([nil, "rn1", "rn2"]))
    }

    /// With the size of the committee.
    var size: Int { scenario.settings?.committeeSizeMax ?? scenario.council }
    var quorum: Int { (2 * size + 2) / 3 }
    var needed: Int { attack == .invalidBlock ? quorum : 2 * quorum - size }
    var isDrawn: Bool { size < scenario.council }

    var description: String {
        "\(attack) by \(colluders.listing) in a committee of \(size) of \(scenario.council)"
            + (attack == .partition ? ", \(depth) blocks deep, preferring \(preferred ?? "no branch")" : "")
    }
}

private struct ColluderSimulation {
    /// It is off from before the fault until after the recovery, and then fetches the chain.
    private static let latecomer: String = "rn3"
    private static let timeout: Duration = .seconds(120)

    let plan: ColluderPlan
    var lab: LabRun
    private(set) var outcomes: [String] = []

    init(_ plan: ColluderPlan, keepsTrace: Bool) {
        do { lab = try LabRun(plan.scenario, doubles: plan.colluders) } catch {
            preconditionFailure("\(plan) is invalid: \(error)")
        }
        (self.plan, lab.world.keepsTrace, lab.world.keepsNotes) = (plan, keepsTrace, false)
    }

    private func machine(_ name: String) -> SimulatedMachine { lab.world.machines[lab.index(of: name)] }
    private func head(_ name: String) -> Height { machine(name).disk.store.tail.height }
    private var isSound: Bool { lab.world.oracle.violation == nil }
    private mutating func fail(_ reason: String) { lab.world.oracle.report(.wrongVerdict(reason)) }

    @discardableResult
    private mutating func pass(atMost duration: Duration = timeout, until isDone: (Self) -> Bool) -> Bool {
        let end: Duration = lab.time + duration
        while lab.time < end, isSound, !isDone(self) { for _ in 0..<10 { lab.advance() } }
        return isSound && isDone(self)
    }

    private mutating func perform(_ step: Scenario.Step) {
        var act: Observations.Act = .init(step: 0, at: lab.seen.now, effect: nil)
        if let refusal = lab.perform(step, &act) { fail("\(step.disruption) was refused: \(refusal)") }
        lab.seen.tell(act)
    }

    private mutating func perform(_ action: Disruption) { perform(Scenario.Step(.afterwards(), action, expecting: [])) }

    mutating func run() {
        guard lab.begin() else { return fail("the network did not start") }
        perform(.kill([Self.latecomer]))
        let hasSucceeded: Bool = plan.attack == .partition ? divide() : inject()
        guard isSound else { return }
        outcomes.append("\(plan.attack) \(hasSucceeded ? "succeeded" : "failed")")
        // A drawn committee may lack some colluders of a partition.
        let isEnough: Bool = plan.colluders.count >= plan.needed
        guard hasSucceeded == isEnough || isEnough && plan.isDrawn && plan.attack == .partition else {
            return fail("\(plan.needed) colluders are needed, but they have \(hasSucceeded ? "succeeded" : "failed")")
        }
        if hasSucceeded { return recover() }
        let goal: Height = lab.head + 3
        if !pass(until: { min($0.head("rn1"), $0.head("rn2")) >= goal }) { fail("the chain has not continued") }
    }

    /// Returns whether the verdict is `proven` rather than `failed`.
    private mutating func inject() -> Bool {
        let fault: FaultKind = plan.attack == .fork ? .fork : .hiddenMint
        var step: Scenario.Step = .init(
            .afterwards(), .inject(fault: fault.rawValue, level: plan.attack == .fork ? .fork : .sealed, by: .proposer),
            expecting: [])
        step.colluders = plan.isDrawn ? .count(plan.colluders.count) : .named(plan.colluders)
        perform(step)
        let end: Duration = lab.time + Self.timeout
        while lab.time < end, isSound {
            for _ in 0..<10 { lab.advance() }
            lab.observe()
            guard let judgment = lab.injections.first?.judgment, judgment.verdict == .failed || judgment.needsRecovery
            else { continue }
            if judgment.outcome.needed != plan.needed { fail("the threshold is not \(plan.needed)") }
            if judgment.culprits.count != plan.colluders.count { fail("there are \(judgment.culprits.count) culprits") }
            return judgment.verdict == .proven
        }
        fail("the verdict is \(lab.injections.first?.text ?? "missing")")
        return false
    }

    /// Returns whether the two sides have sealed different blocks.
    private mutating func divide() -> Bool {
        perform(.partition(plan.sides, colluders: plan.colluders))
        // Two sides with the same validators would seal the same empty blocks.
        if plan.colluders.count == plan.scenario.council { for _ in 0..<8 { lab.world.transfer() } }
        let goal: Height = lab.head + 2 + plan.depth
        let isEnough: Bool = plan.colluders.count >= plan.needed
        pass(atMost: isEnough ? Self.timeout + .seconds(5) * plan.depth : .seconds(10)) {
            min($0.head("rn1"), $0.head("rn2")) >= goal && $0.lab.world.oracle.fork != nil
        }
        if isEnough, !plan.isDrawn, min(head("rn1"), head("rn2")) < goal { fail("a side has stopped sealing") }
        if let fork = lab.world.oracle.fork {
            outcomes += [fork.isSameRound ? "fork in one round" : "fork across rounds"]
            if plan.isDrawn { outcomes.append("fork of a drawn committee") }
            if min(head("rn1"), head("rn2")) >= fork.height + 999 { outcomes.append("fork 1,000 blocks deep") }
        }
        perform(.heal)
        return lab.world.oracle.fork != nil
    }

    private mutating func recover() {
        guard pass(until: { $0.lab.diagnosis.stop?.report.fault != nil && !$0.lab.diagnosis.isProvingFork }),
            let stop = lab.diagnosis.stop?.report
        else { return fail("the fault was not proven") }
        if let fork = lab.world.oracle.fork, fork.height != stop.height {
            fail("the fork at height \(fork.height) was proven at \(stop.height)")
        }
        // The oracle reports every conviction of an honest validator.
        if stop.signers.count < plan.needed { fail("only \(stop.signers.count) of \(plan.needed) are convicted") }
        let preferred: String? = plan.attack == .partition ? plan.preferred : nil
        let guide: Int = lab.index(of: preferred ?? "rn1")
        let height: Height = preferred.map(head) ?? stop.lastGoodHeight
        let kept: Hash32 = lab.world.hash(at: height, of: guide)
        // A node of the losing branch may miss the recovery, or crash during it.
        let victim: Int = lab.index(of: preferred == "rn2" ? "rn1" : "rn2")
        lab.world.machines[victim].crash = (Int(plan.scenario.seed / 7 % 40), .milliseconds(300))
        lab.world.agenda.plan(.restart(machine: lab.index(of: Self.latecomer)), at: lab.world.now + .seconds(2))
        perform(.recover(keepsValidators: !lab.diagnosis.canRemoveSigners, prefer: preferred))
        guard
            pass(until: { run in
                run.lab.indices.allSatisfy { run.lab.world.machines[$0].node?.tail.height ?? 0 > height + 2 }
            })
        else { return fail("the chain has not continued after block \(height)") }
        for index in lab.indices where lab.world.hash(at: height, of: index) != kept {
            fail("\(lab.world.name(index)) has another block \(height)")
        }
        if lab.diagnosis.fault != nil { fail("a fault is still open: \(lab.diagnosis.text)") }
        if preferred != nil { outcomes.append("recovery of one branch") }
    }
}
