import Chain
import Primitives
import Replays
import Validation

/// The table `replay` of a simulated disk.
struct SimulatedReplayQueue: ReplayStore, Sendable {
    private struct Row: Sendable {
        var entry: ReplayEntry
        var verdict: (reason: String, height: Height)?
    }

    private var rows: [Row] = []

    /// What earlier replays have dropped for good. A node has listed those until the next rollback.
    private var droppedEarlier: [Hash32] = []

    /// A later block may have included one of them all the same.
    var dropped: [Hash32] { droppedEarlier + rows.filter { $0.verdict != nil }.map(\.entry.key) }

    func entries(in state: ReplayEntry.State, countMax: Int, bytesMax: Int) throws(StateGap) -> [ReplayEntry] {
        var room: Int = bytesMax
        return rows.lazy.map(\.entry).filter { $0.state == state }.prefix(countMax).reduce(into: []) { found, entry in
            if room > 0 { found.append(entry) }
            room -= entry.content.count
        }
    }

    func lastEntry(in state: ReplayEntry.State) throws(StateGap) -> ReplayEntry? {
        rows.last { $0.entry.state == state }?.entry
    }

    /// Puts these entries in front of what an earlier replay has left.
    ///
    /// - Parameter height: Of the last block that is kept.
    mutating func prepend(_ entries: [ReplayEntry], before group: UInt64, pending: [ReplayEntry], after height: Height)
    {
        droppedEarlier += rows.filter { $0.verdict.map { $0.height < height } == true }.map(\.entry.key)
        let left: [ReplayEntry] = rows.filter { $0.verdict.map { $0.height >= height } ?? $0.entry.state.isOpen }.map {
            var entry: ReplayEntry = $0.entry
            entry.group += group
            if entry.state != .pending { entry.state = .waiting }
            return entry
        }
        rows = (entries + left + pending).map { Row(entry: $0) }
        for index in rows.indices { rows[index].entry.position = UInt64(index) }
    }

    /// - Parameter wasKept: Whether the rollback has kept the block, so that its transactions were never discarded.
    mutating func settle(by block: Block, wasKept: Bool) {
        guard case let keys = Set(block.replayKeys), !keys.isEmpty, rows.contains(where: \.entry.state.isOpen) else {
            return
        }
        rows.removeAll { keys.contains($0.entry.key) && (wasKept || $0.entry.isOverride || $0.entry.state == .pending) }
        for index in rows.indices where keys.contains(rows[index].entry.key) && rows[index].entry.state.isOpen {
            rows[index].entry.state = .included
        }
    }

    mutating func apply(_ changes: [ReplayChange], at height: Height) {
        for change in changes {
            switch change {
            case .deferred(let position): rows[index(of: position)].entry.state = .deferred
            case .dropped(let position, let reason):
                rows[index(of: position)].entry.state = .dropped
                rows[index(of: position)].verdict = (reason, height)
            case .released(let position): rows.remove(at: index(of: position))
            }
        }
    }

    mutating func forget(_ hashes: [Hash32]) {
        rows.removeAll { $0.entry.state.isOpen && hashes.contains($0.entry.key) }
    }

    private func index(of position: UInt64) -> Int {
        guard let index = rows.firstIndex(where: { $0.entry.position == position }) else {
            preconditionFailure("a step decides only about entries that it has read")
        }
        return index
    }
}
