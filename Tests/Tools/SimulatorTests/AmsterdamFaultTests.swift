import Chain
import FaultCatalog
import Lab
import Scenarios
import Testing

@testable import Simulator

struct AmsterdamFaultTests {
    private static let own: [String] = ["wrong-state-gas", "missing-transfer-log", "wrong-access-list-hash"]

    /// Those that edit a block, at their first level. One is too large for this test, and one needs processes.
    private static func blockFaults() throws -> [Scenario] {
        let all: [Scenario] = try ShippedFault.labScenarios()
        return all.filter { scenario in
            scenario.name == scenario.faultName && !["oversized-block", "invented-override"].contains(scenario.name)
                && [.sealed, .proposal].contains(scenario.level)
        }
    }

    @Test func `every fault of a block is detected under Amsterdam`() throws {
        let scenarios: [Scenario] = try Self.blockFaults()
        try #require(Set(scenarios.map(\.name)).isSuperset(of: Self.own + ["overspend", "too-much-gas"]))
        for scenario in scenarios {
            var run: LabRun = try .init(scenario.under(.amsterdam), hasOverrides: scenario.name == "contract-as-sender")
            #expect(run.world.genesis.rules.hardfork == .amsterdam)
            #expect(run.runSteps().reasons == [], "\(scenario.name)")
        }
    }

    @Test(arguments: own)
    func `a fault of Amsterdam is refused under Osaka`(name: String) throws {
        let scenario: Scenario = try Scenario(at: name).under(.osaka)
        let reason: String = try #require(try scenario.refusalOfFaults(under: .osaka))
        var run: LabRun = try .init(scenario)
        #expect(!run.runSteps().isGreen)
        #expect(run.seen.act(of: 0)?.refusal?.contains(reason) == true && run.seen.faults.isEmpty)
        #expect(try scenario.refusalOfFaults(under: .amsterdam) == nil)
    }
}
