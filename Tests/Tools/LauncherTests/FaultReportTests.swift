import Incidents
import JSON
import Lab
import NodeAPI
import Primitives
import Testing

@testable import FaultProofs

struct FaultReportTests {
    private static let other: Hash32 = .init(Bytes(repeating: 2, count: 32))
    /// The council has one member, so the number of culprits does not show that the block is sealed.
    private let proven: ProvenFault = .init(
        kind: .execution, rule: "stateRoot", height: 9, round: 1, block: .zero, guilty: [.zero], expected: "a",
        found: "b", isSealed: true, transactionIndex: nil)

    private var report: FaultReport { FaultReport(.zero, proven) }

    @Test func `a proof confirms no report that differs from it in a fact`() {
        let changes: [(inout FaultReport) -> Void] = [
            { $0.kind = .header }, { $0.rule = "gasUsed" }, { $0.era = 1 }, { $0.height = 8 },
            { $0.block = Self.other }, { $0.guilty = [] }, { $0.isSealed = false },
            { $0.guilty.append(Address(Bytes(repeating: 1, count: 20))) },
        ]
        for change in changes {
            var served: FaultReport = report
            change(&served)
            #expect(throws: ReportMismatch.self) { try served.confirmed(by: proven) }
        }
    }

    @Test func `a confirmed report describes the fault as its proof does`() throws {
        var served: FaultReport = report.withoutStanding
        served.headline = "Another validator is to blame"
        served.expected = "x"
        served.found = "y"
        served.round = 7
        #expect(!served.haltsChain)
        let confirmed: FaultReport = try served.confirmed(by: proven)
        #expect(confirmed == report && confirmed.refutesSealedBlock)
    }

    @Test func `its JSON keeps an absent mark apart from a false one, and names no holder`() throws {
        var served: FaultReport = report
        served.isDiscarded = false
        let json: JSONValue = served.held(by: "rn1").json
        #expect(json["sealed"] == .bool(true) && json["discarded"] == .bool(false))
        #expect(["drill", "undone", "replaced", "injected"].allSatisfy { json[$0] == nil })
        #expect(try FaultReport(json: json) == served)
    }

    @Test func `a fault of a replaced chain halts nothing, and ranks below an open one`() {
        var replaced: FaultReport = report
        replaced.height = 20
        replaced.markReplaced()
        #expect(!replaced.haltsChain && [replaced, report].ranked == [report, replaced])
    }

    @Test func `two nodes' reports of one proof count once`() {
        let reports: [FaultReport] = [report.held(by: "rn1"), report.held(by: "rn2"), FaultReport(Self.other, proven)]
        #expect(reports.onePerProof == [reports[0], reports[2]])
    }

    @Test(arguments: [true, false], [true, false])
    func `a checked proof verifies no other report under its id`(isCheckedFirst: Bool, isHonest: Bool) {
        var second: FaultReport = report
        if !isHonest { second.guilty = [Address(Bytes(repeating: 1, count: 20))] }
        let check: ProofCheck = .init(of: report, byteCount: 1, verifying: nil, refusal: nil)
        var seen: Observations = .init(nodes: [])
        seen.tell(ObservedFault(report, heldBy: "rn1", at: .zero))
        if isCheckedFirst { seen.tell(check) }
        seen.tell(ObservedFault(second, heldBy: "rn2", at: .zero))
        if !isCheckedFirst { seen.tell(check) }
        #expect(seen.verifiedFaults.count == (isHonest ? 2 : 0))
    }

    @Test func `what the lab observes does not depend on whether a rollback came before its reading`() {
        var late: FaultReport = report
        late.isDiscarded = true
        late.marks[.undone] = true
        #expect(ObservedFault(late, heldBy: "rn1", at: .zero) == ObservedFault(report, heldBy: "rn1", at: .zero))
    }
}
