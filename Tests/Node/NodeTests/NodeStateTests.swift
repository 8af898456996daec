import Chain
import Consensus
import Crypto
import FaultProofs
import Primitives
import Ranger
import SampleChain
import Testing
import Validation

@testable import Node

/// The rules that the parts of a node's state keep by themselves.
@Suite struct NodeStateTests {
    let chain: SampleChain

    init() throws {
        chain = try SampleChain()
    }

    private func vote(height: Height = 2, round: UInt64 = 0, by validator: Address = .zero) -> SignedVote {
        SignedVote(
            vote: .prepare(height: height, round: round, block: .zero), validator: validator,
            signature: MessageTests.signature)
    }

    @Test func `time never decreases, and setting the wall clock does not move the next block`() {
        var time = NodeTime(wallClockStart: 1_000)
        time.advance(to: .seconds(2))
        time.advance(to: .seconds(1))
        #expect(time.unixMilliseconds == 3_000)
        #expect(time.timeUntilBlockIsDue(estimate: .seconds(1)) == .seconds(1))
        time.setWallClock(unixMilliseconds: 500)
        #expect(time.unixMilliseconds == 500)
        #expect(time.sinceStart(unixMilliseconds: 500) == .seconds(2))
        #expect(time.timeUntilBlockIsDue(estimate: .seconds(9)) == .seconds(1))
    }

    @Test func `a rollback keeps the clocks and forgets the pace`() {
        var time = NodeTime(wallClockStart: 1_000)
        time.beginWork(on: nil)
        time.advance(to: .seconds(2))
        time.endWork(on: nil)
        #expect(time.longestWork == .seconds(2))
        time.rolledBack()
        #expect(time.longestWork == .zero)
        #expect(time.millisecondsSinceHead == 0)
        #expect(time.unixMilliseconds == 3_000)
    }

    @Test(arguments: [nil, "disk full"]) func `a storage failure during a rollback halts the node`(failure: String?) {
        let settings = NodeSettings(
            name: "cn1", chain: chain.spec, publicKey: chain.nodeKeys[0].publicKey, listen: "", bootstrap: [],
            blockTime: .seconds(1), wallClockStart: 2_000)
        let tail = ChainHead(chain.head, certificate: nil)
        var node = Node(settings: settings, scheme: P256(), memory: NodeMemory(tail: tail))
        let record = node.eras.next(from: 0, tail.hash, chain.genesis.council, decidedAt: 0, keepsTransactions: false)
        _ = node.handle(.started, at: .zero)
        _ = node.handle(.decided(Decision(record, seals: [])), at: .zero)
        if let failure { _ = node.handle(.storageFailed(failure), at: .zero) }
        _ = node.handle(.rolledBack(tail, node.councils), at: .zero)
        #expect(node.eras.latest == record)
        #expect(node.halted == failure)
        #expect(node.takesPart == (failure == nil))
    }

    @Test func `a node halts once and keeps the first reason`() {
        var state = RunState()
        let stops = [state.stopAtFault(), state.stopAtFault()]
        #expect(stops == [true, false])
        #expect(state.isRunning)
        let halts = [state.halt(because: "first"), state.halt(because: "second")]
        #expect(halts == [true, false])
        #expect(state.haltReason == "first")
        #expect(!state.isRunning)
    }

    @Test func `newcomers share one quota of early messages and cannot displace a validator`() {
        var buffer = ConsensusBuffer()
        let council = chain.genesis.council
        buffer.hold(.vote(vote()), council: council, admitsNewcomers: false)
        #expect(buffer.waiting.isEmpty)
        for index in UInt8(0)..<100 {
            let newcomer = Address(lastBytesOf: keccak256([index]))
            buffer.hold(.vote(vote(by: newcomer)), council: council, admitsNewcomers: true)
        }
        let member = vote(by: council.members[0].address)
        for _ in 0..<2 { buffer.hold(.vote(member), council: council, admitsNewcomers: true) }
        let ready = buffer.takeWaiting(at: 2)
        #expect(ready.count == ConsensusBuffer.newcomersWaitingMax + 1)
        #expect(ready.last?.signedVote == member)
        #expect(buffer.waiting.isEmpty)
    }

    @Test func `archived votes are handed on once, and own votes are not relayed`() {
        var queue = VoteQueue()
        queue.addArchived(vote(round: 0), isOwn: true)
        queue.addArchived(vote(round: 1), isOwn: false)
        let (first, second) = (queue.takeArchived(), queue.takeArchived())
        #expect(first?.all == [vote(round: 0), vote(round: 1)])
        #expect(first?.ofOthers == [vote(round: 1)])
        #expect(second?.all == nil)
    }

    @Test func `an embargo ends after its number of blocks, and verified proofs survive a rollback`() throws {
        let votes = [UInt8(1), 2].map {
            SignedVote(
                .commit(height: 1, round: 0, block: keccak256([$0])), by: chain.nodeKeys[0],
                chain: chain.genesis.identity)
        }
        let proof = try #require(proveContradiction(votes[0], votes[1]))
        let fault = try verify(proof, on: chain.spec, scheme: P256())
        var queue = ProofQueue()
        queue.embargo(proof, showing: fault, forBlocks: 2)
        let released = (0..<3).map { _ in queue.countBlock().count }
        #expect(released == [0, 1, 0])

        queue.embargo(proof, showing: fault, forBlocks: 1)
        queue.holdEarly(proof, from: 1)
        queue.published.add(proof, showing: fault)
        queue.rolledBack()
        let afterRollback = queue.countBlock()
        #expect(afterRollback.map(\.proof) == [proof])
        #expect(queue.early.isEmpty)
        #expect(queue.published.ids == [proof.id])
    }

    @Test func `a peer has one fork search at a time, until the search expires`() {
        var forks = ForkTracker()
        forks.keep(ForkSearch(peer: 1, goal: .origin(common: 0, differing: 100), deadline: .seconds(2)))
        #expect(!forks.maySearch(at: 1) && forks.maySearch(at: 2))
        let expired = [1, 2].map { forks.takeExpiredSearches(at: .seconds($0)).count }
        #expect(expired == [0, 1] && forks.maySearch(at: 1))
    }

    @Test(arguments: [1, 2, 17, 1_000, 1_000_000] as [Height])
    func `a fork search asks for distinct heights that end at the differing one`(distance: Height) {
        let heights = ForkSearch(peer: 1, goal: .origin(common: 5, differing: 5 + distance)).heights
        #expect(heights == Set(heights).sorted() && heights.count == min(Int(distance), Message.headersMax))
        #expect(heights.first ?? 0 > 5 && heights.last == 5 + distance)
    }

    @Test func `a flood of proposals displaces only the highest of its own signer`() {
        var suspects = SuspectProposals()
        let other = SignedVote(
            vote: vote(height: 900).vote, validator: Address(word0: 1, word1: 2, word2: 3),
            signature: vote(height: 900).signature)
        for signed in [other] + (1...100).reversed().map({ vote(height: $0) }) {
            suspects.add(Proposal(vote: signed, block: chain.head))
        }
        let taken = [2, 1, 900].map { suspects.beginExamining(through: $0, includingCandidates: false).map(\.vote) }
        #expect(taken.map(\.count) == [2, 0, SuspectProposals.countMax - 1])
        #expect(taken[2].contains(other))
    }

    @Test func `an indictment waits only for the peers that were asked, and closes once`() {
        var investigations = BlockInvestigations()
        let block = CertifiedBlock(block: chain.head, certificate: MessageTests.certificate)
        let asked = investigations.indict(block, hash: chain.head.hash, after: chain.ancestry, peers: [4, 3, 2, 1])
        #expect(asked == [4, 3, 2])
        let awaited = [1, 2, 2, 3, 4].map { investigations.stopWaiting(for: $0) }
        #expect(awaited == [false, true, false, true, true])
        #expect(investigations.isOutOfPeers)
        let requests = (0..<2).compactMap { _ in investigations.closeIndictment(with: nil) }
        #expect(requests.count == 1)
    }

    @Test func `only the first transaction of a batch starts the gossip timer`() throws {
        var mempool = Mempool(rules: chain.rules, limits: PoolLimits())
        let transaction = try chain.transfer(from: 0, nonce: 0).transaction
        let delays = (0..<2).map { _ in mempool.queueGossip(of: transaction, from: nil, at: .zero) }
        #expect(delays == [.zero, nil])
        let batch = mempool.takeGossip(at: .zero)
        #expect(batch.count == 2)
        let next = mempool.queueGossip(of: transaction, from: nil, at: .zero)
        #expect(next == Mempool.gossipDelay)
    }

    @Test func `a peer that does not answer is avoided until all have failed`() {
        var sync = SyncState()
        sync.beginRequest(to: 1, from: 1, at: .zero)
        sync.endRequest(answeredBy: 2, isUseless: true)
        #expect(sync.isFetching)
        sync.expireRequest(at: SyncState.patience)
        sync.retryIfAllFailed(among: [1, 2])
        #expect(sync.avoids(1))
        sync.retryIfAllFailed(among: [1])
        #expect(!sync.avoids(1))
    }

    @Test func `lost votes are noted once, and not at the beginning of a chain`() {
        var recollection = Recollection(silentThrough: nil)
        let noted = [0, 5, 3].map { (head: Height) in
            recollection.addAnswer(from: .zero, head: head)
            return recollection.noteLoss(above: 0)
        }
        #expect(noted == [false, true, false])
        #expect(recollection.head == 5)
    }
}
