import Chain
import Crypto
import Primitives
import Ranger
import SystemContracts
import Testing

@testable import FaultProofs
@testable import Node

/// Whoever connects after a proof went round hears it too.
@Suite struct RetoldProofTests {
    let keys: [NodeKey]
    let genesis: Genesis

    init() throws {
        keys = try (0..<5).map { try NodeKey(keccak256([UInt8($0)])) }
        let council = try Council(
            keys.prefix(4).map { CouncilMember(publicKey: $0.publicKey, rewardAddress: .zero) })
        genesis = try Genesis(
            rules: ChainRules(chainID: 7, pocFund: .zero, kirFund: .zero), council: council,
            timestampMilliseconds: 1_000, accounts: [])
    }

    private func node(_ memory: [(proof: FaultProof, fault: ProvenFault)] = []) -> Node<NodeLimitTests.AnySignature> {
        let settings = NodeSettings(
            name: "rn1", chain: genesis.spec, publicKey: keys[4].publicKey, listen: "a:1", bootstrap: [],
            blockTime: .seconds(1), wallClockStart: 2_000)
        var tail = NodeMemory(tail: ChainHead(genesis.block(), certificate: nil))
        tail.proofs = memory
        var node = Node(settings: settings, scheme: NodeLimitTests.AnySignature(), memory: tail)
        _ = node.handle(.started, at: .zero)
        return node
    }

    /// A double commit at a height, and what it shows.
    private func doubleCommit(_ height: Height) throws -> (proof: FaultProof, fault: ProvenFault) {
        let votes = [UInt8(1), 2].map {
            SignedVote(.commit(height: height, round: 0, block: keccak256([$0])), by: keys[0], chain: genesis.identity)
        }
        let proof = try #require(proveContradiction(votes[0], votes[1]))
        return (proof, try verify(proof, on: genesis.spec, scheme: P256()))
    }

    private func told(_ node: inout Node<NodeLimitTests.AnySignature>, to number: PeerNumber) -> [Hash32] {
        _ = node.handle(.peerUp(number, key: keys[1].publicKey, isInbound: true), at: .zero)
        let hello = Hello(name: "cn2", isRanger: false, head: 0, headHash: .zero, listen: "b:2")
        return offered(node.handle(.received(Message.hello(hello).encoded, from: number), at: .zero))
    }

    private func offered(_ actions: [Action]) -> [Hash32] {
        actions.flatMap { if case .send(.evidence(.offer(let ids)), _) = $0 { ids } else { [] as [Hash32] } }
    }

    @Test func `a new peer is told what was proven before, also before a restart`() throws {
        var fresh = node()
        #expect(told(&fresh, to: 1).isEmpty)
        let (proof, fault) = try doubleCommit(3)
        let spread = fresh.handle(.verified(proof, from: nil, .proven(fault)), at: .zero)
        #expect(spread.contains { if case .send(.fault, let to) = $0 { to == [1] } else { false } })
        #expect(told(&fresh, to: 2) == [proof.id])
        var restarted = node([(proof, fault)])
        #expect(told(&restarted, to: 1) == [proof.id])
    }

    /// Where in memory the encoding lies: there are no other bytes where nothing was encoded again.
    private func place(_ proof: FaultProof) -> Int {
        unsafe proof.rlp.withUnsafeBufferPointer { Int(bitPattern: $0.baseAddress) }
    }

    @Test func `a peer's proof is told on and recorded in the bytes that it came in`() throws {
        var node = node()
        _ = told(&node, to: 1)
        _ = told(&node, to: 2)
        let (proof, fault) = try doubleCommit(3)
        let asked = node.handle(.received(Message.fault(proof).encoded, from: 1), at: .zero)
        let verified = asked.compactMap { action -> FaultProof? in
            guard case .verify(let proof, from: 1, _) = action else { return nil }
            return proof
        }
        let came = try #require(verified.first)
        #expect(came == proof && came.rlp == proof.rlp && place(came) != place(proof))
        let done = node.handle(.verified(came, from: 1, .proven(fault)), at: .zero)
        let passed = done.compactMap { action -> FaultProof? in
            switch action {
            case .record(let proof, _, _): proof
            case .send(.fault(let proof), let numbers): numbers == [2] ? proof : nil
            default: nil
            }
        }
        #expect(passed.map(place) == [place(came), place(came)])
    }

    @Test func `every proof is offered until it is confirmed, and served once for each offer`() throws {
        let known = try (Height(1)...40).map(doubleCommit)
        let ids = known.map(\.proof.id)
        var node = node(known)
        #expect(told(&node, to: 1) == ids)
        let request = Message.evidence(.request(wanted: [ids[0]], known: Array(ids[1...]))).encoded
        #expect((0..<2).map { _ in node.handle(.received(request, from: 1), at: .zero).count } == [1, 0])
        #expect(offered(node.handle(.timer(.maintenance), at: .zero)) == [ids[0]])
        _ = node.handle(.heard(.evidence(.request(wanted: [], known: ids)), from: 1), at: .zero)
        #expect(offered(node.handle(.timer(.maintenance), at: .zero)) == [])
    }

    @Test func `proofs of made-up eras and large proofs cannot push out those against others`() throws {
        var desk = FaultDesk()
        let known = try (Height(1)...6).map(doubleCommit)
        let dropped = known.enumerated().map { index, one in
            desk.accept(
                .init(
                    one.proof.id, one.fault, bytes: index < 3 ? 1 : ProofRetention.bytesPerValidatorMax,
                    validator: index < 3 ? one.fault.guilty[0] : nil, isOfKnownEra: index < 3)
            ) { _ in false }?.map(\.fault.height)
        }
        #expect(dropped == [[], [], [], [], [], [5]])
    }

    @Test func `a proof of an unknown era is set aside until the next rollback`() throws {
        let council = try Council([CouncilMember(publicKey: keys[4].publicKey, rewardAddress: .zero)])
        let record = Eras(genesis.identity).next(from: 0, genesis.hash, council, decidedAt: 1, keepsTransactions: false)
        let votes = [UInt8(1), 2].map {
            SignedVote(
                .commit(height: 1, round: 0, block: keccak256([$0])), by: keys[4],
                chain: record.identity(of: genesis.identity))
        }
        let proof = try #require(proveContradiction(votes[0], votes[1])).inEra(of: record)
        let fault = try verify(proof, on: genesis.spec, scheme: P256())
        var node = node()
        _ = told(&node, to: 1)
        #expect(node.handle(.verified(proof, from: 1, .proven(fault)), at: .zero).isEmpty)
        #expect(node.ranger.desk.retention.entries.isEmpty && node.ranger.desk.hasJudged(proof.id))

        _ = node.handle(.decided(Decision(record, seals: []), restoring: []), at: .zero)
        let start = NodeMemory(tail: ChainHead(genesis.block(), certificate: nil))
        _ = node.handle(.rolledBack(start.tail, node.councils.inEra(of: record)), at: .zero)
        #expect(!node.ranger.desk.hasJudged(proof.id))
        _ = node.handle(.verified(proof, from: 1, .proven(fault)), at: .zero)
        #expect(node.ranger.desk.retention.entries.map(\.id) == [proof.id])
    }

    @Test func `derived blocks do not age a vote`() {
        var archive = VoteArchive()
        archive.skip(after: 10, before: 1_000_000)
        #expect([9, 500, 1_000_000].map { archive.covers($0, head: 1_000_001) } == [true, false, true])
        #expect(!archive.covers(9, head: 1_000_000 + VoteArchive.heightsMax))
    }
}
