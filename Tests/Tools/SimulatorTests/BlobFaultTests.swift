import FaultCatalog
import FaultProofs
import Incidents
import Lab
import Misconduct
import Node
import Primitives
import Testing

@testable import Simulator

struct BlobFaultTests {
    private static let quiet: Lab.Expectation = .init(.nothingFlagged, within: .seconds(8))
    private static let progress: Lab.Expectation = .init(.progress(blocks: 2, by: .everyRanger), within: .seconds(15))
    private static let withhold: Disruption = .inject(fault: "withheld-blob", level: .availability, by: .proposer)

    private func notice(_ notice: NoticeKind) -> Lab.Expectation {
        .init(.notice(notice, by: .everyRanger, about: .anybody), within: .seconds(10))
    }

    private func then(_ disruption: Disruption, _ expectations: Lab.Expectation...) -> Scenario.Step {
        .init(.afterwards(), disruption, expecting: expectations)
    }

    /// The scenario must be green.
    @discardableResult
    private func run(_ steps: Scenario.Step..., council: Int = 4) throws -> LabRun {
        var run: LabRun = try .init(
            Scenario(name: "test", summary: "", fault: nil, level: nil, council: council, rangers: 1, steps: steps))
        let result: Assessment = run.runSteps()
        #expect(result.isGreen, "\(result)")
        return run
    }

    @Test(arguments: FaultKind.builtIn.filter { $0.needsBlobs && $0.isProvable })
    func `a provable blob fault ends in the proof that the catalog names`(fault: FaultKind) throws {
        for level in try #require(Catalogue.fault(named: fault.rawValue)).levels {
            let flagging: Lab.Expectation.Flagging = .init(
                kinds: fault.proofs.map(\.kind.name), rules: fault.proofs.flatMap(\.rules),
                guilty: level == .sealed ? .sealers : .proposer)
            try run(
                then(
                    .inject(fault: fault.rawValue, level: level, by: .proposer),
                    .init(.flagged(flagging), within: .seconds(5))))
        }
    }

    @Test func `a sole validator, which sends no proposals, serves a wrong blob too`() throws {
        let proof: Lab.Expectation = .init(.flagged(.init(kinds: ["BLOB"], guilty: .proposer)), within: .seconds(5))
        try run(then(.inject(fault: "wrong-blob", level: .availability, by: .proposer), proof), council: 1)
    }

    @Test func `a wrong blob without a signature accuses nobody`() throws {
        let fault: Disruption = .inject(fault: "unsigned-wrong-blob", level: .availability, by: .proposer)
        try run(then(fault, notice(.blobRejected), notice(.blobUnavailable), Self.progress, Self.quiet))
    }

    @Test func `each withheld blob is reported until it arrives`() throws {
        let step: Scenario.Step = then(Self.withhold, notice(.blobUnavailable), Self.progress)
        let lab: LabRun = try run(step, step, then(.cancel, notice(.blobArrived), Self.quiet))
        #expect(lab.seen.signs.count { $0.node == "rn1" && $0.sign.notice == .blobArrived } == 2)
        #expect(lab.world.machines.allSatisfy { $0.node?.unavailableBlobs.isEmpty == true })
    }

    @Test func `a ranger that catches up after the release reports nothing`() throws {
        let report: Lab.Expectation = .init(
            .notice(.blobUnavailable, by: .someone, about: .anybody), within: .seconds(10))
        let lab: LabRun = try run(
            then(.kill(["rn1"])), then(Self.withhold, report), then(.cancel),
            then(.start(["rn1"]), Self.progress, Self.quiet))
        let aboutBlobs: [NoticeKind?] = [.blobRejected, .blobUnavailable, .blobArrived]
        #expect(!lab.seen.signs.contains { $0.node == "rn1" && aboutBlobs.contains($0.sign.notice) })
        #expect(lab.world.machines.allSatisfy { $0.node?.missingSidecars.isEmpty == true })
    }

    @Test func `the explanation of a height says that its proposal lacked a blob`() throws {
        let lab: LabRun = try run(then(.inject(fault: "withheld-blob", level: .proposal, by: .proposer), Self.progress))
        #expect(lab.explanation(of: lab.seen.act(of: 0)?.height).lines.contains { $0.hasSuffix("are unavailable") })
    }
}
