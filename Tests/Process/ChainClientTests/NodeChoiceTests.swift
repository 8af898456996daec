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

    /// Member 0 is honest, and member 1 is a signer that continues. The honest one goes down after a probe.
    func choiceWithoutHonestNode(sawFault: Bool, keepsChain: Bool = true) -> NodeChoice {
        var choice = NodeChoice([.init(), .init()], keepsChain: keepsChain)
        choice.record(node(5, hasProvenFault: sawFault), of: 0, before: 0)
        choice.record(node(90), of: 1, before: 0)
        _ = choice.choose(among: [0], at: .zero)
        choice.fail(0)
        return choice
    }

    @Test(arguments: [true, false], [true, false])
    func `a proven fault outlasts the nodes that have reported it`(sawFault: Bool, keepsChain: Bool) {
        var choice = choiceWithoutHonestNode(sawFault: sawFault, keepsChain: keepsChain)
        let failsOver = choice.choose(among: [0, 1], at: .zero)
        #expect(failsOver == !sawFault)
        #expect(choice.awaitsRecovery == sawFault)
    }

    @Test(arguments: [true, false])
    func `the node in use is left at the probe that shows a fault`(hasProvenFault: Bool) {
        var choice = NodeChoice([.init(), .init()], keepsChain: true)
        choice.record(node(90), of: 0, before: 0)
        _ = choice.choose(among: [0, 1], at: .zero)
        choice.record(node(5, hasProvenFault: hasProvenFault), of: 1, before: 0)
        #expect(choice.hasFailed == hasProvenFault)
    }

    @Test func `a signer is used again only once it has followed the recovery`() {
        var choice = choiceWithoutHonestNode(sawFault: true)
        choice.record(node(6, era: 1), of: 0, before: 0)
        choice.fail(0)
        #expect(choice.isDistrusted(1) && !choice.awaitsRecovery)
        choice.record(node(6, era: 1), of: 1, before: 0)
        let failsOver = choice.choose(among: [0, 1], at: .zero)
        #expect(failsOver && choice.current == 1)
    }

    @Test func `a fault is forgotten with its network, but not while its reporter syncs again`() {
        var choice = choiceWithoutHonestNode(sawFault: true)
        choice.record(node(2), of: 0, before: 0)
        #expect(choice.isDistrusted(1) && !choice.isDistrusted(0))
        choice.record(node(6), of: 0, before: 0)
        #expect(!choice.isDistrusted(1))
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
