import Chain
import NIOCore
import Node
import Primitives
import Storage

// Any node can take a snapshot, and all must be able to roll back to it. So nodes that prune tell each other the oldest
// one: when it changes, when a peer connects, and with every maintenance, because injected faults lose messages.
extension Host {
    /// Returns once the hold is on disk.
    func holdStateForSnapshot(at height: Height) async {
        guard crew.reader.history.limit != nil else { return }
        let hold: SnapshotHold = SnapshotHold(height: height, era: node.eras.latest?.era ?? 0)
        let failure: String? = await withCheckedContinuation { continuation in
            ledger.hold(hold) { continuation.resume(returning: $0) }
        }
        if let failure { handle(.storageFailed(failure)) }
        announceSnapshotHold()
    }

    /// - Parameter peer: Nil for all peers.
    func announceSnapshotHold(to peer: PeerNumber? = nil) {
        guard let hold = crew.reader.history.snapshot else { return }
        let peers: [PeerNumber] = peer.map { [$0] } ?? node.peers.filter { $0.hello != nil }.map(\.number)
        send(Message.snapshotHold(height: hold.height, era: hold.era).encoded, to: peers)
    }

    func receive(_ hold: SnapshotHold) {
        // A network without rollbacks has no snapshots, and a stranger must not stop its pruning.
        guard crew.reader.history.limit != nil, node.allowsRollbacks, !isStoringSnapshotHold else { return }
        guard hold != crew.reader.history.snapshot else { return }
        isStoringSnapshotHold = true
        ledger.hold(hold) { failure in
            if let failure { self.post(.storageFailed(failure)) }
            self.loop.execute { self.assumeIsolated { $0.isStoringSnapshotHold = false } }
        }
    }
}
