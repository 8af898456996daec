import Chain
import Consensus
import FaultProofs
import Primitives
import Ranger
import Validation

// From "this sealed block is invalid" to the smallest proof of it (architecture.md D3).
//
// The proof about one transaction takes the block's access list, which only whoever executed the block as its
// proposer did can have. It is asked for, never trusted before its root is the one that was sealed, and not waited
// for long: without it the whole block is the proof.
extension Node {
    /// How long the access list is waited for.
    static var accessListPatience: Duration { .milliseconds(300) }
    /// Lists that one peer is given; it has no use for one twice.
    static var accessListsServedMax: Int { 32 }

    /// Proves what is wrong with a sealed block, unless somebody else has shown it by now.
    mutating func indict(_ block: CertifiedBlock, of hash: Hash32, for fault: BlockFault) {
        guard !ranger.desk.hasConvictedSealers(of: hash, in: eras.recovery(at: block.block.number)) else { return }
        let height = block.block.header.number
        let isSealer = { (peer: Peer) in block.certificate.signers.contains(peer.address) }
        let holders: [Peer] = table.peers.filter { $0.head >= height }
        // A validator that has counted the commits itself can be ahead of every announcement.
        let able: [Peer] = !fault.isShownByAccessList ? [] : holders.isEmpty ? table.peers.filter(isSealer) : holders
        let peers = (able.filter(isSealer) + able.filter { !isSealer($0) }).map(\.number)
        let asked = investigations.indict(block, hash: hash, after: ancestry, peers: peers)
        guard !asked.isEmpty else { return prove(with: nil) }
        send(.getAccessList(height: height, block: hash), to: asked)
        emit(.setTimer(.accessList, after: Self.accessListPatience))
    }

    mutating func prove(with list: BlockAccessList?) {
        guard let request = investigations.closeIndictment(with: list) else { return }
        emit(.cancelTimer(.accessList))
        emit(.prove(request))
    }

    /// What a peer says the transactions of a block touched. Only who was asked is listened to, and nobody is believed.
    mutating func receive(accessListOf block: Hash32, _ encoded: Bytes, from number: PeerNumber) {
        // An answer may come too late: that is nobody's fault.
        guard let indicted = investigations.indictedBlock(block), investigations.stopWaiting(for: number) else {
            return investigations.keepLate(encoded, of: block)
        }
        if !encoded.isEmpty {
            if let list = try? BlockAccessList(rlp: encoded), list.root == indicted.extension.accessListRoot {
                return prove(with: list)
            }
            penalise(number, because: "sent an access list that does not match block \(block)")
        }
        if investigations.isOutOfPeers { prove(with: nil) }
    }

    mutating func peerLeftIndictment(_ number: PeerNumber) {
        if investigations.stopWaiting(for: number), investigations.isOutOfPeers { prove(with: nil) }
    }

    /// The prover is done with a sealed block.
    mutating func proved(_ block: Hash32, _ proof: FaultProof?) {
        if let proof { return verifyOwn(proof) }
        let height = ranger.frozen?.height ?? tail.height + 1
        note(.blockRefused(height: height, why: "cannot build a fault proof against the signers of \(block)"))
    }

    mutating func accuseFurtherSealers() {
        if let proof = proofAgainstFurtherSealers { verifyOwn(proof) }
    }

    /// Whether a commit to the invalid block has arrived, and this node has yet to prove it.
    var hasUnaccusedSealers: Bool { proofAgainstFurtherSealers.map { !ranger.desk.hasJudged($0.id) } ?? false }

    /// A certificate needs only a quorum, so other validators may have committed to the invalid block too.
    private var proofAgainstFurtherSealers: FaultProof? {
        guard let stop = ranger.frozen, let proof = proofQueue.published[stop.fault],
            let known = proof.sealedHeader?.certificate
        else { return nil }
        let commit: Vote = .commit(height: known.height, round: known.round, block: known.block)
        let further: [Seal] = ranger.archive.votes(at: known.height).filter {
            $0.vote == commit && !known.signers.contains($0.validator)
        }.map { Seal(validator: $0.validator, signature: $0.signature) }
        let committee: Committee = committee(at: known.height, parent: proof.sealedHeader?.header.parentHash ?? .zero)
        let seals: [Seal] = (known.seals + further).filter { committee.member($0.validator) != nil }.sorted {
            $0.validator < $1.validator
        }
        guard seals.count > known.seals.count,
            !ranger.desk.hasConvictedSealers(of: known.block, in: proof.recovery, including: seals.map(\.validator))
        else { return nil }
        return proof.accusing(
            .sealed(CommitCertificate(height: known.height, round: known.round, block: known.block, seals: seals)))
    }

    /// Gives a peer the access list of a sealed block, once, or says at once that it is not here.
    mutating func serve(accessListOf block: Hash32, to number: PeerNumber) {
        guard block != .zero, let peer = table[number], !peer.accessListsServed.contains(block) else { return }
        table.update(number) {
            $0.accessListsServed.append(block)
            if $0.accessListsServed.count > Self.accessListsServedMax { $0.accessListsServed.removeFirst() }
        }
        let encoded = (investigations.accessList(of: block) ?? buffer.executedBlock(block)?.accessList)?.rlp ?? []
        send(.accessList(block: block, list: encoded.count <= Message.accessListBytesMax ? encoded : []), to: [number])
    }
}

extension BlockFault {
    /// Whether the block's access list can make the proof smaller: with it one transaction shows the fault.
    var isShownByAccessList: Bool {
        transactionIndex != nil || rule == .accessListRoot || rule == .stateRoot
    }
}

extension FaultProof {
    fileprivate func accusing(_ accusation: Accusation) -> FaultProof {
        func changed<Part>(_ part: Part, _ path: WritableKeyPath<Part, Accusation>) -> Part {
            var part: Part = part
            part[keyPath: path] = accusation
            return part
        }
        return switch evidence {
        case .header(let part): FaultProof(.header(changed(part, \.accusation)), in: recovery)
        case .body(let part): FaultProof(.body(changed(part, \.accusation)), in: recovery)
        case .transaction(let part): FaultProof(.transaction(changed(part, \.accusation)), in: recovery)
        case .execution(let part): FaultProof(.execution(changed(part, \.accusation)), in: recovery)
        case .pair, .justification, .fork, .blob: self
        }
    }
}
