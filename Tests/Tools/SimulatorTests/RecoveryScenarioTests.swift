import FaultCatalog
import Lab
import Primitives
import Testing

@testable import Simulator

/// cn3 and cn4 fork the chain, and then seal an invalid block on one branch together with cn1.
struct RecoveryScenarioTests {
    private func run(_ recovery: Disruption, isRefused: Bool) throws -> Assessment {
        let fork: Scenario.Step = .init(
            .height(2), .partition([["cn1", "rn1"], ["cn2", "rn2"]], colluders: ["cn3", "cn4"]),
            expecting: [Lab.Expectation(.fork, within: .seconds(20))])
        var invalid: Scenario.Step = .init(
            .afterwards(), .inject(fault: "hidden-mint", level: .sealed, by: .proposer),
            expecting: [
                Lab.Expectation(.notice(.stoppedFollowing, by: .nodes(["rn1"]), about: .anybody), within: .seconds(20))
            ])
        invalid.colluders = .named(["cn1", "cn3", "cn4"])
        let heal: Scenario.Step = .init(.afterwards(), .heal, expecting: [])
        var last: Scenario.Step = .init(.afterwards(.seconds(4)), recovery, expecting: [])
        last.expectsRefusal = isRefused
        return try Simulation.run(
            Scenario(
                name: "test", summary: "", fault: nil, level: nil, council: 4, rangers: 2,
                blockTime: .milliseconds(500), steps: [fork, invalid, heal, last], patience: .seconds(90)))
    }

    @Test func `a recovery removes the signers of both faults`() throws {
        let result: Assessment = try run(.recover(keepsValidators: false), isRefused: false)
        #expect(result.reasons == [] && result.council == ["cn2"])
    }

    @Test func `no branch is kept`() throws {
        #expect(try run(.recover(keepsValidators: true, prefer: "cn2"), isRefused: true).refusedSteps == [3])
    }
}
