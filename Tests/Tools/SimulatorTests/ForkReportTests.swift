import Chain
import FaultProofs
import Incidents
import Lab
import Primitives
import Ranger
import Testing

@testable import Simulator

/// What the readers of a diagnosis say about a partition with colluders.
struct ForkReportTests {
    private static let sides: [[String]] = [["cn1", "rn1"], ["cn2", "rn2"]]
    private static let fork: Scenario.Step = .init(
        .afterwards(), .partition(sides, colluders: ["cn3", "cn4"]),
        expecting: [
            .init(.fork, within: .seconds(60)), .init(.progress(blocks: 14, by: .everyRanger), within: .seconds(60)),
        ])
    private static let heal: Scenario.Step = .init(
        .afterwards(), .heal,
        expecting: [.init(.flagged(.init(kinds: ["FORK", "PAIR"], guilty: .together(2))), within: .seconds(60))])

    private static func step(_ disruption: Disruption, blocks: UInt64, by nodes: Lab.Expectation.Scope = .everyRanger)
        -> Scenario.Step
    {
        .init(.afterwards(), disruption, expecting: [.init(.progress(blocks: blocks, by: nodes), within: .seconds(60))])
    }

    private func run(_ steps: Scenario.Step...) throws -> LabRun {
        var lab: LabRun = try .init(
            Scenario(
                name: "test", summary: "", fault: nil, level: nil, rangers: 2, blockTime: .milliseconds(200),
                steps: [Self.step(.nothing, blocks: 3)] + steps, patience: .seconds(180)))
        try #require(lab.runSteps().reasons == [])
        return lab
    }

    private func silent(in lab: LabRun) -> [String] {
        let conduct: MergedConduct = .init(
            lab.views(of: nil).compactMap(\.conduct), forkHeight: lab.diagnosis.fork?.height)
        return conduct.scores.filter { $0.observed.map(\.kind).contains(.silence) }
            .compactMap { lab.seen.name(of: $0.validator) }
    }

    @Test func `while the branches grow, all readers name the height at which they part`() throws {
        let lab: LabRun = try run(Self.fork)
        let height: Height = try #require(lab.world.oracle.fork?.height)
        let fork: ForkPoint = try #require(lab.diagnosis.fork)
        #expect(fork.height == height && fork.sides == [["cn1", "cn3", "cn4", "rn1"], ["cn2", "rn2"]])
        #expect(lab.diagnosis.fault?.kind == .branches(fork) && lab.explanation(of: nil).height == height)
        #expect((height - 1...height + 1).map { lab.explanation(of: $0).ending } == [.sealed, .forked, .untrusted])
    }

    @Test func `a partition without colluders is no fork`() throws {
        let lab: LabRun = try run(
            Self.step(.partition([["cn1", "cn3", "cn4", "rn1"], ["cn2", "rn2"]]), blocks: 14, by: .someone))
        #expect(lab.diagnosis.excludesFork && lab.explanation(of: lab.diagnosis.head).ending == .sealed)
        // No ranger has heard it at the heights that were sealed since.
        #expect(silent(in: lab) == ["cn2"])
    }

    @Test func `the honest validators of a fork are not silent, unless they stop voting`() throws {
        let lab: LabRun = try run(Self.fork)
        let reports: [ValidatorScore] = lab.views(of: nil).filter(\.isRanger).flatMap { $0.conduct?.scores ?? [] }
        #expect(reports.count { $0.observed.map(\.kind) == [.silence] } == 2 && silent(in: lab) == [])
        #expect(try silent(in: run(Self.step(.kill(["cn2"]), blocks: 14))) == ["cn2"])
    }

    @Test(arguments: ["cn1", "cn2", nil])
    func `after a recovery, only the blocks that have left the chain are discarded`(preferred: String?) throws {
        let lab: LabRun = try run(
            Self.fork, Self.heal, Self.step(.recover(keepsValidators: false, prefer: preferred), blocks: 3))
        let height: Height = try #require(lab.seen.faults.first { $0.report.kind == .fork }?.report.height)
        func discarded(at height: Height) -> [Hash32] {
            lab.explanation(of: height).discarded.flatMap(\.rounds).flatMap { $0.blocks + $0.sealed.map(\.block) }
        }
        for height in height...height + 2 {
            let block: Hash32 = try #require(lab.world.machines[lab.index(of: "rn1")].disk.blocks.hash(at: height))
            #expect(!discarded(at: height).contains(block))
            #expect(lab.explanation(of: height).ending == .sealed)
        }
        let explanation: HeightExplanation = lab.explanation(of: height)
        #expect(explanation.discarded.flatMap(\.rounds).flatMap(\.sealed).count == (preferred == nil ? 2 : 1))
        #expect(explanation.proofs.isEmpty == (preferred == nil))
    }
}
