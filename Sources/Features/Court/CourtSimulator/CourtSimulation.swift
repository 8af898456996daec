import Chain
import CourtAgents
public import Primitives
public import Simulator

/// Runs the solver and the challenger that ship on a network with faults, and checks the court's guarantees.
struct CourtSimulation: Sendable {
    private(set) var network: CourtNetwork
    private(set) var parties: CourtParties

    /// Faults are injected for this long.
    private static let faultPhase = Duration.seconds(20)
    private static let timeout = Duration.seconds(300)
    private static let stepsPerCheck = 5

    private init(seed: Seed, marketCode: Bytes) {
        var generator = SeededGenerator(seed: seed.value ^ 0xc0_0127)
        let terms = CourtParties.drawTasks(countMax: 3, &generator)
        network = CourtNetwork(
            Self.drawScenario(seed, &generator), marketCode: marketCode, tasks: terms,
            loops: UInt8(generator.pick(1...8)))
        parties = CourtParties(
            market: network.market, taskCount: terms.count, jobs: network.jobs, drawingFrom: generator)
    }

    /// Runs until every task is closed and no honest party has a deposit in the court, or an invariant is violated.
    static func run(seed: Seed, marketCode: Bytes, keepsTrace: Bool = false) async -> CourtSimulation {
        var simulation = CourtSimulation(seed: seed, marketCode: marketCode)
        simulation.network.world.keepsTrace = keepsTrace
        while simulation.violation == nil, simulation.isInFaultPhase || simulation.parties.unfinished != nil {
            for _ in 0..<stepsPerCheck { await simulation.step() }
            await simulation.check()
        }
        return simulation
    }

    var violation: Oracle.Violation? { network.world.oracle.violation }
    private var isInFaultPhase: Bool { network.now < Self.faultPhase }

    private static func drawScenario(_ seed: Seed, _ generator: inout SeededGenerator) -> SimulatedScenario {
        var scenario = SimulatedScenario(seed: seed)
        (scenario.council, scenario.rangers) = (generator.oneOf([1, 4, 4]), Int(generator.pick(0...1)))
        (scenario.transfers, scenario.safetyPhase) = (0, faultPhase)
        scenario.blockTime = .milliseconds(generator.oneOf([500, 1_000]))
        scenario.delay = 1...generator.oneOf([5, 20, 100])
        (scenario.loss, scenario.duplication) = (generator.oneOf([0, 1, 5]), generator.oneOf([0, 10]))
        scenario.accidents = (0..<generator.pick(0...3)).map { _ in scenario.drawAccident(&generator) }
        if generator.chance(30) {
            let time = Duration.milliseconds(generator.pick(3_000...15_000))
            scenario.accidents.append(Accident(.rollback(machine: 0, blocks: generator.pick(1...4)), at: time))
        }
        return scenario
    }

    private mutating func step() async {
        await network.advance()
        await parties.step(in: &network.world, isInFaultPhase: isInFaultPhase) {
            $0.view(ofFurthest: Array(0..<$0.scenario.council))
        }
    }

    private mutating func check() async {
        if let view = network.view(), let violation = await parties.check(on: view) {
            network.world.oracle.report(violation)
        }
        if network.now >= Self.timeout, let unfinished = parties.unfinished {
            network.world.oracle.report(.courtStalled(unfinished))
        }
    }
}

extension Simulation {
    /// Runs solvers and challengers, one of which may cheat, on a network with faults.
    ///
    /// - Parameter marketCode: The creation code of contracts/TaskMarket.vy.
    public static func runCourt(seed: Seed, marketCode: Bytes, keepsTrace: Bool = false) async -> SimulationReport {
        let world = await CourtSimulation.run(seed: seed, marketCode: marketCode, keepsTrace: keepsTrace).network.world
        return SimulationReport(of: world)
    }
}
