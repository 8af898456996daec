import Chain
import Incidents
import Lab
import LinkModel
import Plans
import Primitives

extension Simulation {
    /// Requests a change of the council while validators are absent, and checks the answer against the chain (simulation.md).
    public static func runCouncilChange(seed: Seed, keepsTrace: Bool = false) -> SimulationReport {
        var simulation: CouncilSimulation = .init(CouncilTrial(seed: seed), keepsTrace: keepsTrace)
        let result: String = simulation.run()
        var report: SimulationReport = .init(of: simulation.lab.world)
        report.plan = "seed \(seed.value): \(simulation.trial)"
        report.figures = [("\(result) changes", 1)]
        return report
    }
}

/// A network, its outages, and the change that is then requested.
private struct CouncilTrial: CustomStringConvertible {
    enum Outage: CaseIterable {
        case killed, paused, isolated
    }

    let scenario: Scenario
    let motion: CouncilMotion
    let outages: [(node: String, kind: Outage)]
    /// The time that peers have to notice the outages.
    let delay: Duration

    init(seed: Seed) {
        var generator: SeededGenerator = .init(seed: seed.value)
        let count: Int = generator.oneOf([2, 3, 4, 4, 5, 6, 7])
        var members: [String] = (1...count).map { "cn\($0)" }
        var settings: NetworkSettings = .init(manifest: [])
        settings.committeeSizeMax = count > 4 && generator.chance(50) ? generator.oneOf([3, 4]) : nil
        let removal: CouncilMotion = .remove(generator.oneOf(members))
        let resizing: CouncilMotion = .set(.committeeSize, [UInt256(generator.pick(1...UInt64(count)))])
        motion = generator.oneOf([removal, removal, .addNew("cn\(count + 1)"), resizing])
        // With drawn committees, one more outage would stall the chain at a random height, whatever the council decides.
        let absentMax: Int = settings.committeeSizeMax.map { $0 - 3 } ?? (count - 1) / 3 + 1
        var absent: [String] = (0..<generator.pick(0...UInt64(absentMax))).map { _ in
            members.remove(at: Int(generator.pick(0...UInt64(members.count - 1))))
        }
        if case .addNew(let name) = motion, generator.chance(50) { absent.append(name) }
        outages = absent.map { ($0, generator.oneOf(Outage.allCases)) }
        delay = generator.oneOf([.zero, .seconds(3)])
        let progress: Expectation = .init(.progress(blocks: 0, by: .someone), within: .seconds(1))
        var scenario: Scenario = .init(
            name: "council", summary: "", fault: nil, level: nil, council: count, rangers: 1, blockTime: .seconds(1),
            seed: seed.value, steps: [.init(.afterwards(), .vote(motion), expecting: [progress])],
            patience: .seconds(900))
        scenario.settings = settings
        self.scenario = scenario
    }

    var description: String {
        let committee: String = scenario.settings?.committeeSizeMax.map { " with committees of \($0)" } ?? ""
        return (["\(motion) among \(scenario.council)\(committee)"] + outages.map { "\($0.node) is \($0.kind)" })
            .joined(separator: "; ")
    }
}

private struct CouncilSimulation {
    /// Longer than the rounds of three absent proposers in a row.
    private static let blockTimeout: Duration = .seconds(60)
    private static let blocksAfterChange: Height = 12
    /// So many draws contain a committee without a quorum, if the council has one.
    private static let blocksUntilStall: Height = 150

    let trial: CouncilTrial
    var lab: LabRun

    init(_ trial: CouncilTrial, keepsTrace: Bool) {
        do { lab = try LabRun(trial.scenario) } catch { preconditionFailure("\(trial) is invalid: \(error)") }
        self.trial = trial
        lab.world.keepsTrace = keepsTrace
        lab.world.keepsNotes = false
        lab.readsConduct = false
    }

    private var ranger: Int { lab.index(of: "rn1") }
    private var head: Height { lab.world.machines[ranger].disk.store.tail.height }
    private mutating func fail(_ reason: String) { lab.world.oracle.report(.wrongVerdict(reason)) }

    /// - Returns: "accepted" or "refused".
    mutating func run() -> String {
        if !lab.begin() || !grows(by: 2) { fail("the network did not start") }
        cause()
        let council: Council = lab.nextCouncil(at: ranger)
        let start: Duration = lab.time
        guard let refusal = lab.vote(for: trial.motion) else {
            if !grows(by: Self.blocksAfterChange) { fail("the chain has stalled after an accepted change") }
            if !hasChanged { fail("an accepted change is not in force") }
            return "accepted"
        }
        if lab.time > start + CouncilChange.settlingTimeMax + .seconds(1) || lab.nextCouncil(at: ranger) != council {
            fail("the council has voted before the refusal: \(refusal)")
        }
        let hasVoted: Bool = lab.castVotes(for: trial.motion, at: ranger, until: lab.seen.now + Self.blockTimeout)
        if hasVoted, grows(by: Self.blocksUntilStall) { fail("a refused change does no harm: \(refusal)") }
        return "refused"
    }

    private mutating func cause() {
        for (name, kind) in trial.outages {
            let machine: Int = lab.index(of: name)
            switch kind {
            case .killed: lab.kill(machine)
            case .paused: lab.world.pause(machine)
            case .isolated:
                lab.world.disturb(lab.indices.filter { $0 != machine }.map { (machine, $0) }) { $0.isCut = true }
            }
        }
        let end: Duration = lab.time + trial.delay
        while lab.time < end { lab.advance() }
    }

    private var hasChanged: Bool {
        let council: Council = lab.nextCouncil(at: ranger)
        func contains(_ name: String) -> Bool { council.member(lab.world.machines[lab.index(of: name)].address) != nil }
        return switch trial.motion {
        case .addNew(let name), .add(let name): contains(name)
        case .remove(let name): !contains(name)
        case .set(_, let values):
            values == [UInt256(UInt64(council.committeeSize ?? lab.world.genesis.rules.committeeSizeMax))]
        }
    }

    /// Whether the ranger gets this many further blocks.
    private mutating func grows(by blocks: Height) -> Bool {
        let goal: Height = head + blocks
        while head < goal {
            let height: Height = head
            let end: Duration = lab.time + Self.blockTimeout
            while head == height {
                guard lab.time < end, lab.world.oracle.violation == nil else { return false }
                lab.advance()
            }
        }
        return true
    }
}
