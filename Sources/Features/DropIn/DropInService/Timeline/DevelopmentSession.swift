import Primitives
import Synchronization

/// The snapshots that a node lists in its metadata until the next reset.
final class DevelopmentSession: Sendable {
    struct Snapshot: Sendable {
        let id: UInt256
        let height: Height
        let block: Hash32
    }

    /// Older snapshots are no longer listed, but a revert still accepts them.
    private static let snapshotsMax: Int = 1_024
    private let values: Mutex<[Snapshot]> = Mutex([])

    /// The snapshots that this node has taken and not reverted, the oldest first.
    var snapshots: [Snapshot] { values.withLock { $0 } }

    func addSnapshot(_ id: UInt256, height: Height, block: Hash32) {
        values.withLock {
            if $0.count == Self.snapshotsMax { $0.removeFirst() }
            $0.append(Snapshot(id: id, height: height, block: block))
        }
    }

    /// Removes this snapshot and all later ones from the list.
    func reverted(to id: UInt256) {
        values.withLock { values in
            if let index = values.lastIndex(where: { $0.id == id }) {
                values.removeSubrange(index...)
            }
        }
    }

    func reset() { values.withLock { $0 = [] } }
}
