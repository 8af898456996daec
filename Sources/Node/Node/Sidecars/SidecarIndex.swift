import Chain
import Primitives

/// Which sidecars a node has and needs, and when they are deleted. It mirrors the host's store.
struct SidecarIndex: Sendable {
    /// Blobs that are kept although their transactions are neither sealed nor pending. A revert may restore those.
    static let spareBlobsMax: Int = 512
    /// A sidecar is kept at least this long after its arrival, a start or a rollback: its transaction is on its way to the pool.
    static let spareTimeMin: Duration = .seconds(10)

    private(set) var held: [Hash32: HeldSidecar] = [:]
    private(set) var inclusions: [Hash32: BlobInclusion] = [:]
    private(set) var expiredThrough: Height = 0
    /// The inclusions in the order of the chain.
    private(set) var order: [BlobInclusion] = []
    private var includedBlobs: Int = 0
    /// When each held sidecar that no block includes was last in use.
    private var unsealed: [Hash32: Duration] = [:]
    /// What the store has yet to be told.
    private var change: SidecarChange = .init()

    init(_ inventory: SidecarInventory) {
        for inclusion in inventory.inclusions { append(inclusion) }
        for sidecar in inventory.held { hold(sidecar, at: .zero) }
        expiredThrough = inventory.expiredThrough
    }

    mutating func takeChange() -> SidecarChange? {
        defer { change = SidecarChange() }
        return change == SidecarChange() ? nil : change
    }

    mutating func hold(_ sidecar: HeldSidecar, at now: Duration) {
        guard sidecar.row > held[sidecar.transaction]?.row ?? 0 else { return }
        held[sidecar.transaction] = sidecar
        if inclusions[sidecar.transaction] == nil { unsealed[sidecar.transaction] = now }
    }

    mutating func delete(_ transaction: Hash32) {
        unsealed[transaction] = nil
        if let sidecar = held.removeValue(forKey: transaction) { change.deletedRows.append(sidecar.row) }
    }

    mutating func touch(_ transaction: Hash32, at now: Duration) {
        if unsealed[transaction] != nil { unsealed[transaction] = now }
    }

    // MARK: Sealed blocks

    mutating func include(_ inclusion: BlobInclusion) {
        // A cheat code that lowers a nonce lets a transaction be included twice.
        if inclusions[inclusion.transaction] != nil { exclude(inclusion.transaction) }
        append(inclusion)
        change.included.append(inclusion)
    }

    private mutating func append(_ inclusion: BlobInclusion) {
        (inclusions[inclusion.transaction], unsealed[inclusion.transaction]) = (inclusion, nil)
        order.append(inclusion)
        includedBlobs += inclusion.versionedHashes.count
    }

    private mutating func exclude(_ transaction: Hash32) {
        if let position = order.firstIndex(where: { $0.transaction == transaction }) { exclude(at: position) }
    }

    private mutating func exclude(at position: Int) {
        let inclusion: BlobInclusion = order.remove(at: position)
        inclusions[inclusion.transaction] = nil
        includedBlobs -= inclusion.versionedHashes.count
        change.excluded.append(inclusion.transaction)
    }

    mutating func expire(_ inclusion: BlobInclusion) {
        if inclusion.isRequired || held[inclusion.transaction] != nil { change.expired.append(inclusion) }
        exclude(inclusion.transaction)
        delete(inclusion.transaction)
        expiredThrough = max(expiredThrough, inclusion.height)
        change.expiredThrough = expiredThrough
    }

    /// Expires whole blocks, oldest first, as long as this many blobs remain. Missing blobs count too, so all nodes with
    /// the same limit agree on what has expired.
    mutating func retain(_ blobs: Int) {
        while let oldest = order.first {
            let block: [BlobInclusion] = Array(order.prefix { $0.height == oldest.height })
            guard block.reduce(includedBlobs, { $0 - $1.versionedHashes.count }) >= max(blobs, 1) else { return }
            for inclusion in block { expire(inclusion) }
        }
    }

    /// Follows a start or a rollback. The sidecars of later blocks stay, because their transactions may return.
    mutating func resume(after head: Height, at now: Duration) {
        while let last = order.last, last.height > head {
            exclude(at: order.count - 1)
            if held[last.transaction] != nil { unsealed[last.transaction] = now }
        }
        if expiredThrough > head { (expiredThrough, change.expiredThrough) = (head, head) }
    }

    // MARK: Spare sidecars

    var hasManyUnsealed: Bool { blobCount(of: unsealed.keys) > Self.spareBlobsMax }

    /// Deletes the least recently used sidecars beyond `spareBlobsMax`.
    mutating func trim(keeping used: Set<Hash32>, at now: Duration) {
        for transaction in used { touch(transaction, at: now) }
        let spare: [(key: Hash32, value: Duration)] = unsealed.filter { !used.contains($0.key) }.sorted {
            ($0.value, held[$0.key]?.row ?? 0) < ($1.value, held[$1.key]?.row ?? 0)
        }
        var count: Int = blobCount(of: spare.map(\.key))
        for (transaction, lastUse) in spare where count > Self.spareBlobsMax && now - lastUse >= Self.spareTimeMin {
            count -= blobCount(of: [transaction])
            delete(transaction)
        }
    }

    private func blobCount(of transactions: some Sequence<Hash32>) -> Int {
        transactions.reduce(0) { $0 + (held[$1]?.digests.count ?? 0) }
    }
}
