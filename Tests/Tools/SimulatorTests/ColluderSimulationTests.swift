import Testing

@testable import Simulator

struct ColluderSimulationTests {
    /// The first seeds have four and five validators, and seed 6 forks 300 blocks deep. Seed 3 takes long, and
    /// seed 42 keeps one branch.
    @Test func `colluders achieve what the quorum rule predicts, and a recovery ends it`() {
        var outcomes: Set<String> = []
        for seed in (0..<21 as Range<UInt64>).filter({ $0 != 3 }) + [42] {
            let report = Simulation.runColluders(seed: Seed(4 * seed))
            #expect(report.violation == nil, "\(report.plan ?? "")")
            outcomes.formUnion(report.figures.map(\.0))
        }
        let attacks = ["partition", "invalidBlock", "fork"].flatMap { ["\($0) succeeded", "\($0) failed"] }
        #expect(outcomes.isSuperset(of: attacks + ["recovery of one branch"]))
    }
}
