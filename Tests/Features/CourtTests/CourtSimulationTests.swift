import Configuration
import CourtAgents
import CourtContracts
import Fixtures
import Primitives
import Testing

@testable import CourtSimulator
@testable import Simulator

/// The solver and the challenger that ship, on simulated networks with faults.
@Suite struct CourtSimulationTests {
    private let marketCode: Bytes

    init() throws { marketCode = try ShippedFile.compiled("TaskMarket", "bytecode") }

    @Test func `no false result becomes final, no honest deposit is lost, and every task ends`() async {
        var (finished, refuted, kills) = (0, 0, 0)
        for seed in 1...SearchSize.of(UInt64(40)) {
            let run = await CourtSimulation.run(seed: Seed(seed), marketCode: marketCode)
            #expect(run.violation == nil, "replay with: firetower simulate --court --seed \(seed) --trace")
            finished += run.parties.tasks.count { $0.state == .finished }
            refuted += run.parties.moves.count { $0.move.parent == 0 && $0.verdict == .fallen }
            kills += run.parties.kills
        }
        #expect(finished > 0 && refuted > 0 && kills > 0, "\(finished) finished, \(refuted) refuted, \(kills) kills")
    }

    @Test func `the same seed gives the same trace`() async {
        let first = await Simulation.runCourt(seed: Seed(3), marketCode: marketCode, keepsTrace: true)
        let second = await Simulation.runCourt(seed: Seed(3), marketCode: marketCode, keepsTrace: true)
        #expect(first.height > 0 && !first.trace.isEmpty)
        #expect(first.digest == second.digest && first.trace == second.trace)
    }
}
