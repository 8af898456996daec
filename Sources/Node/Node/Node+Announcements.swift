import Chain
import Consensus
import Primitives
import Ranger

// If every node sent each certificate to every peer, the bytes per block would grow with the cube of the council's size.
// The committee collects the commits by itself, and rangers get the seals with the block. Only the validators outside
// the committee are sent the certificate.
extension Node {
    /// - Parameter drawn: The committee of that height. Nil if it was the whole council, or this node was a ranger.
    mutating func announceNewHead(_ certificate: CommitCertificate, drawn: Committee?) {
        // Peers that are ahead hear of the last block that was fetched, and not of each.
        let listeners: [Peer] = table.peers.filter { sync.next == nil || $0.head <= tail.height }
        sync.unannounced = []
        guard let drawn else { return announce(certificate, to: listeners.map(\.number)) }
        guard drawn.contains(address) else {
            // The members tell every validator. If all did, messages would grow with the square of the council.
            sync.unannounced = listeners.filter(\.isCouncil).map(\.number)
            return announce(certificate, to: listeners.filter { !$0.isCouncil }.map(\.number))
        }
        // Every member sends it, so that no faulty one can delay it.
        func needsSeals(_ peer: Peer) -> Bool {
            peer.isCouncil && !drawn.contains(peer.address) && peer.head < certificate.height && sync.next == nil
        }
        send(.sealed(certificate), to: listeners.filter(needsSeals).map(\.number))
        announce(certificate, to: listeners.filter { !needsSeals($0) }.map(\.number))
    }

    /// While the next block is overdue, tells one more validator of the head, because no member may have reached it.
    /// The next committee comes first.
    mutating func announceIfOverdue() {
        guard !sync.unannounced.isEmpty, !runState.isRollingBack,
            .milliseconds(time.millisecondsSinceHead) > blockTime + Self.maintenancePeriod
        else { return }
        let lagging: [Peer] = sync.unannounced.compactMap { table[$0] }.filter { $0.head < tail.height }
        guard let peer = lagging.first(where: { consensus.committee.contains($0.address) }) ?? lagging.first else {
            return
        }
        announceIfOwed(to: peer.number)
    }

    /// After a second timeout, tells the members that have said nothing at this height of the head. They may have
    /// missed it, and take themselves for validators outside the committee, which send no round changes.
    mutating func remindSilentMembers() {
        guard isOutsideCommittee, consensus.round > 0, !isSettled(tail.height), let certificate = tail.certificate
        else { return }
        let heard: Set<Address> = Set(ranger.archive.votes(at: consensus.height).map(\.validator))
        let silent: [Peer] = table.peers.filter {
            consensus.committee.contains($0.address) && !heard.contains($0.address) && $0.head < tail.height
        }
        announce(certificate, to: silent.map(\.number))
    }

    /// Tells the peer of the head, if this node has left that to the committee.
    mutating func announceIfOwed(to number: PeerNumber) {
        guard let index = sync.unannounced.firstIndex(of: number), let certificate = tail.certificate else { return }
        sync.unannounced.remove(at: index)
        announce(certificate, to: [number])
    }

    /// Tells peers that a block is sealed.
    mutating func announce(_ certificate: CommitCertificate, to numbers: [PeerNumber]) {
        let isSmall: Bool = certificate.seals.count <= BlockAnnouncement.inlineSealsMax
        send(isSmall ? .sealed(certificate) : .announced(BlockAnnouncement(certificate)), to: numbers)
    }

    /// Requests the seals if they complete a block that is executed here, or show a fork.
    mutating func heard(_ announcement: BlockAnnouncement, from number: PeerNumber) {
        let height: Height = announcement.height
        guard height <= followedHeight || lacksOnlySeals(of: announcement.block, at: height) else {
            return behind(number, of: height)
        }
        // If the request below gets no response, maintenance fetches the block from any peer that has it.
        table.raiseHead(of: number, to: height)
        let isNeeded: Bool =
            height <= followedHeight
            ? recentHash(at: height).map { $0 != announcement.block } ?? false
            : sync.beginCertificateRequest(at: height)
        if isNeeded { send(.getCertificate(height), to: [number]) }
    }

    /// Outside the committee, a certificate takes the place of the commits, so the proposal need not be fetched again.
    mutating func decide(by certificate: CommitCertificate, from number: PeerNumber) {
        guard isOutsideCommittee, certificate.height == consensus.height, buffer.decided == nil else { return }
        do {
            let seals: Verified<CommitCertificate> = try Verified(
                checking: certificate, committee: consensus.committee, chain: identity(at: certificate.height),
                scheme: scheme)
            table.raiseHead(of: number, to: certificate.height)
            perform(consensus.receive(seals))
        } catch {
            // Another branch has another committee. The caller fetches the block, whose parent shows who is at fault.
        }
    }

    func lacksOnlySeals(of block: Hash32, at height: Height) -> Bool {
        !runState.isHalted && !isFrozen && height == tail.height + 1 && buffer.executedBlock(block) != nil
    }

    mutating func serveCertificate(at height: Height, to number: PeerNumber) {
        if let certificate = ranger.seals[height]?.certificate { send(.sealed(certificate), to: [number]) }
    }
}
