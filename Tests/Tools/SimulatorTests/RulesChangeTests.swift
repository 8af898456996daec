import Chain
import Node
import Primitives
import Testing

@testable import Simulator

/// Later rules, taken up by a council whose members are told one by one.
@Suite struct RulesChangeTests {
    private func run(untold: [Int], seed: UInt64) -> SimulationReport {
        var scenario = SimulatedScenario(seed: Seed(seed))
        scenario.rulesChange = RulesChange(version: 3, height: 6)
        scenario.untold = untold
        scenario.livenessBlocks = 8
        return Simulation.run(scenario)
    }

    @Test(arguments: 1...5 as ClosedRange<UInt64>, [[], [4], [1, 4]])
    func `hold from the height that a quorum was told of, also for those who were not`(seed: UInt64, untold: [Int]) {
        let report = run(untold: untold, seed: seed)
        #expect(report.violation == nil)
        let blocks = report.world.oracle.sealedBlocks.map(\.block)
        #expect(blocks.count > 8)
        let first = blocks.first { $0.extension.rulesVersion != nil }?.number
        // One who was not told proposes the old rules, which the others refuse: the change is not put off by that.
        #expect(first == 5)
        #expect(blocks.allSatisfy { $0.extension.rulesVersion == ($0.number >= 5 ? 3 : nil) })
    }

    @Test
    func `are not taken up where too few were told, and the others say why they refuse`() {
        let report = run(untold: [0, 1, 2], seed: 1)
        #expect(report.violation == nil)
        #expect(report.world.oracle.sealedBlocks.allSatisfy { $0.block.extension.rulesVersion == nil })
        let reasons = report.world.notes.compactMap {
            if case .proposalRefused(_, _, _, let why) = $0.note { why } else { nil }
        }
        #expect(reasons.contains { $0.contains("names version 3 of the chain rules") })
    }
}
