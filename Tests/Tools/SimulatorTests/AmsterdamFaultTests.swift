import Chain
import Lab
import Scenarios
import Testing

@testable import Simulator

struct AmsterdamFaultTests {
    private static let own: [String] = ["wrong-state-gas", "missing-transfer-log", "wrong-access-list-hash"]

    /// Beside its own, those whose inserted transactions depend on its gas. `lab --hardfork amsterdam` runs all.
    @Test(arguments: own + ["too-little-gas", "too-much-gas", "oversized-initcode", "replaced-key"])
    func `a fault is detected under Amsterdam`(name: String) throws {
        let scenario: Scenario = try #require(try ShippedFault.labScenarios().first { $0.name == name })
        var run: LabRun = try .init(scenario.under(.amsterdam))
        #expect(run.world.genesis.rules.hardfork == .amsterdam)
        #expect(run.runSteps().reasons == [])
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
