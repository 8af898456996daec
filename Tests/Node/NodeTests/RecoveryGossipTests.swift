import Chain
import Crypto
import Primitives
import Testing

@testable import Node

/// What a rollback makes nodes send, which must not grow with the number of earlier rollbacks.
@Suite struct RecoveryGossipTests {
    private typealias TestNode = Node<NodeLimitTests.AnySignature>
    private let gossip: PoolGossipTests
    private let keys: [NodeKey]

    init() throws {
        gossip = try PoolGossipTests()
        keys = try (0..<4).map { try NodeKey(keccak256([UInt8($0)])) }
    }

    /// A validator whose peer 1 is a validator, and whose peer 2 is a ranger.
    private func node() throws -> TestNode {
        var node = try gossip.node()
        _ = gossip.greet(&node, 1, gossip.council.members[1].publicKey)
        _ = gossip.greet(&node, 2, gossip.stranger)
        return node
    }

    private func decision(after node: TestNode, at height: Height) -> Decision {
        let record = node.eras.next(from: height, .zero, gossip.council, decidedAt: 1, keepsTransactions: false)
        return Decision(record, of: node.eras.genesis, by: keys)
    }

    private func finishRollback(of node: inout TestNode) -> [Action] {
        node.handle(.rolledBack(node.tail, node.councils), at: .zero)
    }

    @Test func `a peer gets all records only if it lacks more than the last`() throws {
        var node = try node()
        for height: Height in 0..<3 {
            _ = node.handle(.decided(decision(after: node, at: height)), at: .zero)
            let actions = finishRollback(of: &node)
            #expect(!actions.contains { if case .setTimer(.maintenance, _) = $0 { true } else { false } })
        }
        let all = node.eras.decisions
        try #require(all.count == 3)
        for (known, expected) in [(all[0], all), (all[1], [all[2]]), (all[2], [all[2]])] {
            _ = node.handle(.heard(.decisions([known], areAll: false), from: 1), at: .zero)
            var sent: [Message] = []
            for case .send(let message, [1]) in node.handle(.heard(.getDecisions, from: 1), at: .zero) {
                sent.append(message)
            }
            #expect(sent.first == .decisions(expected, areAll: expected.count > 1))
        }
    }

    @Test(arguments: [false, true])
    func `only the node that has decided sends the record at once`(hasDecided: Bool) throws {
        var node = try node()
        let decision = decision(after: node, at: 0)
        let message = Message.decisions([decision], areAll: false)
        _ = node.handle(hasDecided ? .decided(decision) : .heard(message, from: 1), at: .zero)
        _ = finishRollback(of: &node)
        #expect(node.eras.latest == decision.recovery)
        #expect(node.mayBatch(message, to: 2) == !hasDecided)
    }
}
