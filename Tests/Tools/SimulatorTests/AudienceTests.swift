import Chain
import Consensus
import Misconduct
import Primitives
import Testing
import Validation

@testable import Node
@testable import Simulator

/// Who gets which message at height 1, where 7 of 10 validators are the committee.
struct AudienceTests {
    private static let council: Int = 10
    private static let ranger: Int = 10

    private let spec: ChainSpec
    /// In the order in which they propose.
    private let members: [Int]
    private let outsiders: [Int]

    init() {
        spec = SimulatedNetwork.origin(council: Self.council).withCommittees(of: 7).spec
        let committee: Committee = spec.genesis.council.committee(at: 1, parent: spec.genesis.hash, sizeMax: 7)
        members = (0..<7).flatMap { round in
            (0..<Self.council).filter { Loner.address($0) == committee.proposer(height: 1, round: round).address }
        }
        outsiders = (0..<Self.council).filter { !committee.contains(Loner.address($0)) }
    }

    private func validator(_ index: Int, hasRanger: Bool = true) -> Loner {
        var node: Loner = Loner(index, spec: spec)
        for peer in 0..<Self.council where peer != index { node.meet(peer) }
        if hasRanger { node.meet(Self.ranger, isRanger: true) }
        node.sent = []
        return node
    }

    private func proposer(hasRanger: Bool = true) throws -> (node: Loner, proposal: Proposal) {
        var node: Loner = validator(members[0], hasRanger: hasRanger)
        node.wait(.milliseconds(200), for: .blockDue)
        guard case .proposal(let proposal) = try #require(node.said(.proposal).first) else { throw Loner.Missing() }
        return (node, proposal)
    }

    private func certificate(_ block: Block) -> CommitCertificate {
        let commit: Vote = .commit(height: 1, round: 0, block: block.hash)
        return CommitCertificate(
            height: 1, round: 0, block: block.hash,
            commits: members.prefix(5).map { Loner.sign(commit, by: $0, on: spec.genesis) })
    }

    private func recipients(of node: Loner, _ isMeant: (Message) -> Bool) -> [Int] {
        node.sent.filter { isMeant($0.message) }.flatMap(\.to).map { Int($0) }.sorted()
    }

    private func recipients(of node: Loner, _ kind: VoteKind) -> [Int] {
        recipients(of: node) { $0.signedVote?.vote.kind == kind }
    }

    @Test func `prepares and commits go to the committee and the rangers, and the rest to everybody`() throws {
        var (node, proposal): (Loner, Proposal) = try proposer()
        let prepare: Vote = .prepare(height: 1, round: 0, block: proposal.block.hash)
        for peer in members[1..<5] { node.hear(.vote(Loner.sign(prepare, by: peer, on: spec.genesis)), from: peer) }
        node.wait(.seconds(1), for: .round)
        let counters: [Int] = (members.dropFirst() + [Self.ranger]).sorted()
        let everybody: [Int] = (counters + outsiders).sorted()
        #expect(recipients(of: node, .prepare) == counters && recipients(of: node, .commit) == counters)
        #expect(recipients(of: node, .proposal) == everybody && recipients(of: node, .roundChange) == everybody)
    }

    @Test func `without a ranger, every validator gets the votes`() throws {
        let node: Loner = try proposer(hasRanger: false).node
        #expect(recipients(of: node, .prepare) == (members.dropFirst() + outsiders).sorted())
    }

    @Test func `a validator that connects late gets what it would have got`() throws {
        var node: Loner = try proposer().node
        node.sent = []
        for peer in [members[1], outsiders[0]] {
            node.handle(.peerDown(PeerNumber(peer)))
            node.meet(peer)
        }
        #expect(recipients(of: node, .proposal) == [members[1], outsiders[0]].sorted())
        #expect(recipients(of: node, .prepare) == [members[1]])
    }

    @Test func `a member sends the certificate to the other validators at once`() throws {
        var (node, proposal): (Loner, Proposal) = try proposer()
        let seals: CommitCertificate = certificate(proposal.block)
        node.hear(.sealed(seals), from: members[1])
        #expect(recipients(of: node) { $0 == .sealed(seals) } == outsiders)
        #expect(
            recipients(of: node) { $0 == .announced(BlockAnnouncement(seals)) }
                == (members.dropFirst() + [Self.ranger]).sorted())
        #expect(!node.node.mayBatch(.sealed(seals), to: PeerNumber(outsiders[0])))
    }

    @Test(arguments: [true, false])
    func `the proposal and the certificate seal a block in either order`(isProposalFirst: Bool) throws {
        let proposal: Proposal = try proposer().proposal
        let messages: [Message] = [.proposal(proposal), .sealed(certificate(proposal.block))]
        var node: Loner = validator(outsiders[0])
        for message in isProposalFirst ? messages : messages.reversed() { node.hear(message, from: members[0]) }
        #expect(node.chain.map(\.hash) == [proposal.block.hash])
        #expect(recipients(of: node) { $0.announcement != nil } == [Self.ranger])
        #expect(node.node.millisecondsSinceHead == 0)
    }

    @Test func `a block whose proposal was withheld is fetched from a member that has sealed it`() throws {
        let block: Block = try proposer().proposal.block
        var node: Loner = validator(outsiders[0])
        node.hear(.sealed(certificate(block)), from: members[3])
        #expect(recipients(of: node) { $0 == .getBlocks(from: 1, count: 1) } == [members[3]])
        node.hear(.blocks([CertifiedBlock(block: block, certificate: certificate(block))]), from: members[3])
        #expect(node.chain.map(\.hash) == [block.hash])
    }

    @Test func `a certificate with too few seals decides nothing`() throws {
        let proposal: Proposal = try proposer().proposal
        let whole: CommitCertificate = certificate(proposal.block)
        var node: Loner = validator(outsiders[0])
        node.hear(
            .sealed(CommitCertificate(height: 1, round: 0, block: whole.block, seals: Array(whole.seals.dropLast()))),
            from: members[1])
        node.hear(.proposal(proposal), from: members[0])
        #expect(node.chain.isEmpty)
        node.hear(.sealed(whole), from: members[2])
        #expect(node.chain.count == 1)
    }

    @Test func `a validator outside the committee announces its head when asked, or when the chain stalls`() throws {
        let proposal: Proposal = try proposer().proposal
        var node: Loner = validator(outsiders[0])
        node.hear(.proposal(proposal), from: members[0])
        node.hear(.sealed(certificate(proposal.block)), from: members[0])
        node.sent = []
        node.wait(.milliseconds(500), for: .maintenance)
        #expect(recipients(of: node) { $0.announcement != nil } == [])
        node.hear(.getPeers, from: outsiders[1])
        #expect(node.sent.first { $0.to == [PeerNumber(outsiders[1])] }?.message.announcement?.height == 1)
        for _ in 0..<2 * Self.council { node.wait(.milliseconds(500), for: .maintenance) }
        #expect(
            recipients(of: node) { $0.announcement != nil } == (members.dropFirst() + outsiders.dropFirst()).sorted())
    }

    @Test func `a validator outside the committee does not report the votes as missing`() throws {
        let proposal: Proposal = try proposer().proposal
        for (index, expectsVotes) in [(outsiders[0], false), (members[1], true)] {
            var node: Loner = validator(index)
            node.hear(.proposal(proposal), from: members[0])
            node.wait(.seconds(1), for: .round)
            #expect(node.node.rounds.map(\.expectsVotes) == [expectsVotes])
            #expect(node.node.roundSummaries(at: 1).first?.verdict == node.node.rounds.first?.verdict)
        }
    }

    @Test func `a validator without its vote log needs answers from a quorum of the committee`() {
        let head: ChainHead = ChainHead(spec.genesis.block(), certificate: nil)
        var node: Loner = Loner(members[0], memory: NodeMemory(tail: head, lacksVotes: true), spec: spec)
        func answer(_ peers: [Int]) {
            for peer in peers {
                node.meet(peer)
                node.hear(.peers([]), from: peer)
            }
            node.wait(.seconds(3), for: .maintenance)
        }
        // With the node itself, these are a quorum of the council.
        answer(outsiders + members[1..<4])
        #expect(node.restored.isEmpty)
        answer([members[4]])
        #expect(node.restored.count == 1)
    }
}
