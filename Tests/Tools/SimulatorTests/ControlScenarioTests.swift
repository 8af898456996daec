import Configuration
import FaultCatalog
import Fixtures
import Lab
import Scenarios
import Testing

@testable import Simulator

/// An expectation that is also met without its fault shows nothing.
struct ControlScenarioTests {
    /// Any culprit and any number of guilty validators will do, so that no record of an injection is needed.
    private static func detections(in scenario: Scenario) -> [Lab.Expectation] {
        scenario.steps.flatMap(\.expectations).flatMap { expectation in
            let loosened: [Lab.Expectation.What] =
                switch expectation.what {
                case .flagged(let flagging): [.flagged(.init(kinds: flagging.kinds, guilty: .together(1)))]
                case .score(let score, _, let least):
                    scenario.councilNames.prefix(scenario.council).map { .score(score, of: .node($0), atLeast: least) }
                // These need processes.
                case .dropped, .refused, .notice(.keyClash, _, _), .notice(.unrequestedOverride, _, _), .feature: []
                case .notice(let notice, _, _): [.notice(notice, by: .someone, about: .anybody)]
                case .fork, .roundChange, .standstill: [expectation.what]
                case .detected, .failed, .nothingFlagged, .progress, .alive: []
                }
            return loosened.map { Lab.Expectation($0, within: expectation.span) }
        }
    }

    /// Scenarios on the same network share their controls.
    private static func controls() throws -> [Scenario] {
        let incidents = try ShippedFile.all.filter { $0.directory.hasSuffix("incidents") }.map {
            try Scenario(at: $0.name)
        }
        try #require(incidents.contains { $0.name == "committee-down" })
        var expected: [Scenario: Set<Lab.Expectation>] = [:]
        for scenario in try Scenario.shipped() + incidents {
            var control = scenario
            (control.name, control.summary, control.fault, control.level, control.seed) = ("control", "", nil, nil, 0)
            (control.steps, control.patience) = ([.init(.height(2), .nothing, expecting: [])], Scenario.usualPatience)
            control.steps[0].censors = scenario.hasCensorship ? [] : nil
            expected[control, default: []].formUnion(detections(in: scenario))
        }
        return expected.flatMap { network, all in
            stride(from: 0, to: all.count, by: Scenario.expectationsMax).map { start in
                var control = network
                control.steps[0].expectations = Array(all.dropFirst(start).prefix(Scenario.expectationsMax))
                return control
            }
        }
    }

    @Test(arguments: UInt64(1)...SearchSize.of(20))
    func `no built-in expectation of a detection is met without its fault`(seed: UInt64) throws {
        for var control in try Self.controls() {
            control.seed = seed
            var run = try LabRun(control)
            let findings = run.runSteps().findings
            #expect(run.seen.troubles == [] && run.seen.acts.first?.effect != nil)
            for finding in findings { #expect(finding.outcome != .met && !finding.isOpen, "\(finding.expectation)") }
        }
    }

    @Test
    func `the omissions of an earlier censorship do not count for the next`() throws {
        func censorship(atLeast count: UInt64) -> Scenario.Step {
            let score = Lab.Expectation(.score(.censorship, of: .culprits, atLeast: count), within: .seconds(60))
            var step = Scenario.Step(
                .afterwards(), .inject(fault: "censorship", level: .conduct, by: .proposer), expecting: [score])
            step.censors = []
            return step
        }
        let steps = [censorship(atLeast: 3), censorship(atLeast: 3)]
        var run = try LabRun(
            Scenario(
                name: "twice", summary: "", fault: nil, level: nil, traffic: .transfers, steps: steps,
                patience: .seconds(120)))
        let assessment = run.runSteps()
        // Each of the four censors has every fourth turn.
        #expect(assessment.reasons == [])
        #expect(try #require(assessment.findings.last?.detections.first).after > .seconds(8))
    }

    @Test(arguments: ScoreKind.allCases)
    func `no score is met by an honest validator, or by the fault of an earlier step`(score: ScoreKind) throws {
        let expected = Lab.Expectation(.score(score, of: .node("cn4"), atLeast: 1), within: .seconds(8))
        let silence = Disruption.inject(fault: "silent-validator", level: .conduct, by: .node("cn4"))
        for first in [Disruption.nothing, silence] {
            let steps: [Scenario.Step] = [
                .init(.height(7), first, expecting: []), .init(.height(7), .nothing, expecting: [expected]),
            ]
            let result = try Simulation.run(Scenario(name: "test", summary: "", fault: nil, level: nil, steps: steps))
            #expect(result.findings.map { $0.outcome == .met || $0.isOpen } == [false])
        }
    }

    @Test(arguments: UInt64(1)...4)
    func `a restarted validator joins the round of a stalled committee`(seed: UInt64) throws {
        var scenario = try Scenario(at: "committee-down")
        scenario.seed = seed
        #expect(try Simulation.run(scenario).reasons == [])
    }
}
