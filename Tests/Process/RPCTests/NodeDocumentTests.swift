import Chain
import Consensus
import Incidents
import JSON
import Primitives
import Ranger
import Testing

@testable import NodeAPI

struct `A node's documents` {
    @Test(arguments: [ChainClock.Rhythm.configured, .onDemand, .byHand, .every(500)], [Int64.min, -1, 0, .max])
    func `the status is read as it was written`(rhythm: ChainClock.Rhythm, offset: Int64) throws {
        var status: WatchReport = .init(
            headHeight: 9, stopped: Standstill(cause: .fork, height: 7, block: .zero, rule: "fork"))
        (status.clock.rhythm, status.clock.offset) = (rhythm, offset)
        let read: WatchReport = try .init(json: status.json)
        #expect(read.clock.rhythm == rhythm)
        #expect(read.clock.offset == offset)
        #expect(read.stopped == status.stopped)
    }

    @Test func `a stored finding keeps its slot, which is written in full`() throws {
        var finding: Discrepancy = .init(.answer, at: 5, .zero, rule: "r", "s", expected: "1", found: "2", node: "n")
        finding.slot = 1
        #expect(finding.json["slot"]?.string?.count == 66)
        #expect(try Discrepancy(json: finding.json) == finding)
    }
}
