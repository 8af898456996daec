import Chain
import FaultCatalog
import Incidents
import Lab
import LinkModel
import Node
import Primitives
import Testing

@testable import Simulator

/// An injection occurs whenever it can, and a scenario is green only if all of its injections have.
struct InjectionScenarioTests {
    private static let progress = Lab.Expectation(.progress(blocks: 2, by: .everyRanger), within: .seconds(15))

    private static func overspend(
        _ level: FaultLevel, at moment: Scenario.Moment = .afterwards(), expecting: [Lab.Expectation]? = nil
    ) -> Scenario.Step {
        let proof = Lab.Expectation(.flagged(.init(kinds: ["EXEC"], guilty: .culprits)), within: .seconds(5))
        return .init(moment, .inject(fault: "overspend", level: level, by: .proposer), expecting: expecting ?? [proof])
    }

    private static func then(_ disruption: Disruption, _ expectations: Lab.Expectation...) -> Scenario.Step {
        .init(.afterwards(), disruption, expecting: expectations)
    }

    private func run(
        _ steps: [Scenario.Step], council: Int = 4, seed: UInt64 = 1, transferTime: Duration = .zero
    ) throws -> (run: LabRun, result: Assessment) {
        var run = try LabRun(
            Scenario(
                name: "test", summary: "", fault: nil, level: nil, council: council, rangers: 1,
                blockTime: .milliseconds(200),
                seed: seed, steps: steps))
        var setting = run.world.scenario
        setting.transferTime = transferTime
        run.world = World(setting)
        run.world.keepsProofs = true
        let result = run.runSteps()
        return (run, result)
    }

    /// Injects an invalid proposal with a transfer, whose execution outlasts a round.
    private func slowProposal(
        _ fault: String, edits: [String: String]? = nil, at moment: Scenario.Moment
    ) throws -> (verdict: InjectionVerdict, missedAttempts: Int, accused: Set<Address>, culprits: [Address]) {
        var step = Scenario.Step(moment, .inject(fault: fault, level: .proposal, by: .node("cn2")), expecting: [])
        step.edits = edits?.merging(["transactions.0.insert": "transfer"]) { $1 }
        let run = try run([step, .init(.height(80), .nothing, expecting: [Self.progress])], transferTime: .seconds(3))
            .run
        let outcome = try #require(run.seen.outcome(of: run.seen.acts[0]))
        let proofs = run.seen.faults.map(\.report)
        #expect(run.world.oracle.violation == nil)
        return (
            try #require(run.seen.judgment(of: run.seen.acts[0])).verdict, outcome.missedAttempts.count,
            Set(proofs.flatMap(\.guilty)),
            outcome.culprits
        )
    }

    @Test(arguments: ["cn1", "cn2", "cn3", "cn4"])
    func `the other three seal an invalid block while one validator is away`(away: String) throws {
        let others = ["cn1", "cn2", "cn3", "cn4"].filter { $0 != away }
        for outage: Disruption in [.kill([away]), .pause([away]), .partition([[away], others])] {
            let result = try run([Self.then(outage), Self.overspend(.sealed)]).result
            #expect(result.reasons == [] && result.convicted == others, "\(outage)")
        }
    }

    @Test func `the honest third of a council of six does not end the round of a sealed fault`() throws {
        // The colluders of height 6 are cn1 to cn4. The round changes of the others overtake the proposal.
        let slow = Self.then(.delay(.between("cn1", "cn2"), by: .milliseconds(100), jitter: .zero))
        let result = try run([slow, Self.overspend(.sealed, at: .height(6))], council: 6).result
        #expect(result.reasons == [] && result.convicted == ["cn1", "cn2", "cn3", "cn4"])
    }

    /// Messages that take longer than round 0 keep the second half from sealing its block.
    @Test(arguments: [(600, InjectionVerdict.failed), (1, .proven)])
    func `a fork by enough colluders is proven only if the chain has forked`(delay: Int, verdict: InjectionVerdict)
        throws
    {
        var fork = Scenario.Step(
            .height(4), .inject(fault: "fork", level: .fork, by: .proposer),
            expecting: [.init(verdict == .failed ? .failed : .detected, within: .seconds(60))])
        fork.colluders = .count(2)
        let run = try run([Self.then(.delay(.all, by: .milliseconds(delay), jitter: .zero)), fork]).run
        let judgment = try #require(run.injections.first)
        #expect(judgment.verdict == verdict && run.seen.judgment(of: run.seen.acts[1])?.verdict == verdict)
        #expect(!judgment.outcome.isTooFew && !judgment.proofs.isEmpty)
        #expect(run.world.machines.contains { $0.node?.standstill != nil } == (verdict == .proven))
    }

    @Test func `faults in two rounds of one height both occur, and the explanation names each rejection`() throws {
        let (run, result) = try run([
            Self.overspend(.proposal, at: .height(5, round: 0), expecting: []),
            Self.overspend(.proposal, at: .height(5, round: 1), expecting: [Self.progress]),
        ])
        #expect(result.reasons == [] && run.seen.acts.map(\.culprits) == [["cn2"], ["cn3"]])
        let explanation = run.explanation(of: 5)
        #expect(explanation.ending == .sealed && explanation.rounds.map(\.proposer) == ["cn2", "cn3", "cn4"])
        #expect(
            explanation.rounds.map { $0.rejections.flatMap(\.nodes) } == [
                ["cn1", "cn3", "cn4"], ["cn1", "cn2", "cn4"], [],
            ])
    }

    @Test func `a scenario is red if the second of two equal faults does not occur`() throws {
        let (run, result) = try run([
            Self.overspend(.proposal, at: .height(3)), Self.overspend(.proposal, at: .height(8), expecting: []),
            Self.then(.kill(["cn1"]), .init(.progress(blocks: 4, by: .everyRanger), within: .seconds(15))),
        ])
        #expect(!result.isGreen && run.seen.acts.map(\.isConfirmed) == [true, false, true])
        #expect(result.heightInQuestion(run.seen) == 8)
    }

    /// cn1 sleeps through its turn at height 4, and is far behind when it resumes.
    @Test(arguments: [FaultLevel.proposal, .sealed], [true, false])
    func `a missed turn is tried again, unless its height was given`(level: FaultLevel, isFlexible: Bool) throws {
        let (run, result) = try run([
            Self.overspend(level, at: isFlexible ? .afterwards() : .height(4), expecting: []),
            Self.then(.pause(["cn1"])),
            .init(.height(12), .resume(["cn1"]), expecting: []),
            // The ranger halts at a sealed fault.
            .init(.height(20), .nothing, expecting: [.init(.progress(blocks: 2, by: .someone), within: .seconds(15))]),
        ])
        let outcome = try #require(run.seen.outcome(of: run.seen.acts[0]))
        #expect(outcome.missedAttempts.map(\.injection.height) == (isFlexible ? [4] : []))
        #expect(run.seen.judgment(of: run.seen.acts[0])?.verdict == (isFlexible ? .proven : .missed))
        #expect(result.isGreen == isFlexible, "\(result.reasons)")
    }

    @Test(arguments: [true, false], [true, false])
    func `the last attempt sends a block that was built too late for its round`(isFile: Bool, isFlexible: Bool) throws {
        let result = try slowProposal(
            isFile ? "custom" : "wrong-fee-payer",
            edits: isFile ? ["header.gasUsed": "+1", "expect.rule": "gasUsed"] : nil,
            at: isFlexible ? .afterwards() : .height(5))
        #expect(result.verdict == .proven)
        #expect(result.missedAttempts == (isFlexible ? 3 : 0))
        #expect(result.culprits.count == 1 && result.accused == Set(result.culprits))
    }

    @Test func `a late block is not sent if only a rejection could show its fault`() throws {
        let result = try slowProposal("custom", edits: ["extension.timestampMilliseconds": "+60000"], at: .height(5))
        #expect(result.verdict == .missed && result.accused.isEmpty)
    }

    @Test func `a rollback keeps the rejections of the heights below it`() throws {
        let (run, result) = try run([
            Self.overspend(.proposal, at: .height(5)), .init(.height(8), .rewind(to: 7), expecting: [Self.progress]),
        ])
        #expect(
            result.reasons == []
                && run.explanation(of: 5).rounds[0].rejections.flatMap(\.nodes) == ["cn1", "cn3", "cn4"])
    }

    @Test func `the traffic continues after a rollback that discards its transactions`() throws {
        let steps: [Scenario.Step] = [
            .init(.height(12), .rewind(to: 2), expecting: []), .init(.height(8), .nothing, expecting: [Self.progress]),
        ]
        var run = try LabRun(
            Scenario(name: "sample", summary: "", fault: nil, level: nil, traffic: .transfers, steps: steps))
        #expect(run.runSteps().reasons == [])
        #expect(run.world.machines[0].disk.store.tail.header.gasUsed > 0)
    }

    @Test func `a repeating fault occurs at each turn, also after a restart, until it is cancelled`() throws {
        var step = Scenario.Step(
            .height(4), .inject(fault: "overspend", level: .proposal, by: .node("cn1")), expecting: [])
        step.repeats = true
        let (run, result) = try run([
            step, .init(.height(9), .restart(["cn1"]), expecting: []), .init(.height(17), .cancel, expecting: []),
            .init(.height(24), .nothing, expecting: [Self.progress]),
        ])
        #expect(result.reasons == [] && Set(run.seen.faults.map(\.report.height)) == [4, 8, 12, 16])
    }

    @Test(arguments: [Disruption.kill(["cn3", "cn4"]), .partition([["cn1", "cn2"], ["cn3", "cn4"]])])
    func `a stall is explained by the validators that cannot vote`(outage: Disruption) throws {
        let (run, result) = try run([
            Self.then(outage, .init(.progress(blocks: 3, by: .everyRanger), within: .seconds(2)))
        ])
        let explanation = run.explanation(of: nil)
        #expect(explanation.ending == .noQuorum && explanation.diagnosis?.unavailable.map(\.node) == ["cn3", "cn4"])
        #expect(result.explanation == explanation.lines)
    }
}
