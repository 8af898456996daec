import Chain
import Consensus
import Crypto
import EVM
import Fixtures
import Node
import Primitives
import Testing
import Validation

@testable import Simulator

/// The chain goes on from a block of its past while messages get lost and machines lag behind.
@Suite struct RollbackTests {
    @Test(arguments: 1...SearchSize.of(40 as UInt64))
    func `where several decide at once all agree in the end, and nobody is taken for a liar`(seed: UInt64) {
        var scenario = SimulatedScenario(seed: Seed(seed))
        (scenario.loss, scenario.duplication, scenario.delay) = (20, 10, 1...200)
        scenario.accidents = (0..<4).map { turn in
            let machine = (Int(seed) + turn) % scenario.council
            let moment = 1_500 + (Int(seed) * 137 + turn * 211) % 1_000
            return Accident(
                .rollback(machine: machine, blocks: (seed * 5 + UInt64(turn)) % 6), at: .milliseconds(moment))
        }
        let report = Simulation.run(scenario)
        #expect(report.violation == nil, "\(scenario)")
    }

    /// A peer that was on its way back itself has heard nothing.
    @Test func `whoever has not followed a decision is told of it until it has`() {
        var validator = Loner(0)
        for other in 1..<Loner.council { validator.meet(other) }
        let decision = Decision(
            validator.node.eras.next(
                from: 0, Loner.genesis.hash, Loner.genesis.council, decidedAt: 1, keepsTransactions: true),
            seals: [])
        validator.handle(.decided(decision))
        validator.handle(.rolledBack(ChainHead(Loner.genesis.block(), certificate: nil), ProvenCouncils(Loner.genesis)))
        validator.hear(.decisions([decision], areAll: false), from: 1)
        for _ in 0..<3 {
            validator.sent = []
            validator.wait(.seconds(1), for: .maintenance)
            let told = validator.sent.filter { $0.message == .decisions([decision], areAll: false) }
            #expect(told.flatMap(\.to).sorted() == [2, 3].map { PeerNumber($0) })
        }
    }

    @Test func `a node that catches up to a rollback treats the record's council as validators`() throws {
        let block = try Loner.proposal().block
        let members = Loner.genesis.council.members.filter { $0.address != Loner.address(3) }
        var late = Loner(0)
        for other in 1..<Loner.council { late.meet(other) }
        let record = late.node.eras.next(
            from: 1, block.hash, try Council(members, committeeSize: 3), decidedAt: 1, keepsTransactions: false)
        var councils = ProvenCouncils(Loner.genesis)
        councils.begin(record)
        late.handle(.decided(Decision(record, seals: [])))
        late.handle(.rolledBack(ChainHead(Loner.genesis.block(), certificate: nil), councils))
        late.hear(.decisions([Decision(record, seals: [])], areAll: false), from: 1)
        let certificate = Loner.certificate(block, by: [1, 2, 3])
        late.hear(.sealed(certificate), from: 1)
        late.hear(.blocks([CertifiedBlock(block: block, certificate: certificate)]), from: 1)
        #expect(late.chain.map(\.hash) == [block.hash])
        #expect(late.node.peers.filter(\.isCouncil).map(\.address) == [1, 2].map(Loner.address))
    }

    /// A new node hears of decisions that are older than itself.
    @Test func `what clients send after a decision outlives it, wherever that is heard of later`() {
        let offered = (0..<3).map { wallet in
            OfferedTransaction(
                SentTransaction(
                    SimulatedNetwork.transfer(from: wallet, nonce: 0), from: SimulatedNetwork.wallet(wallet).address),
                account: Account(balance: UInt256(1) << 100))
        }
        var node = Loner(0)
        node.handle(.admitted([offered[0]], from: .journal))
        node.now = .seconds(1)
        node.handle(.admitted([offered[1]], from: .client(ticket: 1)))
        node.now = .seconds(3)
        node.handle(.admitted([offered[2]], from: .client(ticket: 2)))
        #expect(node.node.pool.count == 3)
        let recovery = node.node.eras.next(
            from: 0, Loner.genesis.hash, Loner.genesis.council, decidedAt: World.epoch + 2_000, keepsTransactions: false
        )
        node.handle(.decided(Decision(recovery, seals: [])))
        #expect(node.node.transactionsToKeep == [offered[2].sent.transaction])
    }

    /// Whoever starts again reads what clients gave it, and may hear of a decision at the same moment.
    @Test(arguments: [true, false])
    func `what is taken up again while the disk goes back waits for the next era`(keeps: Bool) {
        var validator = Loner(0)
        let transaction = SimulatedNetwork.transfer(from: 0, nonce: 0)
        let offered = OfferedTransaction(
            SentTransaction(transaction, from: SimulatedNetwork.wallet(0).address), account: nil)
        let recovery = validator.node.eras.next(
            from: 0, Loner.genesis.hash, Loner.genesis.council, decidedAt: 1, keepsTransactions: keeps)
        validator.handle(.decided(Decision(recovery, seals: [])))
        validator.handle(.admitted([offered, nil], from: .journal))
        #expect(validator.node.transactionsToKeep == (keeps ? [transaction] : []))
    }
}
