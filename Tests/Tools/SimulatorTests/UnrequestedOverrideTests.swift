import Chain
import Consensus
import EVM
import Primitives
import Ranger
import Testing
import Validation

@testable import Node
@testable import Simulator

/// A proposer seals an override that no other node has received, because all of its gossip was lost.
struct UnrequestedOverrideTests {
    private static let spec = SimulatedNetwork.developmentOrigin.spec
    private let proposer = Loner.proposer(0)

    /// - Parameter unvouched: For how many validators the proposer does not vouch for the override.
    private func seal(unvouched: Int) -> [Loner] {
        var nodes = (0..<Loner.council).map { Loner($0, spec: Self.spec) }
        for index in nodes.indices {
            for other in nodes.indices where other != index { nodes[index].meet(other) }
        }
        let deceived = nodes.indices.filter { $0 != proposer }.prefix(unvouched)
        nodes[proposer].handle(.overridden([Override(id: 1 << 32, .addedBalance(Loner.address(proposer), 1))]))
        nodes[proposer].wait(.milliseconds(200), for: .blockDue)
        while let sender = nodes.firstIndex(where: { !$0.sent.isEmpty }) {
            let (message, numbers) = nodes[sender].sent.removeFirst()
            for receiver in nodes.indices where numbers.contains(PeerNumber(receiver)) {
                switch message {
                case .overrides: break
                case .proposal(var proposal) where deceived.contains(receiver):
                    proposal.vouchesForOverrides = false
                    nodes[receiver].hear(.proposal(proposal), from: sender)
                default: nodes[receiver].hear(message, from: sender)
                }
            }
        }
        #expect(nodes.allSatisfy { $0.chain.first?.block.extension.cheats.overrides.count == 1 })
        return nodes
    }

    private func accused(by node: Loner) -> [Address] {
        node.node.scores.filter { $0.observed.map(\.kind) == [.unrequestedOverride] }.map(\.validator)
    }

    @Test(arguments: [0, 1])
    func `lost gossip is no finding, even if one validator says so`(unvouched: Int) {
        #expect(seal(unvouched: unvouched).flatMap(accused) == [])
    }

    @Test func `two of four validators establish the finding on every node`() throws {
        let nodes = seal(unvouched: 2)
        #expect(nodes.map(accused) == Array(repeating: [Loner.address(proposer)], count: Loner.council))
        var record = try #require(nodes[0].node.records(at: 1).last)
        #expect(try HeightRecord(rlp: record.rlp) == record)
        record.times = nil
        #expect(try HeightRecord(rlp: record.rlp) == record && record.unrequestedOverride != nil)
    }
}
