import Chain
import Consensus
import Crypto
import FaultProofs
import Primitives
import Ranger

// Two certified blocks at one height, wherever they turn up: in an announcement, among blocks, in a proof.
extension Node {
    /// The hash of this node's block, sealed or derived. Nil above the head, and below the seals that it has in memory.
    func recentHash(at height: Height) -> Hash32? {
        guard let seal = ranger.seals.headers.last(where: { $0.height <= height }),
            seal.height == height || height <= tail.height
        else { return nil }
        return EmptyRun.hash(seal.hash, movedBy: Int64(height - seal.height))
    }

    /// Somebody announces that a block is sealed. Returns whether it is another than the one this node took.
    mutating func isRival(_ certificate: CommitCertificate, from number: PeerNumber) -> Bool {
        // On this node's branch, a run of derived blocks covers that height.
        if ranger.seals[certificate.height] == nil, recentHash(at: certificate.height) != nil {
            if !forks.explains(certificate.block, at: certificate.height) {
                searchForFork(through: certificate.height, at: number)
            }
            return true
        }
        guard let own = ranger.seals[certificate.height], own.hash != certificate.block else { return false }
        guard !forks.explains(certificate.block, at: certificate.height) else {
            // Other seals for the same block: they may convict more.
            archiveGenuine(certificate.votes)
            return true
        }
        // Where the committee is the whole council, the seals can be checked before the header is here.
        if council(at: certificate.height).isItsOwnCommittee(sizeMax: rules.committeeSizeMax) {
            do {
                let committee = committee(at: certificate.height, parent: own.header.parentHash)
                try certificate.verify(
                    committee: committee, chain: identity(at: certificate.height), scheme: scheme)
            } catch {
                rejectSeals(of: certificate.height, error, from: number)
                return true
            }
        }
        searchForFork(through: certificate.height, at: number)
        return true
    }

    /// Holds a peer's blocks against our own: the lowest that differs counts.
    mutating func compare(_ blocks: [CertifiedBlock], from number: PeerNumber) {
        for block in blocks {
            let height = block.block.number
            guard let own = ranger.seals[height] else { continue }
            let hash = block.block.hash
            guard own.hash != hash, !forks.explains(hash, at: height) else { continue }
            if let error = sealError(of: block) { return rejectUnsealed(block, error, from: number) }
            return lookForFork(
                SealedHeader(block.block.header, hash: hash, certificate: block.certificate), from: number)
        }
    }

    /// A block builds on another parent than ours, with all its seals: the sides have parted further down.
    mutating func strayed(_ block: CertifiedBlock, from number: PeerNumber) {
        searchForFork(through: block.block.number - 1, at: number)
    }

    /// Whether a peer's response lacks the first requested block, although its chain is that long. One of its runs of
    /// derived blocks then covers the height, which cannot be so on this node's branch.
    func skipsRequestedBlock(_ blocks: [CertifiedBlock], from number: PeerNumber) -> Bool {
        guard let request = sync.request, request.peer == number else { return false }
        return blocks.first.map { $0.block.number > request.from } ?? (table[number]?.hello?.head ?? 0 >= request.from)
    }

    /// A header and its seals, which hold. If it is the other side of a block of ours, that is a fork.
    mutating func lookForFork(_ other: SealedHeader, from number: PeerNumber?) {
        guard let own = ranger.seals[other.height], own.hash != other.hash,
            !forks.explains(other.hash, at: other.height)
        else { return }
        // A submitted proof may come from a branch that no peer has. This height is then the lowest that can be proven.
        guard own.header.parentHash != other.header.parentHash, let number else {
            return found(own, beside: other, from: number)
        }
        searchForFork(through: other.height - 1, at: number)
    }

    /// Two sealed blocks have the same parent, or no peer can show where their branches part.
    mutating func found(_ own: SealedHeader, beside other: SealedHeader, from number: PeerNumber?) {
        guard !isSettled(own.height) else { return foundSettled(own, beside: other, from: number) }
        let fork = ChainFork(own: own, other: other, foundAt: now)
        forks.add(fork)
        archiveGenuine(own.certificate.votes + other.certificate.votes)
        freeze(Standstill(cause: .fork, height: fork.height, block: min(own.hash, other.hash), rule: "fork"))
        reviseFork(at: fork.height)
        if let number { searchForSigners(of: fork, at: number) }
    }

    /// The latest recovery record names a block on one of the two branches, so the chain does not halt.
    private mutating func foundSettled(_ own: SealedHeader, beside other: SealedHeader, from number: PeerNumber?) {
        if let proof = proveFork(own.certified, other.certified, votes: []) { verifyOwn(proof) }
        guard let record = eras.latest, tail.height <= record.height, tail.hash != record.block,
            let peer = number.flatMap({ table[$0] }), peer.head >= record.height
        else { return }
        halt(
            because: "its blocks from \(own.height) on are on a branch that a recovery has discarded: resync this node")
    }

    /// How long a fork waits for votes that convict somebody. After that it is shown as it is.
    static var forkPatience: Duration { .seconds(2) }

    /// Proves the fork with all votes of its height that are here by now. Who else is convicted by them is news.
    mutating func reviseFork(at height: Height, isLastChance: Bool = false) {
        for fork in forks.all(at: height) {
            let proof = proveFork(fork.own.certified, fork.other.certified, votes: ranger.archive.votes(at: height))
            guard let proof, case .fork(let evidence) = proof.evidence else { continue }
            let isLate = now - fork.foundAt >= Self.forkPatience
            if evidence.convictsSomebody || isLate || isLastChance { verifyOwn(proof) }
        }
    }

    /// Somebody has proven a fork. With what is known here it may convict more.
    mutating func learn(_ evidence: ForkEvidence) {
        let sides = [evidence.first, evidence.second].map { SealedHeader($0) }
        let height = sides[0].height
        archiveGenuine(sides.flatMap(\.certificate.votes) + evidence.votes)
        forks.scheduleRevision(at: height)
        guard !forks.hasFork(at: height) else { return }
        let isOther = ranger.seals[height]?.hash == sides[1].hash
        forks.add(ChainFork(own: sides[isOther ? 1 : 0], other: sides[isOther ? 0 : 1], foundAt: now))
    }
}

extension ForkEvidence {
    /// Whether anybody sealed both blocks, or cast a vote that contradicts its seal.
    fileprivate var convictsSomebody: Bool {
        guard first.certificate.round == second.certificate.round else { return !votes.isEmpty }
        let others = second.certificate.signers
        return first.certificate.signers.contains { others.contains($0) }
    }
}

extension FaultProof {
    /// The header of the sealed block that is proven wrong, with its seals.
    var sealedHeader: SealedHeader? {
        switch evidence {
        case .header(let evidence): SealedHeader(evidence.header, sealedBy: evidence.accusation)
        case .body(let evidence): SealedHeader(evidence.block.header, sealedBy: evidence.accusation)
        case .execution(let evidence): SealedHeader(evidence.block.header, sealedBy: evidence.accusation)
        case .transaction(let evidence): SealedHeader(evidence.header, sealedBy: evidence.accusation)
        case .pair, .justification, .fork, .blob: nil
        }
    }
}

extension SealedHeader {
    fileprivate init?(_ header: Header, sealedBy accusation: Accusation) {
        guard case .sealed(let certificate) = accusation, certificate.height == header.number else { return nil }
        self.init(header, hash: certificate.block, certificate: certificate)
    }
}
