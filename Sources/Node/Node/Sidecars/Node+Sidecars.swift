import Blobs
public import Chain
import Consensus
public import Primitives
import Validation

// The sidecars that a node holds: storing, serving and deleting them.
//
// A node holds a sidecar once it is verified and durable. Blocks, gossip, the journal and snapshots of the pool contain
// only the bare transaction. The pool accepts a transaction only after its sidecar is stored, so a proposer holds the
// sidecars of its block. A validator executes a proposal before it waits for them, so that an invalid block is proven
// without blobs.
extension Node {
    /// The latest block of which a sidecar has expired.
    public var blobsExpiredThrough: Height { sidecars.index.expiredThrough }

    /// In the order of the chain.
    public var missingSidecars: [MissingSidecar] {
        guard !sidecars.fetches.isEmpty else { return [] }
        return sidecars.index.order.compactMap { entry in
            guard entry.isRequired, let fetch = sidecars.fetches[entry.transaction] else { return nil }
            return MissingSidecar(
                height: entry.height, block: entry.block, transaction: entry.transaction,
                versionedHashes: entry.versionedHashes, since: fetch.since, askedAll: fetch.askedAll)
        }
    }

    /// - Parameter height: Of its block. Nil for a pending transaction.
    public func sidecarStatus(of transaction: Transaction, at height: Height?) -> SidecarStatus {
        let status: SidecarStatus = sidecarStatus(of: transaction.hash)
        guard status == .unknown, let height, height <= tail.height, rules.needsSidecar(transaction) else {
            return status
        }
        // The blocks of a state file come without sidecars.
        return height <= max(sidecars.index.expiredThrough, genesis.height) ? .expired : .unavailable
    }

    /// Of the best of the sealed and pending transactions that have this blob.
    public func sidecarStatus(containing versionedHash: Hash32) -> SidecarStatus {
        let held: [HeldSidecar] = sidecars.index.held.values.filter {
            $0.versionedHashes.contains(versionedHash) && sidecarStatus(of: $0.transaction) != .unknown
        }
        if let latest = held.max(by: { $0.row < $1.row }) { return .held(latest) }
        let others: [SidecarStatus] = sidecars.index.order.filter { $0.versionedHashes.contains(versionedHash) }.map {
            sidecarStatus(of: $0.transaction)
        }
        return [.fetching, .unavailable].first(where: others.contains) ?? .unknown
    }

    private func sidecarStatus(of transaction: Hash32) -> SidecarStatus {
        let isSealed: Bool = sidecars.index.inclusions[transaction] != nil
        if let held = sidecars.index.held[transaction], isSealed || pool.contains(transaction) { return .held(held) }
        guard isSealed, let fetch = sidecars.fetches[transaction] else { return .unknown }
        return fetch.askedAll ? .unavailable : .fetching
    }

    func lacksSidecar(_ transaction: Transaction) -> Bool {
        transaction.kind == .blob && !sidecars.holds(transaction.hash) && rules.needsSidecar(transaction)
    }

    // MARK: The store

    mutating func handle(_ event: SidecarEvent) {
        switch event {
        case .stored(let held):
            sidecars.index.hold(held, at: now)
            sidecars.fetches[held.transaction] = nil
            if sidecars.index.inclusions[held.transaction] == nil { sidecars.lastArrival = now }
            if replay.offers.current != nil { endIdleness() }
        case .invalid(let offer, let why):
            guard let peer = offer.peer else { return note(.remark("an invalid sidecar was not stored: \(why)")) }
            sidecars.fetches[offer.transaction]?.verifying.remove(peer)
            refuse(offer, from: peer, because: why)
        case .notStored(let offer, let why):
            note(.remark("cannot store the sidecar of transaction \(offer.transaction): \(why)"))
            postponeFetch(of: offer)
        case .read(let transaction, let sidecar, let peer):
            sidecars.reads[peer] = sidecars.reads[peer].flatMap { $0 > 1 ? $0 - 1 : nil }
            answer(transaction, with: sidecar, to: peer)
        case .lost(let held): lose(held)
        }
        advanceSidecars()
    }

    private mutating func lose(_ held: HeldSidecar) {
        guard sidecars.index.held[held.transaction] == held else { return }
        note(.remark("the stored sidecar of transaction \(held.transaction) is damaged, and was deleted"))
        sidecars.index.delete(held.transaction)
        _ = mempool.drop(held.transaction)
        sidecars.fetch(held.transaction, held.versionedHashes, from: nil, at: now)
        storeSidecarChange()
    }

    mutating func storeSidecarChange() {
        if let change = sidecars.index.takeChange() { emit(.sidecar(.change(change))) }
    }

    mutating func serveSidecar(of transaction: Hash32, to peer: PeerNumber) {
        guard let held = sidecars.index.held[transaction] else { return answer(transaction, with: nil, to: peer) }
        guard sidecars.reads[peer, default: 0] < SidecarState.readsPerPeerMax else { return }
        sidecars.reads[peer, default: 0] += 1
        emit(.sidecar(.read(held, for: peer)))
    }

    private mutating func answer(_ transaction: Hash32, with sidecar: BlobSidecar?, to peer: PeerNumber) {
        guard table[peer] != nil else { return }
        let expired: Height = sidecars.index.inclusions[transaction] == nil ? sidecars.index.expiredThrough : 0
        let message: SidecarMessage =
            sidecar.map { .response(transaction: transaction, $0) }
            ?? .absent(transaction: transaction, expiredThrough: expired)
        send(.sidecars(message), to: [peer])
    }

    // MARK: Following the chain

    /// Records the blob transactions of the next block, before it is appended. A restart then knows what is missing.
    mutating func includeSidecars(of block: Block, sealedBy certificate: CommitCertificate) {
        (sidecars.awaited, sidecars.proposed) = (nil, [])
        guard block.header.blobGasUsed > 0 else { return }
        let proposer: Address = ancestry.committee.proposer(height: block.number, round: certificate.round).address
        let required: Set<Hash32> = Set(block.transactionsNeedingSidecars(under: rules).map(\.hash))
        for transaction in block.transactions where transaction.kind == .blob {
            sidecars.index.include(
                BlobInclusion(
                    height: block.number, block: certificate.block, transaction: transaction.hash,
                    versionedHashes: transaction.blobVersionedHashes, isRequired: required.contains(transaction.hash)))
            sidecars.fetch(transaction.hash, transaction.blobVersionedHashes, from: proposer, at: now)
        }
        sidecars.index.retain(settings.blobRetention)
        storeSidecarChange()
    }

    /// After a start or a rollback.
    mutating func resumeSidecars() {
        sidecars.index.resume(after: tail.height, at: now)
        sidecars.index.retain(settings.blobRetention)
        for entry in sidecars.index.order where sidecars.fetches[entry.transaction] == nil {
            sidecars.fetch(entry.transaction, entry.versionedHashes, from: nil, at: now)
        }
        storeSidecarChange()
    }

    /// What a rollback to `height` leaves. A sidecar that was unavailable in a kept block still is.
    func sidecarState(keptThrough height: Height) -> SidecarState {
        var kept: SidecarState = sidecars
        (kept.parked, kept.awaited, kept.proposed, kept.excused, kept.extendedRound) = ([], nil, [], [], nil)
        kept.fetches = kept.fetches.filter { sidecars.index.inclusions[$0.key]?.height ?? .max <= height }
        for transaction in pool.blobTransactions { kept.index.touch(transaction, at: now) }
        return kept
    }

    mutating func maintainSidecars() {
        guard runState.isRunning else { return }
        expireSidecarRequests()
        advanceSidecars()
        reviewAvailability()
        // Any of them may belong to a transaction of the replay queue.
        guard sidecars.index.hasManyUnsealed, replay.phase == .done else { return }
        var used: Set<Hash32> = pool.blobTransactions.union(sidecars.proposed)
        used.formUnion(offeredBlobTransactions)
        used.formUnion(consensus.prepared?.block.transactions.map(\.hash) ?? [])
        sidecars.index.trim(keeping: used, at: now)
        storeSidecarChange()
    }
}
