import Configuration
import Primitives
import Testing

@testable import ChildChainSimulator
@testable import Simulator

/// A few runs in a debug build. `scripts/test simulations` runs many more.
@Suite struct CombinedSimulationTests {
    private let contracts: SimulatedContracts

    init() throws { contracts = try SimulatedContracts(compiled: ShippedFile.compiled) }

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
