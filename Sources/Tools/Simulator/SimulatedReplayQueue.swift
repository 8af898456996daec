import Chain
import Primitives
import Replays
import Validation

/// The table `replay` of a simulated disk.
struct SimulatedReplayQueue: ReplayStore, Sendable {
    private var rows: [ReplayEntry] = []
    /// What earlier replays have dropped. A node has listed those until the next rollback.
    private var droppedEarlier: [Hash32] = []

    /// A later block may have included one of them all the same.
    var dropped: [Hash32] { droppedEarlier + rows.filter { $0.state == .dropped }.map(\.key) }

    func entries(in state: ReplayEntry.State, countMax: Int, bytesMax: Int) throws(StateGap) -> [ReplayEntry] {
        var room: Int = bytesMax
        return rows.lazy.filter { $0.state == state }.prefix(countMax).reduce(into: []) { found, entry in
            if room > 0 { found.append(entry) }
            room -= entry.content.count
        }
    }

    func lastEntry(in state: ReplayEntry.State) throws(StateGap) -> ReplayEntry? {
        rows.last { $0.state == state }
    }

    /// Puts these entries in front of the undecided ones of an earlier replay.
    mutating func prepend(_ entries: [ReplayEntry], before group: UInt64, pending: [ReplayEntry]) {
        droppedEarlier = dropped
        let left: [ReplayEntry] = rows.filter(\.state.isOpen).map {
            var entry: ReplayEntry = $0
            entry.group += group
            if entry.state == .deferred { entry.state = .waiting }
            return entry
        }
        rows = entries + left + pending
        for index in rows.indices { rows[index].position = UInt64(index) }
    }

    /// - Parameter wasKept: Whether the rollback has kept the block, so that its transactions were never discarded.
    mutating func settle(by block: Block, wasKept: Bool) {
        guard case let keys = Set(block.replayKeys), !keys.isEmpty, rows.contains(where: \.state.isOpen) else {
            return
        }
        rows.removeAll { keys.contains($0.key) && (wasKept || $0.isOverride || $0.state == .pending) }
        for index in rows.indices where keys.contains(rows[index].key) && rows[index].state.isOpen {
            rows[index].state = .included
        }
    }

    mutating func apply(_ changes: [ReplayChange]) {
        for change in changes {
            switch change {
            case .deferred(let position): rows[index(of: position)].state = .deferred
            case .dropped(let position, _): rows[index(of: position)].state = .dropped
            case .released(let position): rows.remove(at: index(of: position))
            }
        }
    }

    mutating func forget(_ hashes: [Hash32]) {
        rows.removeAll { $0.state.isOpen && hashes.contains($0.key) }
    }

    private func index(of position: UInt64) -> Int {
        guard let index = rows.firstIndex(where: { $0.position == position }) else {
            preconditionFailure("a step decides only about entries that it has read")
        }
        return index
    }
}
