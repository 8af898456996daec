import Primitives
import Synchronization

/// What a node remembers of its clients' cheat codes until the next reset. It is not part of the chain.
final class DevelopmentSession: Sendable {
    struct Snapshot: Sendable {
        let id: UInt256
        let height: Height
        let block: Hash32
    }

    private struct Values {
        let id: Hash32 = .init((0..<32).map { _ in UInt8.random(in: .min ... .max) })
        var snapshots: [Snapshot] = []
    }

    /// Older snapshots are no longer listed, but a revert still accepts them.
    private static let snapshotsMax: Int = 1_024
    private let values: Mutex<Values> = Mutex(Values())

    /// Changes with each reset, so that tools know when to forget their deployments.
    var id: Hash32 { values.withLock { $0.id } }

    /// The snapshots that this node has taken and not reverted, the oldest first.
    var snapshots: [Snapshot] { values.withLock { $0.snapshots } }

    func addSnapshot(_ id: UInt256, height: Height, block: Hash32) {
        values.withLock {
            if $0.snapshots.count == Self.snapshotsMax { $0.snapshots.removeFirst() }
            $0.snapshots.append(Snapshot(id: id, height: height, block: block))
        }
    }

    /// Removes this snapshot and all later ones from the list.
    func reverted(to id: UInt256) {
        values.withLock { values in
            if let index = values.snapshots.lastIndex(where: { $0.id == id }) {
                values.snapshots.removeSubrange(index...)
            }
        }
    }

    func reset() { values.withLock { $0 = Values() } }
}
