import Chain
import Consensus
import FaultProofs
import Primitives
import Validation

/// Blocks that are known to be invalid, and the material to prove it.
struct BlockInvestigations: Sendable {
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

    /// An access list that is too late for the proof can still explain it.
    mutating func keepLate(_ encoded: Bytes, of block: Hash32) {
        guard accessLists[block] == nil, let bad = badBlocks.entries.first(where: { $0.hash == block }),
            let list = try? BlockAccessList(rlp: encoded), list.root == bad.block.extension.accessListRoot
        else { return }
        accessLists.keep(list, of: block)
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
