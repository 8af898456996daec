import Providers
import Testing

@testable import ChainClient

struct NodeChoiceTests {
    func node(_ height: UInt64, era: UInt64 = 0, hasProvenFault: Bool = false) -> NodeHealth {
        NodeHealth(era: era, height: height, hasProvenFault: hasProvenFault)
    }

    @Test func `a stalled node is left only for one that is further ahead`() {
        #expect(NodeHealth.best(of: [node(5), node(9), node(7)], toReplace: node(5)) == 1)
        #expect(NodeHealth.best(of: [node(5), node(4)], toReplace: node(5)) == nil)
        #expect(NodeHealth.best(of: [node(3), node(4)], toReplace: nil) == 1)
        #expect(NodeHealth.best(of: [], toReplace: nil) == nil)
    }

    @Test func `a node that has followed a rollback wins over a higher one that has not`() {
        #expect(NodeHealth.best(of: [node(90), node(2, era: 1)], toReplace: node(50)) == 1)
        #expect(NodeHealth.best(of: [node(90)], toReplace: node(2, era: 1)) == nil)
    }

    @Test func `validators that continue after a proven fault are never preferred`() {
        let stopped = node(5, hasProvenFault: true)
        #expect(NodeHealth.best(of: [node(90)], toReplace: stopped) == nil)
        #expect(NodeHealth.best(of: [node(90), stopped], toReplace: nil) == 1)
        #expect(NodeHealth.best(of: [node(6, era: 1)], toReplace: stopped) == 0, "unless the chain has recovered")
    }

    @Test func `a node has stalled when it has not moved for the stall time`() {
        var detector = StallDetector()
        let time = StallDetector.stallTime
        let steps = [(1, .zero), (1, time / 2), (1, time), (2, time * 2), (2, time * 3)] as [(UInt64, Duration)]
        #expect(steps.map { detector.isStalled(node($0), at: $1) } == [false, false, true, false, true])
    }
}
