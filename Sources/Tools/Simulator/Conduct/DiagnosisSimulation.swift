import Chain
import FaultCatalog
import FaultProofs
import Health
import Incidents
import Lab
import LinkModel
import Misconduct
import Node
import Plans
import Primitives

extension Simulation {
    /// Compares a diagnosis with what has really happened, and then follows its advice (simulation.md).
    public static func runDiagnosis(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        var simulation: DiagnosisSimulation = .init(DiagnosisPlan(seed: seed), keepsTrace: keepsTrace)
        let found: [String] = simulation.run()
        var report: SimulationReport = .init(of: simulation.lab.world)
        report.plan = "seed \(seed.value): \(simulation.plan)"
        report.figures = found.map { ("diagnoses with \($0)", 1) }
        return report
    }
}

/// What happens to a network before it is diagnosed.
private struct DiagnosisPlan: CustomStringConvertible {
    enum Event: CaseIterable {
        case nothing, rollback, invalidBlock, recovery
        /// Colluders run on both sides of a partition.
        case fork
    }

    /// It makes the rollbacks, and always stays reachable. A survey knows nothing of an era that no node reports.
    static let anchor: String = "rn1"

    let scenario: Scenario
    let event: Event
    let depth: Height
    /// They miss the rollback or the recovery. In a fork, they are the honest nodes of the second side.
    private(set) var isolated: [String] = []
    private(set) var stopped: [String] = []
    private(set) var paused: [String] = []
    private(set) var moved: [String] = []
    /// They run twice.
    private(set) var doubled: [String] = []

    init(seed: Seed) {
        var generator: SeededGenerator = .init(seed: seed.value)
        (event, depth) = (generator.oneOf(Event.allCases), generator.pick(0...5))
        let idle: Scenario.Step = .init(
            .afterwards(), .nothing, expecting: [Expectation(.progress(blocks: 0, by: .someone), within: .seconds(1))])
        scenario = Scenario(
            name: "diagnosis", summary: "", fault: nil, level: nil, council: generator.oneOf([4, 4, 4, 5, 7]),
            rangers: 2,
            blockTime: .seconds(1), seed: seed.value, steps: [idle], patience: .seconds(600))
        var free: [String] = scenario.nodeNames.filter { $0 != Self.anchor }
        func draw(_ count: UInt64) -> [String] {
            (0..<min(Int(count), free.count)).map { _ in
                free.remove(at: Int(generator.pick(0...UInt64(free.count - 1))))
            }
        }
        guard event != .fork else {
            free = scenario.councilNames
            let (size, quorum): (Int, Int) = (free.count, (2 * free.count + 2) / 3)
            doubled = draw(UInt64(2 * quorum - size))
            isolated = draw(UInt64(size - quorum)) + ["rn2"]
            return
        }
        let isMissed: Bool = event == .rollback || event == .recovery
        let counts: [UInt64] = [isMissed ? [1, 1, 2] : [0, 0, 1, 2], [0, 0, 0, 1], [0, 0, 1, 2], [0, 0, 0, 1]].map {
            generator.oneOf($0)
        }
        (isolated, moved, stopped, paused) = (draw(counts[0]), draw(counts[1]), draw(counts[2]), draw(counts[3]))
        // A validator that runs twice would be convicted, and rightly so.
        if free.contains("rn2"), generator.chance(50) { doubled = ["rn2"] }
    }

    var description: String {
        let groups: [(String, [String])] = [
            ("isolated", isolated), ("moved", moved), ("doubled", doubled), ("stopped", stopped), ("paused", paused),
        ]
        return
            (["\(event) among \(scenario.councilNames.count)"]
            + groups.filter { !$1.isEmpty }.map { "\($0) \($1.listing)" })
            .joined(separator: "; ")
    }
}

private struct DiagnosisSimulation {
    /// Longer than a diagnosis waits before it calls a block late.
    private static let settlingTime: Duration = .seconds(12)
    private static let remedyTimeout: Duration = .seconds(90)
    private static let remediesMax: Int = 16

    let plan: DiagnosisPlan
    var lab: LabRun
    private var colluders: [Address] = []

    init(_ plan: DiagnosisPlan, keepsTrace: Bool) {
        do { lab = try LabRun(plan.scenario, doubles: plan.moved + plan.doubled) } catch {
            preconditionFailure("\(plan) is invalid: \(error)")
        }
        (self.plan, lab.world.keepsTrace, lab.world.keepsNotes) = (plan, keepsTrace, false)
    }

    private var anchor: Int { lab.index(of: DiagnosisPlan.anchor) }
    private func machine(_ name: String) -> SimulatedMachine { lab.world.machines[lab.index(of: name)] }
    private func double(of name: String) -> Int? { lab.world.machines.firstIndex { $0.name == name + "b" } }
    private mutating func fail(_ reason: String) { lab.world.oracle.report(.wrongVerdict(reason)) }

    @discardableResult
    private mutating func pass(atMost duration: Duration, until isDone: (LabRun) -> Bool = { _ in false }) -> Bool {
        let end: Duration = lab.time + duration
        while lab.time < end, lab.world.oracle.violation == nil {
            for _ in 0..<50 { lab.advance() }
            if isDone(lab) { return true }
        }
        return false
    }

    /// - Returns: The kinds of findings that it has checked.
    mutating func run() -> [String] {
        if !lab.begin() { fail("the network did not start") }
        pass(atMost: .seconds(4))
        cause()
        pass(atMost: Self.settlingTime)
        let diagnosis: Diagnosis = lab.diagnosis
        compareWithTruth(diagnosis)
        let height: Height =
            lab.world.oracle.fork.map { $0.height - 1 } ?? lab.world.machines[anchor].disk.store.tail.height
        let block: Hash32 = lab.world.hash(at: height, of: anchor)
        followAdvice()
        if lab.world.oracle.violation == nil { requireNoHarm(toBlock: block, at: height) }
        return diagnosis.findings.map(\.label).distinct
    }

    // MARK: Causes

    private mutating func cause() {
        if plan.event == .invalidBlock || plan.event == .recovery { sealInvalidBlock() }
        var side: [Int] = plan.isolated.map(lab.index)
        if plan.event == .fork {
            (lab.world.oracle.expectsForks, colluders) = (true, plan.doubled.map { machine($0).address })
            side += plan.doubled.compactMap(double)
        }
        let others: [Int] = lab.world.machines.indices.filter { !side.contains($0) }
        lab.world.disturb(side.flatMap { one in others.map { (one, $0) } }) { $0.isCut = true }
        pass(atMost: .seconds(2))
        if plan.event == .rollback { lab.world.decide(at: anchor, back: plan.depth, keepsTransactions: false) }
        if plan.event == .recovery { recover(keepsValidators: true, through: anchor) }
        pass(atMost: .seconds(1))
        for name in plan.stopped + plan.moved { lab.kill(lab.index(of: name)) }
        for name in plan.paused { lab.world.pause(lab.index(of: name)) }
        for name in plan.moved + plan.doubled { lab.world.befall(.doubled(machine: lab.index(of: name))) }
    }

    private mutating func sealInvalidBlock() {
        var step: Scenario.Step = .init(
            .height(1), .inject(fault: FaultKind.hiddenMint.rawValue, level: .sealed, by: .node("cn1")), expecting: [])
        step.isFlexible = true
        var act: Observations.Act = .init(step: 0, at: lab.seen.now, effect: nil)
        if let refusal = lab.perform(step, &act) { return fail("the injection was refused: \(refusal)") }
        if !pass(atMost: Self.remedyTimeout, until: { [anchor] in $0.world.machines[anchor].node?.standstill != nil }) {
            fail("no invalid block was sealed")
        }
        pass(atMost: .seconds(1))
        colluders = lab.world.machines.flatMap { $0.byzantine?.injectionRecords ?? [] }.flatMap { $0.culprits ?? [] }
    }

    // MARK: Checks

    /// The nodes that respond, and have followed the latest rollback.
    private var current: [SimulatedMachine] {
        lab.running.map { lab.world.machines[$0] }.filter { $0.disk.eras == lab.world.oracle.eras }
    }

    private mutating func compareWithTruth(_ diagnosis: Diagnosis) {
        let heads: [Height] = current.map(\.disk.store.tail.height)
        if diagnosis.head != heads.max() { fail("the head is \(heads.max() ?? 0), not \(diagnosis.head ?? 0)") }
        let chain: String = HealthFinding.subject(chain: lab.world.genesis.rules.chainID)
        var expected: [String] =
            (plan.stopped + plan.paused).map { "down \($0)" } + plan.moved.map { "elsewhere \($0)" }
        let stale: [String] = lab.running.map(lab.world.name).filter { !current.map(\.name).contains($0) }
        expected += stale.map { "missedRollback \($0)" }
        if lab.world.oracle.needsRecovery { expected.append("fault \(chain)") }
        expected += plan.event == .fork ? ["branches \(chain)"] : plan.doubled.map { "keyClash \($0)" }
        if diagnosis.fork?.height != lab.world.oracle.fork?.height { fail("the fork is misplaced: \(diagnosis.text)") }
        // What comes next shows whether the chain is live.
        let isLive: Bool = pass(atMost: Self.settlingTime) { [names = current.map(\.name)] lab in
            names.contains { lab.world.machines[lab.index(of: $0)].disk.store.tail.height > (heads.max() ?? 0) + 1 }
        }
        var tolerated: [String] = []
        if !isLive {
            expected.append("stalled \(chain)")
            // No side of a stalled chain is more cut off than another.
            tolerated = plan.isolated.isEmpty ? [] : plan.scenario.nodeNames.map { "cutOff \($0)" } + ["lagging rn2"]
        } else if plan.event != .fork {
            expected += plan.isolated.filter { machine($0).node?.standstill == nil || stale.contains($0) }.map {
                "cutOff \($0)"
            }
        }
        let found: [String] = diagnosis.findings.map { "\($0.label) \($0.subject)" }
        for finding in found where !(expected + tolerated).contains(finding) {
            fail("\(finding) is false: \(diagnosis.text)")
        }
        for finding in expected where !found.contains(finding) { fail("\(finding) is not found: \(diagnosis.text)") }
    }

    private mutating func requireNoHarm(toBlock block: Hash32, at height: Height) {
        for index in lab.running
        where lab.world.machines[index].disk.store.tail.height < height
            || lab.world.hash(at: height, of: index) != block
        {
            fail("\(lab.world.name(index)) has lost the valid block \(height)")
        }
        let council: Council = lab.world.council(at: lab.world.machines[anchor].disk.store.tail.height + 1, of: anchor)
        let guilty: [Address] = lab.world.machines.flatMap(\.disk.faults).flatMap(\.fault.guilty)
        for name in plan.scenario.councilNames where !colluders.contains(machine(name).address) {
            if guilty.contains(machine(name).address) { fail("the honest \(name) is convicted") }
            if council.member(machine(name).address) == nil { fail("the honest \(name) was removed") }
        }
    }

    // MARK: Remedies

    private mutating func followAdvice() {
        func open(in lab: LabRun) -> [NetworkFinding] { lab.diagnosis.findings.filter { $0.label != "elsewhere" } }
        for _ in 0..<Self.remediesMax {
            // A stall may need the remedies of several other findings.
            let next: NetworkFinding? = open(in: lab).first {
                $0.kind != .stalled && $0.remedy != nil && $0.remedy != .logs($0.subject)
            }
            guard let next, let remedy = next.remedy, lab.world.oracle.violation == nil else { break }
            lab.world.record("advice: \(remedy)")
            apply(remedy)
            let hasEnded: Bool = pass(atMost: Self.remedyTimeout) {
                !open(in: $0).contains { $0.label == next.label && $0.subject == next.subject }
            }
            if !hasEnded { fail("\(next.label) \(next.subject) remains after \(remedy): \(lab.diagnosis.text)") }
            // Nodes halt before they have all votes for their proof.
            pass(atMost: .seconds(next.label == "branches" ? 4 : 1))
        }
        // A stall that only links cause has no other finding.
        if let remedy = open(in: lab).first?.remedy, remedy == .heal { apply(remedy) }
        let head: Height = lab.diagnosis.head ?? 0
        if !pass(atMost: Self.remedyTimeout, until: { open(in: $0).isEmpty && $0.diagnosis.head ?? 0 > head + 1 }) {
            fail("the advice has not repaired the network: \(lab.diagnosis.text)")
        }
    }

    private mutating func apply(_ remedy: Remedy) {
        switch remedy {
        case .start(let name): lab.world.powerOn(lab.index(of: name))
        case .resume(let name): lab.world.resume(lab.index(of: name))
        case .stopSecondProcess(let name): if let index = double(of: name) { lab.world.powerOff(index) }
        case .heal:
            // Colluders end their second processes, which would otherwise keep their links.
            for index in plan.event == .fork ? plan.doubled.compactMap(double) : [] { lab.world.powerOff(index) }
            lab.world.changeLinks { $0.heal() }
        case .recover(let keepsValidators): recover(keepsValidators: keepsValidators)
        case .up, .restart, .resync, .remove, .logs: fail("nothing has happened that \(remedy) repairs")
        }
    }

    private mutating func recover(keepsValidators: Bool, through machine: Int? = nil) {
        do {
            let recovery: RecoveryPlan = try lab.recoveryPlan(RecoveryRequest(keepsValidators: keepsValidators))
            if !lab.world.carryOut(recovery, through: machine) { fail("nobody could write the recovery record") }
        } catch {
            fail("the recovery was refused: \(error.reason)")
        }
    }
}

extension NetworkFinding {
    /// The name of its kind.
    fileprivate var label: String { String("\(kind)".prefix { $0 != "(" }) }
}
