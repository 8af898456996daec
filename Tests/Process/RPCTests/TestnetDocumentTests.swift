import Coordination
import Incidents
import JSON
import NodeAPI
import Primitives
import Testing

struct `The documents of a test network` {
    private let node: Address = .init(Bytes(repeating: 1, count: 20))

    @Test func `a plain fault request has only fields that the first release knows`() {
        var request: FaultRequest = .init(fault: "fork")
        request.height = .absolute(16)
        #expect(request.json == ["fault": "fork", "height": "0x10"])
    }

    @Test func `the undeclared fields of a fault request are its edits`() throws {
        let request: FaultRequest = try .init(json: [
            "header": ["gasUsed": "+1"], "height": "+2", "absent": [.string(node.hex)],
        ])
        #expect(request.fault == "custom" && request.edits == ["header.gasUsed": "+1"])
        #expect(request.height.resolved(head: 3) == 5 && request.absent == [node])
        #expect(try FaultRequest(json: request.json) == request)
        #expect(throws: JSONMismatch.self) { try FaultRequest(json: ["fault": "fork", "repeat": true]) }
    }

    @Test func `an injection record keeps the reason and the cause of a miss`() throws {
        let record: InjectionRecord = .init(node: node, fault: "fork", height: 7, status: .missed("late", .timing))
        let format: JSONFormat<[InjectionRecord]> = InjectionRecord.list(of: node)
        #expect(try format.read(format.write([record])) == [record])
    }

    @Test func `a position report keeps its progress and its reason`() throws {
        let position: Position = .init(chainID: 1, era: 2, eraID: .zero, height: 3, overrides: [4])
        for progress: PositionReport.Progress in [.reached, .behind("slow"), .blocked("halted")] {
            var report: PositionReport = .init(progress, at: position)
            report.node = NodeFacts(node, headHash: .zero, council: VotingSet(members: [node], quorum: 1))
            report.node?.release = Release.version
            #expect(try PositionReport(json: report.json) == report)
        }
        #expect(try Position(json: position.json.setting(["overridesHeight": .null])).overridesHeight == 3)
    }
}
