import Chain
import Consensus
import Primitives
import Testing
import Validation

@testable import Node
@testable import Simulator

/// Certificates go only to the peers that need them.
struct AnnouncementTests {
    private static func requests(_ node: Loner) -> [[PeerNumber]] {
        node.sent.filter { $0.message == .getCertificate(1) }.map(\.to)
    }

    /// A validator that has executed block 1 and has no commits, and its peers.
    private func waitingValidator() throws -> (node: Loner, block: Block, peers: [Int]) {
        let proposal = try Loner.proposal()
        var node = Loner(Loner.proposer(1))
        let peers = (0..<Loner.council).filter { $0 != node.index }
        for peer in peers { node.meet(peer) }
        node.hear(.proposal(proposal), from: Loner.proposer(0))
        return (node, proposal.block, peers)
    }

    @Test func `a validator that lacks the commits asks one peer for the seals`() throws {
        var (node, block, peers) = try waitingValidator()
        let certificate = Loner.certificate(block, by: peers)
        for peer in peers { node.hear(.announced(BlockAnnouncement(certificate)), from: peer) }
        #expect(Self.requests(node) == [[PeerNumber(peers[0])]] && node.chain.isEmpty)
        node.hear(.sealed(certificate), from: peers[0])
        #expect(node.chain.map(\.hash) == [block.hash])
    }

    @Test func `if that peer does not respond, the block is fetched`() throws {
        var (node, block, peers) = try waitingValidator()
        node.hear(.announced(BlockAnnouncement(Loner.certificate(block, by: peers))), from: peers[0])
        node.wait(.milliseconds(500), for: .maintenance)
        #expect(node.sent.contains { $0.message == .getBlocks(from: 1, count: 1) })
    }

    @Test func `after sealing, only the announcement of another block is followed up`() throws {
        var (node, block, peers) = try waitingValidator()
        let certificate = Loner.certificate(block, by: peers)
        node.hear(.sealed(certificate), from: peers[0])
        node.hear(.announced(BlockAnnouncement(certificate)), from: peers[1])
        let rival = CommitCertificate(height: 1, round: 0, block: Hash32(1, 2, 3, 4), seals: [])
        node.hear(.announced(BlockAnnouncement(rival)), from: peers[2])
        #expect(Self.requests(node) == [[PeerNumber(peers[2])]])
        node.sent = []
        node.hear(.getCertificate(1), from: peers[1])
        #expect(node.sent.map(\.message) == [.sealed(certificate)])
    }

    @Test func `a peer that times out gets the certificate, and one that only votes late does not`() throws {
        var (node, block, peers) = try waitingValidator()
        let certificate = Loner.certificate(block, by: (0..<Loner.council).filter { $0 != peers[1] })
        node.hear(.sealed(certificate), from: peers[0])
        node.sent = []
        node.hear(.vote(Loner.sign(.prepare(height: 1, round: 0, block: block.hash), by: peers[1])), from: peers[1])
        #expect(node.sent.isEmpty)
        let timeout = RoundChange(vote: Loner.sign(.roundChange(height: 1, to: 1), by: peers[1]), prepared: nil)
        node.hear(.roundChange(timeout), from: peers[1])
        #expect(node.sent.map(\.message) == [.sealed(certificate)])
    }

    @Test func `a large certificate is only announced`() throws {
        var (node, block, peers) = try waitingValidator()
        let certificate = Loner.certificate(block, by: Array(0..<5))
        let announcement = Message.announced(BlockAnnouncement(certificate))
        node.hear(announcement, from: peers[0])
        node.sent = []
        let numbers = peers.map { PeerNumber($0) }
        node.node.announce(certificate, to: numbers)
        node.handle(.dropped([]))
        #expect(node.sent.map(\.message) == [announcement])
        #expect(node.sent.map(\.to) == [numbers])
    }
}
