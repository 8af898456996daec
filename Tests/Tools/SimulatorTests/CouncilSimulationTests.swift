import Testing

@testable import Simulator

struct CouncilSimulationTests {
    @Test func `the chain continues after an accepted change of the council, and stalls after a refused one`() {
        var results: Set<String> = []
        for seed in 0..<12 as Range<UInt64> {
            let report = Simulation.runCouncilChange(seed: Seed(seed))
            #expect(report.violation == nil, "\(report.plan ?? "")")
            results.formUnion(report.figures.map(\.0))
        }
        #expect(results == ["accepted changes", "refused changes"])
    }
}
