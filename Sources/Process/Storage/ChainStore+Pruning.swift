public import Chain
public import Primitives
internal import Validation

extension HistoryWindow {
    /// - Throws: `.pruned` below `oldest`.
    public func check(_ height: Height) throws(StorageError) {
        guard height >= oldest else { throw .pruned(height, oldest: oldest, limit: limit) }
    }
}

// Only state history is pruned. Blocks, receipts, votes and fault proofs stay.
extension ChainStore {
    /// State is deleted only this many sealed blocks below the window. Nodes examine suspect proposals up to 64 blocks
    /// back, and a node that is ahead of the one that plans a rollback must still be able to follow it.
    public static let pruningMargin = 256

    public var history: HistoryWindow { state.recent.window }

    /// Keeps only the state of the head and of the `blocks` before it, from the next block on.
    public func limitHistory(to blocks: Height) { state.recent.window.limit = blocks }

    /// Stops pruning until the next rollback, and offers the state of `height` again if it was not deleted yet. The recovery
    /// from a sealed invalid block needs it, however far the faulty validators continue.
    public func holdHistory(from height: Height) throws(StorageError) {
        guard history.limit != nil else { return }
        let oldest = try database.transaction { () throws(StorageError) in
            let oldest = max(min(history.oldest, height), try tables.meta.height(.prunedHeight) ?? 0)
            try tables.meta.set(.historyStart, oldest)
            try tables.meta.set(.historyHeld, 1)
            return oldest
        }
        (isHistoryHeld, state.recent.window.oldest) = (true, oldest)
    }

    /// Keeps the state of a snapshot's block until a rollback discards that block.
    public func holdHistory(for snapshot: SnapshotHold, in eras: Eras) throws(StorageError) {
        guard snapshot.isValid(in: eras) else { return }
        let pruned: Height = try tables.meta.height(.prunedHeight) ?? 0
        let hold: SnapshotHold = SnapshotHold(height: max(snapshot.height, pruned), era: snapshot.era)
            .merged(with: history.snapshot)
        guard hold != history.snapshot else { return }
        try database.transaction { () throws(StorageError) in try tables.meta.set(.snapshotHold, hold.rlp) }
        state.recent.window.snapshot = hold
    }

    /// Stops pruning, because a recovery from a fork needs the state of the last common block.
    ///
    /// - Parameter era: In which twins run. Nil lets pruning continue.
    public func holdHistory(forTwinsIn era: UInt64?) throws(StorageError) {
        guard era != history.twinsEra else { return }
        try database.transaction { () throws(StorageError) in try tables.meta.set(.twinsHold, era.map { $0 + 1 } ?? 0) }
        state.recent.window.twinsEra = era
    }

    /// Whether pruning is suspended because a child chain is registered. Relayers and exits read this chain's state at
    /// checkpoints of any age.
    public func hasChildChains() throws(StorageError) -> Bool { try ledger.hasStorage(SystemAddress.chainRegistry) }

    /// The start of the window once `block` is the head.
    func oldestState(after block: Block) throws(StorageError) -> Height {
        let window: HistoryWindow = history
        let next: Height = window.oldest(atHead: block.lastHeight)
        guard next > window.oldest, !isHistoryHeld, try !hasChildChains() else { return window.oldest }
        return next
    }
}

extension MetaTable {
    func snapshotHold() throws(StorageError) -> SnapshotHold? {
        guard let encoded = try bytes(.snapshotHold), !encoded.isEmpty else { return nil }
        do { return try SnapshotHold(rlp: encoded) } catch {
            throw .corrupted(path: path, what: "meta.snapshot_hold", expected: "a height and an era", found: "\(error)")
        }
    }
}

extension Tables {
    /// Records the window's start, and deletes history that lies more than the margin below it: about `rowsMax` rows of each
    /// table.
    ///
    /// - Returns: Whether more is left to delete.
    func prune(
        below window: HistoryWindow, rowsMax: Int, isBeingFlushed: (StateStore.StorageKey) -> Bool
    ) throws(StorageError) -> Bool {
        guard window.oldest > 0 else { return false }
        try meta.set(.historyStart, window.oldest)
        let oldest: Height = window.forRollback.oldest
        guard let wanted = try blocks.height(through: oldest, skipping: ChainStore.pruningMargin) else { return false }
        let deleted = try history.forget(through: wanted, rowsMax: rowsMax, isBeingFlushed: isBeingFlushed)
        let pruned = max(deleted, try meta.height(.prunedHeight) ?? 0)
        try meta.set(.prunedHeight, pruned)
        return try trieHistory.forget(below: pruned, rowsMax: rowsMax) || deleted < wanted
    }
}
