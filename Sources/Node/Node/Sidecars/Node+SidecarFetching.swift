import Chain
import Primitives
import Validation

// Asking peers for the sidecars of gossip, proposals and sealed blocks.
//
// A node asks one peer at a time: first the proposer or the sender of the transaction, then validators, then rangers.
// It verifies only responses that it has requested, and disconnects a peer that sends an invalid one. A sealed block
// never waits: its sidecars are fetched afterwards, until they arrive or expire. An impersonated sender needs no
// sidecar, so each peer is asked for it once, and it is never reported as missing.
extension Node {
    /// The pause after each failed pass grows by the step, up to the maximum. Each missing sidecar adds to it, which
    /// bounds the rate of requests.
    private static var fetchPause: (step: Duration, max: Duration, perFetch: Duration) {
        (.milliseconds(250), .seconds(2), .milliseconds(10))
    }
    /// For this long, a node that is behind expects to find the later blocks that have made a sidecar expire.
    private static var expiryDoubtMax: Duration { .seconds(600) }

    mutating func receive(_ message: SidecarMessage, from peer: Peer) {
        switch message {
        case .request(let transaction): serveSidecar(of: transaction, to: peer.number)
        case .response(let transaction, let sidecar):
            guard let fetch = endRequest(for: transaction, to: peer.number) else { return }
            sidecars.fetches[transaction]?.verifying.insert(peer.number)
            let offer: OfferedSidecar = .init(
                sidecar: sidecar, transaction: transaction, versionedHashes: fetch.versionedHashes, peer: peer.number)
            emit(.sidecar(.accept(offer)))
        case .absent(let transaction, let expiredThrough):
            guard endRequest(for: transaction, to: peer.number) != nil else { return }
            if let entry = sidecars.index.inclusions[transaction], isOfOurEra(peer) {
                recordAbsence(of: entry, at: peer, claimsExpiry: entry.height <= expiredThrough)
            }
            for position in sidecars.parked.indices where sidecars.parked[position].peer == peer.number {
                sidecars.parked[position].awaited.removeAll { $0 == transaction }
            }
            advanceSidecars()
        }
    }

    private mutating func recordAbsence(of entry: BlobInclusion, at peer: Peer, claimsExpiry: Bool) {
        if claimsExpiry, mayHaveExpired(entry) || peer.head > tail.height {
            sidecars.fetches[entry.transaction]?.claimingExpiry.insert(peer.address)
        } else if peer.isCouncil, peer.head >= entry.height {
            sidecars.fetches[entry.transaction]?.owing.insert(peer.address)
        }
    }

    /// Nil if the peer was not asked, or the sidecar is no longer needed.
    private mutating func endRequest(for transaction: Hash32, to peer: PeerNumber) -> SidecarFetch? {
        sidecars.slowPeers.remove(peer)
        guard var fetch = sidecars.fetches[transaction], fetch.asked.remove(peer) != nil else { return nil }
        if fetch.request?.peer == peer { fetch.request = nil }
        sidecars.fetches[transaction] = fetch
        return fetch
    }

    mutating func expireSidecarRequests() {
        guard !sidecars.fetches.isEmpty else { return }
        for (transaction, fetch) in sidecars.fetches.filter({ $0.value.request != nil }) {
            guard let (peer, time) = fetch.request, table[peer] == nil || now - time >= SidecarFetch.timeout else {
                continue
            }
            sidecars.fetches[transaction]?.request = nil
            sidecars.slowPeers.insert(peer)
        }
        sidecars.slowPeers.formIntersection(table.numbers)
    }

    /// This node's own disk has failed, so the sidecar is available, and no peer is to blame.
    mutating func postponeFetch(of offer: OfferedSidecar) {
        guard var fetch = sidecars.fetches[offer.transaction], let peer = offer.peer else { return }
        fetch.verifying.remove(peer)
        (fetch.tried, fetch.askedAll, fetch.nextPass) = ([], false, now + Self.fetchPause.max)
        fetch.failedPasses += 1
        sidecars.fetches[offer.transaction] = fetch
    }

    /// Sends the requests that are due, and continues whatever has waited for a sidecar.
    mutating func advanceSidecars() {
        guard !sidecars.isIdle, runState.isRunning else { return }
        let (proposed, gossiped): (Set<Hash32>, Set<Hash32>) = (
            Set(sidecars.proposed), Set(sidecars.parked.flatMap(\.awaited) + offeredBlobTransactions)
        )
        var (ofProposals, ofGossip, ofBlocks, unneeded): ([Hash32], [Hash32], [Hash32], [Hash32]) = ([], [], [], [])
        for transaction in sidecars.fetches.keys {
            if proposed.contains(transaction) {
                ofProposals.append(transaction)
            } else if gossiped.contains(transaction) {
                ofGossip.append(transaction)
            } else if sidecars.index.inclusions[transaction] != nil {
                ofBlocks.append(transaction)
            } else {
                unneeded.append(transaction)
            }
        }
        for transaction in unneeded { sidecars.fetches[transaction] = nil }
        requestSidecars(of: ofProposals, newestFirst: true)
        requestSidecars(of: ofGossip, newestFirst: false)
        requestSidecars(of: ofBlocks, newestFirst: true)
        releaseParkedBatches()
        settleAwaitedProposal()
    }

    private mutating func requestSidecars(of transactions: [Hash32], newestFirst: Bool) {
        var room: Int = SidecarState.openFetchesMax
        var due: [FetchTurn] = []
        for transaction in transactions {
            guard let fetch = sidecars.fetches[transaction] else { continue }
            if fetch.isOpen {
                room -= 1
            } else if fetch.nextPass <= now {
                let order: UInt64 = newestFirst ? ~fetch.serial : fetch.serial
                due.append(FetchTurn(time: fetch.nextPass, order: order, transaction: transaction))
            }
        }
        guard room > 0 else { return }
        var turns: PriorityHeap<FetchTurn> = .init(due)
        while room > 0, let turn = turns.removeFirst() {
            if askNextPeer(for: turn.transaction) { room -= 1 }
        }
    }

    /// Returns false if the pass has ended instead.
    private mutating func askNextPeer(for transaction: Hash32) -> Bool {
        guard var fetch = sidecars.fetches[transaction] else { return false }
        let peers: [Peer] = table.peers.filter { $0.hello != nil && isOfOurEra($0) }
        func rank(_ peer: Peer) -> Int {
            sidecars.slowPeers.contains(peer.number) ? 3 : peer.address == fetch.source ? 0 : peer.isCouncil ? 1 : 2
        }
        guard let next = peers.filter({ !fetch.tried.contains($0.number) }).min(by: { rank($0) < rank($1) }) else {
            sidecars.fetches[transaction] = endPass(of: fetch, for: transaction, among: peers)
            return false
        }
        fetch.request = (next.number, now)
        fetch.tried.insert(next.number)
        fetch.asked.insert(next.number)
        sidecars.fetches[transaction] = fetch
        send(.sidecars(.request(transaction: transaction)), to: [next.number])
        return true
    }

    /// Returns nil if the sidecar is not worth another pass.
    private mutating func endPass(of old: SidecarFetch, for transaction: Hash32, among peers: [Peer]) -> SidecarFetch? {
        guard sidecars.index.inclusions[transaction]?.isRequired != false else { return nil }
        var fetch: SidecarFetch = old
        (fetch.tried, fetch.claimingExpiry, fetch.failedPasses) = ([], [], old.failedPasses + 1)
        fetch.asked.formIntersection(table.numbers)
        guard let best = peers.map(\.head).max() else { return fetch }
        let pause = Self.fetchPause
        fetch.nextPass = now + min(pause.step * fetch.failedPasses, pause.max) + pause.perFetch * sidecars.fetches.count
        guard let entry = sidecars.index.inclusions[transaction], best >= entry.height else { return fetch }
        let claimants: Set<Address> = old.claimingExpiry.subtracting(old.owing)
        if sidecars.watch.delays[transaction]?.isUnavailable == true {
            // Silence counts too by now.
            fetch.owing.formUnion(peers.filter { $0.isCouncil && old.asked.contains($0.number) }.map(\.address))
        }
        if mayHaveExpired(entry), believesExpiry(claimedBy: claimants, among: peers) {
            sidecars.index.expire(entry)
            storeSidecarChange()
            return nil
        }
        if claimants.isEmpty || best <= tail.height || now - fetch.since >= Self.expiryDoubtMax {
            fetch.askedAll = true
        }
        return fetch
    }

    /// One of f+1 validators is honest. If fewer are connected, all must agree. Rangers count only if none is.
    private func believesExpiry(claimedBy claimants: Set<Address>, among peers: [Peer]) -> Bool {
        let asked: [Peer] = peers.contains(where: \.isCouncil) ? peers.filter(\.isCouncil) : peers
        let count: Int = asked.count { claimants.contains($0.address) }
        return count == asked.count || count > ancestry.committee.faultTolerance
    }

    /// Peers may have a lower retention limit, or may have reached it in blocks that a rollback has discarded.
    private func mayHaveExpired(_ entry: BlobInclusion) -> Bool {
        sidecars.index.order.last?.height != entry.height || isSettled(entry.height)
    }
}

/// A fetch that has never failed comes first, and then the one that has waited longest. No two are equal.
private struct FetchTurn: Comparable {
    let time: Duration
    let order: UInt64
    let transaction: Hash32

    static func < (left: Self, right: Self) -> Bool { (left.time, left.order) < (right.time, right.order) }
}
