package import Blobs
package import Chain
import Node
import Primitives

/// The sidecar store on a simulated disk. Every write is durable at once.
struct SimulatedSidecarStore: Sendable {
    private(set) var inventory: SidecarInventory = .init()
    private(set) var sidecars: [Hash32: BlobSidecar] = [:]
    private var lastRow: UInt64 = 0

    mutating func insert(_ sidecar: BlobSidecar, of transaction: Hash32) -> HeldSidecar {
        lastRow += 1
        let held: HeldSidecar = .init(
            row: lastRow, transaction: transaction, versionedHashes: sidecar.versionedHashes,
            digests: sidecar.blobs.map(\.digest))
        inventory.held = inventory.held.filter { $0.transaction != transaction } + [held]
        sidecars[transaction] = sidecar
        return held
    }

    mutating func apply(_ change: SidecarChange) {
        for held in inventory.held where change.deletedRows.contains(held.row) { sidecars[held.transaction] = nil }
        inventory.held.removeAll { change.deletedRows.contains($0.row) }
        inventory.inclusions =
            inventory.inclusions.filter { !change.excluded.contains($0.transaction) } + change.included
        inventory.expiredThrough = change.expiredThrough ?? inventory.expiredThrough
    }
}

extension World {
    private static let verifiedSidecarsMax: Int = 16

    mutating func perform(_ action: SidecarAction, of index: Int) {
        var delay: Duration = .milliseconds(generator.pick(1...4))
        let event: SidecarEvent
        switch action {
        case .change(let change): return machines[index].disk.sidecars.apply(change)
        case .read(let held, let peer):
            event = .read(
                transaction: held.transaction, machines[index].disk.sidecars.sidecars[held.transaction], for: peer)
        case .accept(let offer):
            delay += scenario.blobTime * offer.sidecar.blobs.count
            do {
                try verifyOnce(offer)
                event = .stored(machines[index].disk.sidecars.insert(offer.sidecar, of: offer.transaction))
            } catch {
                event = .invalid(offer, why: error)
            }
        }
        plan(.sidecar(event), for: index, at: now + delay)
    }

    private mutating func verifyOnce(_ offer: OfferedSidecar) throws(SidecarError) {
        try offer.sidecar.checkHashes(offer.versionedHashes)
        guard !verifiedSidecars.contains(offer.sidecar) else { return }
        try offer.sidecar.verify()
        verifiedSidecars = (verifiedSidecars + [offer.sidecar]).suffix(Self.verifiedSidecarsMax)
    }

    /// What JSON-RPC does with a client's valid sidecar, before it submits the transaction.
    mutating func keep(_ sidecar: BlobSidecar, of transaction: Hash32, at index: Int) {
        deliver(.sidecar(.stored(machines[index].disk.sidecars.insert(sidecar, of: transaction))), to: index)
    }

    /// A client sends a blob transaction with a valid sidecar to a machine.
    package mutating func submit(_ transaction: Transaction, sidecar: BlobSidecar, to index: Int) {
        keep(sidecar, of: transaction.hash, at: index)
        offer(transaction.envelope, at: index)
    }
}
