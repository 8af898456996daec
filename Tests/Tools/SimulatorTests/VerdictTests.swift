import Chain
import FaultCatalog
import Fixtures
import Incidents
import Lab
import LinkModel
import Node
import Primitives
import Ranger
import Testing

@testable import Simulator

struct VerdictTests {
    private static func step(_ disruption: Disruption, _ expected: Lab.Expectation.What..., seconds: Int = 8)
        -> Scenario.Step
    {
        .init(.afterwards(), disruption, expecting: expected.map { .init($0, within: .seconds(seconds)) })
    }

    private static func lasting(_ fault: String, by node: String, _ expected: Lab.Expectation.What) -> Scenario.Step {
        var step = step(.inject(fault: fault, level: .conduct, by: .node(node)), expected)
        step.repeats = true
        return step
    }

    private static func blocks(_ count: UInt64) -> Lab.Expectation.What { .progress(blocks: count, by: .everyRanger) }

    private static let fork = step(.inject(fault: "fork", level: .fork, by: .proposer), .fork)
    private static let recover = step(.recover(keepsValidators: true), blocks(2))
    private static let forkProof = Lab.Expectation(
        .flagged(.init(kinds: ["FORK"], guilty: .atLeast(2), isSinceFork: true)), within: .seconds(1))

    private func run(_ steps: Scenario.Step...) throws -> (lab: LabRun, result: Assessment) {
        var lab = try LabRun(
            Scenario(
                name: "test", summary: "", fault: nil, level: nil, rangers: 1, blockTime: .milliseconds(200),
                steps: steps, patience: .seconds(120)))
        let result = lab.runSteps()
        return (lab, result)
    }

    @Test(arguments: Array(UInt64(1)...8) + [257, 1_200])
    func `reports blame only the faulty, and name each lasting fault in time`(seed: UInt64) {
        #expect(Simulation.runConduct(seed: Seed(seed)).violation == nil)
    }

    @Test(arguments: UInt64(1)...SearchSize.of(60))
    func `the verdict on an injection is the truth, also without its culprits`(seed: UInt64) {
        #expect(Simulation.runVerdicts(seed: Seed(seed)).violation == nil)
    }

    private func observations(_ lab: LabRun) -> [String: [ConductObservation.Kind]] {
        let scores = MergedConduct(lab.views(of: nil).compactMap(\.conduct)).scores.filter { !$0.observed.isEmpty }
        return Dictionary(
            uniqueKeysWithValues: scores.map { (lab.seen.name(of: $0.validator) ?? "", $0.observed.map(\.kind)) })
    }

    @Test(arguments: UInt64(1)...3)
    func `nobody fails its turns because all links were slow`(blocksAfter: UInt64) throws {
        let slow = Self.step(.delay(.all, by: .milliseconds(800), jitter: .zero), Self.blocks(14), seconds: 90)
        let (lab, result) = try run(slow, Self.step(.heal, Self.blocks(blocksAfter)))
        #expect(result.reasons == [] && observations(lab) == [:])
    }

    @Test func `a proposer that informs only one validator fails its turns`() throws {
        var step = Self.step(.inject(fault: "custom", level: .conduct, by: .proposer), Self.blocks(20), seconds: 30)
        step.edits = ["node": "cn2", "when.kind": "proposal", "when.to": "cn3,cn4", "do": "drop", "optional": "true"]
            .reduce(into: [:]) { $0["messages.0.\($1.key)"] = $1.value }
        step.repeats = true
        let lab = try run(step).lab
        #expect(observations(lab) == ["cn2": [.failedTurns]])
        let height = try #require(lab.seen.blocks.last { $0.round == 1 }?.height)
        #expect(lab.explanation(of: height).rounds[0].missingProposal == ["cn3", "cn4"])
    }

    @Test func `a halted validator misses no turns on the invalid branch`() throws {
        let lab = try run(
            Self.step(
                .inject(fault: "hidden-mint", level: .sealed, by: .proposer), .standstill(by: .everyRanger), seconds: 10
            )
        ).lab
        let ranger = try #require(lab.world.machines[lab.index(of: "rn1")].node)
        #expect(ranger.followedHead > ranger.tail.height + 4 && ranger.scores.map(\.proposalsMissed) == [0, 0, 0, 0])
    }

    @Test func `a recovered fork meets no later expectation, and starts no deadline`() throws {
        let none = try run(Self.fork, Self.recover, Self.step(.nothing, .fork, seconds: 2)).result
        #expect(none.findings.map { $0.outcome == .met } == [true, true, false])
        var second = Self.fork
        second.expectations.append(Self.forkProof)
        #expect(try run(Self.fork, Self.recover, second).result.reasons == [])
    }

    @Test func `a halted ranger makes no progress`() throws {
        let result = try run(Self.step(.inject(fault: "hidden-mint", level: .sealed, by: .proposer), Self.blocks(3)))
            .result
        #expect(result.findings.map { $0.outcome == .met } == [false])
    }

    @Test func `an expected fault is excused in every turn, and another one is not`() throws {
        let first = Self.lasting("double-commit", by: "cn2", .flagged(.init(kinds: ["PAIR"], guilty: .culprits)))
        #expect(try run(first, Self.step(.nothing, .nothingFlagged, seconds: 2)).result.reasons == [])
        let other = Self.step(.inject(fault: "amnesia", level: .conduct, by: .node("cn3")), .nothingFlagged, seconds: 2)
        #expect(try run(first, other).result.findings.map { $0.outcome == .met } == [true, false])
    }

    @Test func `the record of a fork outlives a recovery, 64 blocks and a restart`() throws {
        var fork = Self.fork
        fork.expectations.append(Self.forkProof)
        let (lab, result) = try run(
            fork, Self.recover, Self.step(.nothing, Self.blocks(70), seconds: 20),
            Self.step(.restart(["cn1", "cn2", "cn3", "cn4", "rn1"]), Self.blocks(1)))
        let explanation = lab.explanation(of: lab.seen.acts[0].height)
        let round = try #require(explanation.discarded.first?.rounds.first)
        #expect(result.reasons == [] && explanation.ending == .sealed && explanation.proofs == [])
        #expect(round.sealed.map(\.signers.count) == [3, 3] && round.votes.map(\.prepares.count) == [3, 3])
        for record in lab.world.machines[0].disk.heightRecords.values {
            #expect(try HeightRecord(rlp: record.rlp) == record)
        }
    }

    @Test func `a stall names the missing round changes and the injections`() throws {
        let lab = try run(
            Self.lasting("silent-validator", by: "cn2", Self.blocks(1)),
            Self.lasting("silent-validator", by: "cn3", .nothingFlagged)
        ).lab
        let explanation = lab.explanation(of: nil)
        #expect(explanation.diagnosis?.blockedRound?.missingRoundChanges == ["cn2", "cn3"])
        #expect(lab.seen.acts.map(\.isConfirmed) == [true, true])
        #expect(explanation.rounds.dropFirst().flatMap(\.silent) == [])
        #expect(lab.views(of: nil).filter { !$0.disturbances.isEmpty }.map(\.name) == ["cn2", "cn3"])
    }

    @Test func `one validator with links to all others is no quorum`() throws {
        let lab = try run(
            Self.step(.partition([["cn1"], ["cn2"], ["cn3"]]), .standstill(by: .everyRanger), seconds: 2)
        ).lab
        let explanation = lab.explanation(of: nil)
        #expect(explanation.ending == .noQuorum && explanation.diagnosis?.isPartitioned == true)
        #expect(explanation.diagnosis?.unavailable.map(\.node) == ["cn1", "cn2", "cn3"])
    }
}
