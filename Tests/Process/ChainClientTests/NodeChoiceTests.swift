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

    enum Step { case response, failure, rejection }

    @Test(
        arguments: [
            ([.response, .rejection], true), ([.rejection, .response], true),
            ([.response, .failure, .rejection], true),
            ([.rejection, .failure, .response], true), ([.response, .failure], false),
        ] as [([Step], Bool)])
    func `a height rules out lower nodes unless it came from another chain`(steps: [Step], failsOver: Bool) {
        var choice = NodeChoice([.init(), .init()], keepsChain: true)
        for index in 0...1 { choice.record(node(5), of: index, before: 0) }
        _ = choice.choose(among: [0, 1], at: .zero)
        for step in steps {
            switch step {
            case .response: choice.observe(900, at: 0)
            case .failure: choice.fail(0)
            case .rejection: choice.reject(0)
            }
        }
        _ = choice.choose(among: [0, 1], at: .zero)
        #expect(choice.current == (failsOver ? 1 : 0))
        #expect(choice.seen?.height == (failsOver ? 5 : 900))
    }

    @Test func `a node has stalled when it has not moved for the stall time`() {
        var detector = StallDetector()
        let time = StallDetector.stallTime
        let steps = [(1, .zero), (1, time / 2), (1, time), (2, time * 2), (2, time * 3)] as [(UInt64, Duration)]
        #expect(steps.map { detector.isStalled(node($0), at: $1) } == [false, false, true, false, true])
    }
}
