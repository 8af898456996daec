import FaultCatalog
import Lab
import LinkModel
import Misconduct
import Testing

@testable import Simulator

/// Not the one of `Testing`.
private typealias Expectation = Lab.Expectation

/// Scenarios of the lab mean the same here as on processes: one set of disruptions, one way to assess them.
@Suite struct LabRunTests {
    private static func scenario(
        _ fault: String, _ level: FaultLevel, _ steps: [Scenario.Step], council: Int = 4
    ) -> Scenario {
        Scenario(
            name: fault, summary: "", fault: fault, level: level, council: council, blockTime: .milliseconds(500),
            steps: steps)
    }

    private static func inject(_ fault: String, _ level: FaultLevel, by culprit: Disruption.Culprit) -> Disruption {
        .inject(fault: fault, level: level, by: culprit)
    }

    private static func flagged(_ kind: String, _ rule: String, _ guilty: Expectation.Guilty) -> Expectation {
        Expectation(.flagged(.init(kinds: [kind], rules: [rule], guilty: guilty)), within: .seconds(2))
    }

    private static func expectGreen(_ scenario: Scenario, sourceLocation: SourceLocation = #_sourceLocation) throws {
        let assessment = try Simulation.run(scenario)
        #expect(assessment.reasons == [], sourceLocation: sourceLocation)
    }

    static let faults: [Scenario] = [
        scenario(
            "double-commit", .conduct,
            [
                .init(
                    .height(4), inject("double-commit", .conduct, by: .nextProposer),
                    expecting: [flagged("PAIR", "E1", .culprits)])
            ]),
        scenario(
            "equivocating-proposer", .conduct,
            [
                .init(
                    .height(4), inject("equivocating-proposer", .conduct, by: .proposer),
                    expecting: [flagged("PAIR", "E6", .culprits)])
            ]),
        scenario(
            "silent-proposer", .conduct,
            [
                .init(
                    .height(4), inject("silent-proposer", .conduct, by: .proposer),
                    expecting: [
                        Expectation(.roundChange, within: .seconds(6)),
                        Expectation(.score(.missedProposals, of: .culprits, atLeast: 1), within: .seconds(6)),
                    ])
            ]),
        scenario(
            "wrong-transactions-root", .proposal,
            [
                .init(
                    .height(4), inject("wrong-transactions-root", .proposal, by: .proposer),
                    expecting: [
                        flagged("BODY", "transactionsRoot", .proposer),
                        Expectation(.progress(blocks: 2, by: .everyNode), within: .seconds(8)),
                    ])
            ]),
        scenario(
            "partition-halves", .network,
            [
                .init(
                    .height(2), .partition([["cn1", "cn2"], ["cn3", "cn4"]]),
                    expecting: [Expectation(.standstill(by: .everyNode), within: .seconds(3))]),
                .init(
                    .afterwards(), .heal,
                    expecting: [
                        Expectation(.progress(blocks: 2, by: .everyNode), within: .seconds(15)),
                        Expectation(.nothingFlagged, within: .seconds(1)),
                    ]),
            ]),
        scenario(
            "pause", .process,
            [
                .init(
                    .height(2), .pause(["cn3"]),
                    expecting: [
                        Expectation(.score(.missingSeals, of: .node("cn3"), atLeast: 1), within: .seconds(6))
                    ]),
                .init(
                    .afterwards(), .resume(["cn3"]),
                    expecting: [
                        Expectation(.progress(blocks: 2, by: .everyNode), within: .seconds(10)),
                        Expectation(.nothingFlagged, within: .seconds(1)),
                    ]),
            ]),
        scenario(
            "torn-vote-log", .process,
            [
                .init(.height(3), .kill(["cn4"]), expecting: []),
                .init(.afterwards(), .tearVoteLog("cn4"), expecting: []),
                .init(
                    .afterwards(), .start(["cn4"]),
                    expecting: [
                        Expectation(
                            .notice(.voteLogRepaired, by: .nodes(["cn4"]), about: .anybody), within: .seconds(5)),
                        Expectation(.progress(blocks: 2, by: .everyNode), within: .seconds(10)),
                        Expectation(.nothingFlagged, within: .seconds(1)),
                    ]),
            ]),
    ]

    @Test(arguments: faults)
    func `what a scenario expects is seen`(scenario: Scenario) throws {
        try Self.expectGreen(scenario)
    }

    private static let doubleCommit = Scenario.Step(
        .height(4), inject("double-commit", .conduct, by: .nextProposer), expecting: [flagged("PAIR", "E1", .culprits)])
    private static let quiet = Expectation(.nothingFlagged, within: .seconds(1))

    private static func then(_ disruption: Disruption, _ expectations: Expectation...) -> Scenario.Step {
        Scenario.Step(.afterwards(), disruption, expecting: expectations)
    }

    @Test(arguments: [
        [then(.restart(["rn1"]))], [then(.kill(["rn1"])), then(.start(["rn1"]))], [then(.kill(["rn1", "rn2"]))],
        [then(.pause(["rn1"])), then(.restart(["rn1"]))], [then(.restart(["cn1"]))], [then(.heal)],
        [then(.restart(["rn1"]), flagged("PAIR", "E1", .culprits))], [then(.restart(["rn1", "rn2"]), quiet)],
        [then(.kill(["rn1"]), quiet)],
    ])
    func `steps after a detected fault leave the scenario green, with the same detection times`(
        steps: [Scenario.Step]
    ) throws {
        let alone = try Simulation.run(Self.scenario("double-commit", .conduct, [Self.doubleCommit]))
        let assessment = try Simulation.run(Self.scenario("double-commit", .conduct, [Self.doubleCommit] + steps))
        #expect(assessment.reasons == [])
        #expect(assessment.detections == alone.detections && alone.detectors == ["rn1", "rn2"])
    }

    @Test(arguments: [
        (Disruption.delay(.all, by: .seconds(30), jitter: .zero), Disruption.heal),
        (.partition([["cn1", "cn2"], ["cn3", "cn4"]]), .partition([["cn1"], ["cn2", "cn3", "cn4"]])),
    ])
    func `a stalled chain resumes after the same steps as on processes`(fault: Disruption, cure: Disruption) throws {
        let progress = Expectation(.progress(blocks: 2, by: .everyRanger), within: .seconds(8))
        let stall = Self.then(fault, Expectation(.standstill(by: .everyRanger), within: .seconds(2)))
        try Self.expectGreen(Self.scenario("partition-halves", .network, [stall, Self.then(cure, progress)]))
    }

    @Test func `each further fault of one height has the first ordered a block earlier`() throws {
        let steps = (0..<3).map {
            Scenario.Step(
                .height(7, round: $0), Self.inject("wrong-state-root", .proposal, by: .proposer),
                expecting: [Self.quiet])
        }
        let heads = try [1, 3].map { count in
            var run = try LabRun(Self.scenario("wrong-state-root", .proposal, Array(steps.prefix(count))))
            let hasBegun = run.begin()
            try #require(hasBegun)
            var heads: [UInt64] = []
            run.performSteps { run, _ in heads.append(run.head) }
            return heads.first
        }
        #expect(heads == [5, 3])
    }

    @Test func `a restarted ranger still has the proof of a sealed block, and stays stopped`() throws {
        let proof = Self.flagged("EXEC", "stateRoot", .sealers)
        let stopped = Expectation(.notice(.stoppedFollowing, by: .everyRanger, about: .anybody), within: .seconds(3))
        let fault = Scenario.Step(
            .height(4), Self.inject("wrong-state-root", .sealed, by: .proposer), expecting: [proof, stopped])
        try Self.expectGreen(
            Self.scenario("wrong-state-root", .sealed, [fault, Self.then(.restart(["rn1"]), proof, stopped)]))
    }

    @Test func `nothing-flagged ignores the fault of a later step, but not an unexpected earlier one`() throws {
        var fault = Self.doubleCommit
        fault.moment = .height(8)
        try Self.expectGreen(Self.scenario("double-commit", .conduct, [Self.then(.nothing, Self.quiet), fault]))
        fault.expectations = []
        let later = Scenario.Step(.height(12), .restart(["rn1"]), expecting: [Self.quiet])
        let assessment = try Simulation.run(Self.scenario("double-commit", .conduct, [fault, later]))
        #expect(assessment.findings.map { $0.outcome == .met } == [false])
    }

    private static let progress = Expectation(.progress(blocks: 2, by: .everyNode), within: .seconds(8))

    private static func sealedFault(at height: UInt64) -> Scenario.Step {
        let stopped = Expectation(.notice(.stoppedFollowing, by: .everyRanger, about: .anybody), within: .seconds(3))
        return Scenario.Step(
            .height(height), inject("wrong-state-root", .sealed, by: .proposer),
            expecting: [flagged("EXEC", "stateRoot", .sealers), stopped])
    }

    private static var faultWithoutHeight: Scenario.Step {
        var step = sealedFault(at: 1)
        step.moment = .afterwards()
        return step
    }

    @Test(arguments: [
        [
            then(.snapshot), faultWithoutHeight, then(.recover(keepsValidators: true), progress),
            then(.rewind(to: nil)), faultWithoutHeight,
        ],
        [sealedFault(at: 4), then(.recover(keepsValidators: false), progress, quiet)],
        [sealedFault(at: 4), then(.recover(keepsValidators: true), progress, quiet), sealedFault(at: 12)],
        [sealedFault(at: 4), then(.recover(keepsValidators: false)), sealedFault(at: 12)],
        [Scenario.Step(.height(30), .rewind(to: 2), expecting: [progress, quiet])],
    ])
    func `blocks after a rollback are progress, and not a fork`(steps: [Scenario.Step]) throws {
        try Self.expectGreen(Self.scenario("wrong-state-root", .sealed, steps))
    }

    @Test(arguments: [
        // The discarded blocks reach the expected height, but the new ones do not.
        [
            Scenario.Step(
                .height(30), .rewind(to: 2),
                expecting: [Expectation(.progress(blocks: 20, by: .everyNode), within: .seconds(2))])
        ],
        [then(.recover(keepsValidators: true), progress)], [then(.rewind(to: 99), progress)],
    ])
    func `a rollback is red if it is impossible or its chain is too slow`(steps: [Scenario.Step]) throws {
        let assessment = try Simulation.run(Self.scenario("wrong-state-root", .sealed, steps))
        #expect(assessment.findings.map { $0.outcome == .met } == [false])
    }

    @Test(arguments: [
        [then(.kill(["rn1"])), then(.rewind(to: 1), progress)],
        [then(.partition([["cn1"], ["cn2"]])), then(.rewind(to: 1), progress)],
        [sealedFault(at: 8), then(.rewind(to: 1)), sealedFault(at: 8)],
        [faultWithoutHeight, then(.rewind(to: 1)), sealedFault(at: 8)],
        [then(.snapshot), then(.rewind(to: 0)), then(.rewind(to: nil), progress)],
    ])
    func `steps that cannot be judged around a rollback are refused`(steps: [Scenario.Step]) {
        let problem = Self.scenario("wrong-state-root", .sealed, steps).problem
        let index: Int? = if case .impossibleStep(let index, _) = problem { index } else { nil }
        #expect(index == steps.count - 1)
    }

    @Test func `a scenario that expects what does not happen is red`() throws {
        var scenario = Self.faults[0]
        scenario.steps[0].expectations = [Self.flagged("PAIR", "E2", .culprits)]
        let assessment = try Simulation.run(scenario)
        #expect(!assessment.isGreen)
    }

    @Test func `a scenario that uses a feature is refused`() {
        let term = FeatureTerm(name: "sample", summary: "a sample", body: 0)
        var (action, condition, setting) = (Self.faults[0], Self.faults[0], Self.faults[0])
        action.steps.append(Self.then(.feature(term)))
        condition.steps.append(Self.then(.nothing, Expectation(.feature(term, isHolding: true), within: .zero)))
        setting.settings = NetworkSettings(manifest: Array(#"{"economy": true}"#.utf8))
        setting.settings?.processKeys = ["economy"]
        for scenario in [action, condition, setting] {
            let refusal = #expect(throws: LabRefusal.self) { try Simulation.run(scenario) }
            let isAboutFeature = if case .feature = refusal { true } else { false }
            #expect(isAboutFeature)
        }
    }

    @Test func `a disruption that takes sockets is refused before anything starts`() {
        var scenario = Self.faults[0]
        scenario.steps[0].disruption = .flood("rn1", connections: 1, lasting: .seconds(1))
        #expect(throws: LabRefusal.disruption(.flood)) { try Simulation.run(scenario) }
        scenario.steps[0].disruption = Self.inject("no-such-fault", .conduct, by: .proposer)
        #expect(throws: LabRefusal.unknownFault("no-such-fault")) { try Simulation.run(scenario) }
        scenario.steps = [.init(.afterwards(), .nothing, expecting: [])]
        #expect(throws: LabRefusal.problem(.noExpectation)) { try Simulation.run(scenario) }
    }
}
