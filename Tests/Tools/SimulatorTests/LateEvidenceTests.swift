import Chain
import Consensus
import Crypto
import FaultProofs
import Node
import Primitives
import Testing

@Suite struct LateEvidenceTests {
    let votes = [UInt8(1), 2].map { Loner.sign(.prepare(height: 1, round: 0, block: keccak256([$0])), by: 1) }
    let head = ChainHead(Loner.genesis.block(), certificate: nil)

    private func rollback(of node: Loner) -> [Event] {
        let record = node.node.eras.next(
            from: 0, Loner.genesis.hash, Loner.genesis.council, decidedAt: 1, keepsTransactions: false)
        return [.decided(Decision(record, seals: [])), .rolledBack(head, ProvenCouncils(Loner.genesis))]
    }

    @Test func `a validator that restarts between two conflicting votes proves them`() {
        var before = Loner(0)
        before.meet(1)
        before.hear(.vote(votes[0]), from: 1)
        before.wait(.milliseconds(500), for: .maintenance)
        var memory = NodeMemory(tail: head)
        memory.archive = before.archived
        var after = Loner(0, memory: memory)
        after.meet(1)
        after.hear(.vote(votes[1]), from: 1)
        #expect(after.recorded.map(\.fault.guilty) == [[Loner.address(1)]])
    }

    @Test func `a node that lags behind a rollback keeps the votes of the heights between`() {
        var node = Loner(0)
        node.meet(1)
        node.hear(.vote(votes[0]), from: 1)
        let record = node.node.eras.next(
            from: 2, keccak256([9]), Loner.genesis.council, decidedAt: 1, keepsTransactions: false)
        node.handle(.decided(Decision(record, seals: [])))
        node.handle(.rolledBack(head, ProvenCouncils(Loner.genesis)))
        node.hear(.decisions([Decision(record, seals: [])], areAll: false), from: 1)
        node.hear(.votes([votes[1]]), from: 1)
        #expect(node.recorded.map(\.fault.guilty) == [[Loner.address(1)]])
    }

    @Test(arguments: 0...2, 0...2) func `conflicting votes are proven before, during and after a rollback`(
        first: Int, second: Int
    ) {
        var node = Loner(0)
        node.meet(1)
        for (step, event) in (rollback(of: node) + [.timer(.maintenance)]).enumerated() {
            if step == first { node.hear(.vote(votes[0]), from: 1) }
            if step == second { node.hear(.vote(votes[1]), from: 1) }
            node.handle(event)
        }
        #expect(node.recorded.map(\.fault.guilty) == [[Loner.address(1)]])
        #expect(node.recorded.first?.proof.recovery == nil)
    }

    @Test(arguments: 1...2, [true, false]) func `a proposal that a rollback has overtaken is checked`(
        step: Int, isInTurn: Bool
    ) throws {
        let honest = try Loner.proposal()
        let signer = Loner.proposer(isInTurn ? 0 : 1)
        let proposal = Proposal(
            vote: Loner.sign(honest.vote.vote, by: signer), block: honest.block, roundChanges: [], prepares: [])
        var node = Loner(Loner.proposer(2))
        node.meet(signer)
        for (index, event) in (rollback(of: node) + [.timer(.maintenance)]).enumerated() {
            if index == step { node.hear(.proposal(proposal), from: signer) }
            node.handle(event)
        }
        #expect(node.recorded.map(\.fault.guilty) == (isInTurn ? [] : [[Loner.address(signer)]]))
    }
}
