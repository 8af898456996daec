import Chain
import Lab
import Primitives
import Testing
import Validation

@testable import Simulator

struct `A simulated Amsterdam chain` {
    @Test(arguments: 1...3 as ClosedRange<UInt64>)
    func `includes transactions with state gas while a validator restarts`(seed: UInt64) throws {
        let progress: Lab.Expectation = .init(.progress(blocks: 4, by: .everyRanger), within: .seconds(20))
        let quiet: Lab.Expectation = .init(.nothingFlagged, within: .seconds(2))
        var scenario: Scenario = Scenario(
            name: "test", summary: "", fault: nil, level: nil, council: 4, rangers: 1, seed: seed,
            steps: [
                .init(.afterwards(), .kill(["cn2"]), expecting: [progress]),
                .init(.afterwards(), .start(["cn2"]), expecting: [progress, quiet]),
            ])
        scenario.settings = NetworkSettings(manifest: [])
        scenario.settings?.hardfork = .amsterdam
        var run: LabRun = try .init(scenario)
        for _ in 0..<3 { run.world.transfer(from: 0) }
        let result: Assessment = run.runSteps()
        #expect(result.isGreen, "\(result)")
        #expect(run.world.genesis.rules.hardfork == .amsterdam)
        // The wallet's second transaction fills the counter's slots.
        #expect(try run.world.machines[1].ledger.storage(SimulatedNetwork.counter, 0) > 0)
    }
}
