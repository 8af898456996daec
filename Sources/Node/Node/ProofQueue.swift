import FaultProofs
import Primitives

/// Fault proofs that wait: for their council to be known, for their embargo to end, or for peers that connect later.
struct ProofQueue: Sendable {
    static let earlyMax = 16

    private struct Embargoed: Sendable {
        let proof: FaultProof
        let fault: ProvenFault
        /// At least 1.
        var blocksLeft: Height
    }

    /// The latest proofs about heights whose council is not known yet. The peer is nil for this node's own.
    private(set) var early: [(proof: FaultProof, from: PeerNumber?)] = []
    /// This node's own proofs that no peer has been told of. `FaultDesk` limits their number.
    private var embargoed: [Embargoed] = []
    var published: PublishedProofs = PublishedProofs()

    mutating func holdEarly(_ proof: FaultProof, from peer: PeerNumber?) {
        guard !early.contains(where: { $0.proof == proof }) else { return }
        early.append((proof, peer))
        if early.count > Self.earlyMax { early.removeFirst() }
    }

    mutating func takeEarly() -> [(proof: FaultProof, from: PeerNumber?)] {
        defer { early = [] }
        return early
    }

    /// Keeps a proof secret until `countBlock` has been called `blocks` times.
    mutating func embargo(_ proof: FaultProof, showing fault: ProvenFault, forBlocks blocks: Height) {
        precondition(blocks >= 1, "an embargo lasts at least one block")
        embargoed.append(Embargoed(proof: proof, fault: fault, blocksLeft: blocks))
    }

    mutating func remove(_ id: Hash32) {
        embargoed.removeAll { $0.proof.id == id }
        published.remove(id)
    }

    /// Counts a sealed block against every embargo, and removes and returns the proofs whose embargo has ended.
    mutating func countBlock() -> [(proof: FaultProof, fault: ProvenFault)] {
        for index in embargoed.indices { embargoed[index].blocksLeft -= 1 }
        defer { embargoed.removeAll { $0.blocksLeft == 0 } }
        return embargoed.filter { $0.blocksLeft == 0 }.map { ($0.proof, $0.fault) }
    }

    /// Drops the unverified proofs, which are about discarded heights. Embargoed ones stay: no peer has them yet.
    mutating func rolledBack() { early = [] }
}
