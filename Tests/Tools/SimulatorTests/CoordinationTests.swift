import Fixtures
import Testing

@testable import Simulator

@Suite struct CoordinationTests {
    @Test(arguments: 0..<SearchSize.of(UInt64(20)))
    func `clients are told what has happened`(group: UInt64) {
        for seed in group * 10 + 1...group * 10 + 10 {
            #expect(
                Simulation.runCoordination(seed: Seed(seed)).violation == nil, "simulate --coordination --seed \(seed)")
        }
    }

    @Test(arguments: [UInt64(3_056), 9_401])
    func `seeds that have found a bug`(seed: UInt64) {
        #expect(Simulation.runCoordination(seed: Seed(seed)).violation == nil)
    }

    @Test func `a seed determines the run`() {
        #expect(Simulation.runCoordination(seed: Seed(3)).digest == Simulation.runCoordination(seed: Seed(3)).digest)
    }
}
