import Chain
import FaultCatalog
import Incidents
import Lab
import Primitives
import Testing

@testable import Simulator

/// Scenarios with manifest settings, and with steps that change the council.
struct CouncilScenarioTests {
    private static let progress = Lab.Expectation(.progress(blocks: 2, by: .everyRanger), within: .seconds(15))
    private static let sealedFault = Scenario.Step(
        .afterwards(), .inject(fault: "overspend", level: .sealed, by: .proposer),
        expecting: [.init(.flagged(.init(kinds: ["EXEC"], guilty: .sealers)), within: .seconds(5))])

    private static func then(_ disruption: Disruption) -> Scenario.Step {
        .init(.afterwards(), disruption, expecting: [progress])
    }

    private func run(_ steps: [Scenario.Step], council: Int, settings: NetworkSettings? = nil) throws -> (
        run: LabRun, result: Assessment
    ) {
        var scenario = Scenario(
            name: "test", summary: "", fault: nil, level: nil, council: council, rangers: 1,
            blockTime: .milliseconds(200), steps: steps)
        scenario.settings = settings
        var run = try LabRun(scenario)
        let result = run.runSteps()
        return (run, result)
    }

    @Test func `votes change who seals, and a fault is cast from the new council`() throws {
        let (run, result) = try run(
            [Self.then(.vote(.addNew("cn3"))), Self.then(.vote(.remove("cn1"))), Self.sealedFault], council: 2)
        #expect(result.reasons == [] && result.convicted == ["cn2", "cn3"])
        #expect(run.explanation(of: 1).committee == ["cn1", "cn2"])
    }

    @Test func `a validator that a recovery has removed is voted in again, and takes part in the next fault`() throws {
        let recovered = [Self.sealedFault, Self.then(.recover(keepsValidators: false))]
        let (run, result) = try run(recovered + [Self.then(.vote(.add("cn1"))), Self.sealedFault], council: 4)
        #expect(result.reasons == [])
        #expect(run.seen.acts.map { $0.culprits.sorted() } == [["cn1", "cn2", "cn3"], [], [], ["cn1", "cn4"]])
    }

    @Test(arguments: [true, false])
    func `a committee is drawn by a setting or by a vote`(isVoted: Bool) throws {
        var settings = NetworkSettings(manifest: [])
        settings.committeeSizeMax = isVoted ? nil : 4
        let first = Self.then(isVoted ? .vote(.set(.committeeSize, [4])) : .nothing)
        let result = try run([first, Self.sealedFault], council: 7, settings: settings).result
        #expect(result.reasons == [] && result.convicted.count == 3)
    }

    @Test(arguments: [CouncilMotion.remove("cn1"), .add("cn1")])
    func `a vote that can change nothing fails`(motion: CouncilMotion) throws {
        let (run, result) = try run([Self.then(.vote(motion))], council: 1)
        #expect(!result.isGreen && run.seen.acts[0].refusal != nil)
    }

    @Test func `a repeating fault ends when its culprit leaves the council`() throws {
        var step = Scenario.Step(
            .height(4), .inject(fault: "double-commit", level: .conduct, by: .node("cn1")), expecting: [])
        step.repeats = true
        let (run, result) = try run(
            [step, .init(.height(5), .vote(.remove("cn1")), expecting: [Self.progress])], council: 4)
        #expect(result.reasons == [] && run.seen.judgment(of: run.seen.acts[0])?.isArmed == false)
    }
}
