import Testing

@testable import Simulator

struct ColluderSimulationTests {
    /// Seed 12 is left out, because its fork is 1,000 blocks deep. That of seed 24 has 300.
    @Test func `colluders achieve what the quorum rule predicts, and a recovery ends it without a loss`() {
        var outcomes: Set<String> = []
        for seed in 0..<31 as Range<UInt64> where seed != 12 {
            let report = Simulation.runColluders(seed: Seed(seed))
            #expect(report.violation == nil, "\(report.plan ?? "")")
            outcomes.formUnion(report.figures.map(\.0))
        }
        let attacks = ["partition", "invalidBlock", "fork"].flatMap { ["\($0) succeeded", "\($0) failed"] }
        let events = [
            "plain recovery with more than a pool takes", "recovery of one branch with more than a pool takes",
            "dependent payments included again", "transactions listed because they lost a double spend",
            "restored disk of an earlier era", "rollback refused while twins run",
        ]
        #expect(Set(attacks + events).subtracting(outcomes).isEmpty)
    }

    @Test func `a node that follows a recovery late learns the head of an idle chain`() {
        #expect(Simulation.runColluders(seed: Seed(954)).violation == nil)
    }

    @Test func `a pending cheat code stays on its branch if the fork follows a rollback`() {
        #expect(Simulation.runColluders(seed: Seed(1_721)).violation == nil)
    }
}
