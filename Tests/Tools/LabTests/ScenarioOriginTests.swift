import Lab
import Testing

@Suite struct ScenarioOriginTests {
    private func scenario(_ moment: Scenario.Moment, _ action: Disruption) -> Scenario {
        Scenario(name: "a", summary: "", fault: nil, level: nil, steps: [.init(moment, action, expecting: [])])
    }

    @Test func `heights count from a block that keeps the order of proposers`() {
        #expect([8, 9, 12].map(scenario(.height(3), .heal).origin) == [8, 12, 12])
        #expect(scenario(.afterwards(), .heal).origin(from: 9) == 9)
    }

    @Test func `triggers and rollback targets move with the origin`() {
        let moved: Scenario = scenario(.height(3, round: 1), .rewind(to: 2)).shifted(by: 8)
        #expect(moved == scenario(.height(11, round: 1), .rewind(to: 10)))
        #expect(scenario(.height(.max), .rewind(to: nil)).shifted(by: 8) == scenario(.height(.max), .rewind(to: nil)))
    }
}
