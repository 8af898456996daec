import Chain
import Consensus
import FaultProofs
import Primitives
import Validation

/// Blocks that are suspected or known to be invalid, and the material to prove it.
struct BlockInvestigations: Sendable {
    /// Suspects that wait for their parent, and separately those that are being executed.
    static let suspectsMax = 8
    /// Peers that are asked for an access list at the same time.
    static let peersAskedMax = 3

    /// A sealed block that this node has found invalid and has no proof against yet.
    private struct Indictment: Sendable {
        let block: CertifiedBlock
        let hash: Hash32
        let ancestry: Ancestry
        /// Peers that were asked for the access list and have not answered.
        var asked: [PeerNumber]
    }

    /// Proposals that a validator refused. Each waits until its parent is the head.
    private var suspects: [Proposal] = []
    private var executing: [Proposal] = []
    private var indictment: Indictment?
    private var accessLists = AccessListCache()
    private(set) var badBlocks = BadBlocks()

    mutating func record(_ badBlock: BadBlocks.Entry) {
        badBlocks.keep(badBlock)
    }

    func accessList(of block: Hash32) -> BlockAccessList? { accessLists[block] }

    mutating func keep(_ list: BlockAccessList, of block: Hash32) {
        accessLists.keep(list, of: block)
    }

    // MARK: Refused proposals

    /// Returns false if the proposal is known or there is no room.
    mutating func addSuspect(_ proposal: Proposal) -> Bool {
        let isKnown = suspects.contains { $0.vote.vote == proposal.vote.vote }
        guard !isKnown, suspects.count < Self.suspectsMax else { return false }
        suspects.append(proposal)
        return true
    }

    /// Removes and returns the suspects of `height`, and drops those of lower heights.
    mutating func takeSuspects(at height: Height) -> [Proposal] {
        defer { suspects.removeAll { $0.vote.vote.height <= height } }
        return suspects.filter { $0.vote.vote.height == height }
    }

    mutating func beginExecuting(_ proposal: Proposal) {
        executing.append(proposal)
        if executing.count > Self.suspectsMax { executing.removeFirst() }
    }

    /// Returns the proposed block, unless later suspects have displaced it.
    mutating func endExecuting(_ vote: Vote) -> Block? {
        defer { executing.removeAll { $0.vote.vote == vote } }
        return executing.first { $0.vote.vote == vote }?.block
    }

    // MARK: An invalid sealed block

    /// Whether a block is indicted and no peer is left that could send its access list.
    var isOutOfPeers: Bool { indictment?.asked.isEmpty == true }

    /// The indicted block, if it has this hash.
    func indictedBlock(_ hash: Hash32) -> Block? { indictment?.hash == hash ? indictment?.block.block : nil }

    /// - Parameter peers: Those that may have the block's access list, the most likely first.
    /// - Returns: The peers to ask for it.
    mutating func indict(
        _ block: CertifiedBlock, hash: Hash32, after ancestry: Ancestry, peers: [PeerNumber]
    ) -> [PeerNumber] {
        let asked = Array(peers.prefix(Self.peersAskedMax))
        indictment = Indictment(block: block, hash: hash, ancestry: ancestry, asked: asked)
        return asked
    }

    /// The peer has answered or disconnected. Returns whether its answer was awaited.
    mutating func stopWaiting(for peer: PeerNumber) -> Bool {
        guard indictment?.asked.contains(peer) == true else { return false }
        indictment?.asked.removeAll { $0 == peer }
        return true
    }

    /// Returns the request for the prover; nil if no block is indicted.
    mutating func closeIndictment(with list: BlockAccessList?) -> ProofRequest? {
        guard let closed = indictment.take() else { return nil }
        // Reports use the list later to name what the proof alone cannot.
        if let list { accessLists.keep(list, of: closed.hash) }
        return ProofRequest(
            block: closed.block.block, ancestry: closed.ancestry, accusation: .sealed(closed.block.certificate),
            accessList: list)
    }
}
