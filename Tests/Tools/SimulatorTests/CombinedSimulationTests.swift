import Configuration
import Primitives
import Testing

@testable import ChildChainSimulator
@testable import ShardSimulator
@testable import Simulator

/// A few runs in a debug build. `scripts/test simulations` runs many more.
@Suite struct CombinedSimulationTests {
    private let contracts: SimulatedContracts

    init() throws { contracts = try SimulatedContracts(compiled: ShippedFile.compiled) }

    @Test(
        arguments: [377, 709, 2_014, 3_156, 3_227, 3_834, 6_952, 8_179, 8_670, 8_940, 10_781, 10_993, 11_982]
            as [UInt64])
    func `no invariant is violated`(seed: UInt64) async {
        let run = await CombinedSimulation.run(
            CombinedPlan(seed: Seed(seed)), contracts: contracts)
        #expect(run.violation == nil, "replay with: firetower simulate --combined --seed \(seed) --trace")
        #expect(!run.operations.done.isEmpty)
    }

    @Test(
        arguments: [
            (147, "a forced exit of a factory's contract"), (722, "a forced exit of tokens"),
            (406, "a drained relayer that reported it"), (443, "a channel lock from a discarded future"),
        ] as [(UInt64, String)])
    func `the invariants hold in a rare situation`(seed: UInt64, situation: String) async {
        let run: CombinedSimulation = await CombinedSimulation.run(CombinedPlan(seed: Seed(seed)), contracts: contracts)
        #expect(run.violation == nil, "replay with: firetower simulate --combined --seed \(seed) --trace")
        #expect(run.situations.contains(situation))
    }

    @Test func `a shard's forgery is contained after a snapshot of the whole tree was restored`() async throws {
        let run = await CombinedSimulation.run(CombinedPlan(seed: Seed(1_016)), contracts: contracts)
        let shards = try #require(run.shards)
        #expect(run.violation == nil && run.operations.done.contains(.restoreSnapshot))
        #expect(shards.audit.messagesDelivered > 0 && shards.worlds[1].oracle.wrongHeight != nil)
    }

    @Test func `the same seed gives the same trace`() async {
        let first = await Simulation.runCombined(
            seed: Seed(2), contracts: contracts, keepsTrace: true)
        let second = await Simulation.runCombined(
            seed: Seed(2), contracts: contracts, keepsTrace: true)
        #expect(first.height > 0 && !first.trace.isEmpty)
        #expect(first.digest == second.digest && first.trace == second.trace)
    }

    @Test func `two operations count as a pair only in the order in which they took effect`() {
        var coverage = PairCoverage()
        let all = coverage.missing
        coverage.add(features: [.economy, .child], operations: [.drill, .revert])
        let met = Set(all).subtracting(coverage.missing)
        #expect(met.count == 6)
        #expect(met.contains("drill then revert") && !met.contains("revert then drill"))
    }
}
