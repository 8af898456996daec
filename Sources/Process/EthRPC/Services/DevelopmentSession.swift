package import Primitives
import Synchronization

/// What a node remembers of its clients' cheat codes until the next reset. It is not part of the chain.
package final class DevelopmentSession: Sendable {
    package struct Snapshot: Sendable {
        package fileprivate(set) var id: UInt256
        package let height: Height
        package let block: Hash32
    }

    private struct Values {
        let id: Hash32 = .init((0..<32).map { _ in UInt8.random(in: .min ... .max) })
        var snapshots: [Snapshot] = []
    }

    /// Older snapshots are no longer listed, but a revert still accepts them.
    private static let snapshotsMax: Int = 1_024
    private let values: Mutex<Values> = Mutex(Values())

    package init() {}

    /// Changes with each reset, so that tools know when to forget their deployments.
    package var id: Hash32 { values.withLock { $0.id } }

    /// The snapshots that this node has taken and not reverted, the oldest first.
    package var snapshots: [Snapshot] { values.withLock { $0.snapshots } }

    package func addSnapshot(_ id: UInt256, height: Height, block: Hash32) {
        values.withLock {
            if $0.snapshots.count == Self.snapshotsMax { $0.snapshots.removeFirst() }
            $0.snapshots.append(Snapshot(id: id, height: height, block: block))
        }
    }

    /// Lists a snapshot under the id that its client was given.
    package func renameSnapshot(_ id: UInt256, to shown: UInt256) {
        values.withLock { values in
            if let index = values.snapshots.lastIndex(where: { $0.id == id }) { values.snapshots[index].id = shown }
        }
    }

    /// Removes this snapshot and all later ones from the list.
    package func reverted(to id: UInt256) {
        values.withLock { $0.snapshots = Array($0.snapshots.prefix { $0.id != id }) }
    }

    package func reset() { values.withLock { $0 = Values() } }
}
