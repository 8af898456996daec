internal import Chain
internal import Primitives

// When the state is written. SQLite has one writer per file, so a flush is split into short transactions, between which
// blocks are appended. They run while the owner is idle. If it never is, each block first writes its share.
extension ChainStore {
    /// The rows of one transaction while the owner is idle. They take 5 to 20 ms, for which other work may have to wait.
    static let stepRows: Int = 1_024

    /// Whether `flushIfDue` would write state or prune history.
    public var isFlushDue: Bool { state.activeFlush != nil || state.isPruningDue || shouldBeginFlush }

    /// Does one short step of flushing and pruning, or else adds a part of what a file from an older version lacks. Call it
    /// after each block, and again while `isFlushDue` and nothing else is waiting.
    public func flushIfDue() throws(StorageError) {
        guard isFlushDue else { return try state.addCheckpoint() }
        try beginFlushIfDue()
        try state.continueFlush(rowsMax: Self.stepRows)
        try state.continuePruning(rowsMax: Self.stepRows)
    }

    /// Makes a flush of all state in memory due, unless one is under way. `flushIfDue` then writes it.
    public func beginFlush() throws(StorageError) {
        guard state.canBeginFlush else { return }
        try writeHeld()
        state.beginFlush()
    }

    /// Writes all state that waits in memory, and folds the write-ahead log into the file. After a crash during a flush, it
    /// writes no state until the blocks of that flush are reapplied.
    public func flush() throws(StorageError) {
        try writeHeld()
        try state.flush()
    }

    /// Writes what has to be written before the next block is taken. The flush advances at least as fast as new blocks fill
    /// the limits, so it ends by the time that they are reached.
    func keepPace() throws(StorageError) {
        try beginFlushIfDue()
        // Twice the rate at which history grows, so that a backlog shrinks.
        if state.isPruningDue { try state.continuePruning(rowsMax: Self.stepRows + 2 * state.lastRowCount) }
        guard let flush = state.activeFlush else { return }
        let shares: [(used: Int, limit: Int)] = [
            (state.recent.count - flush.blocks.count + 1, max(0, Self.pendingBlocksMax - flush.blocks.count) + 1),
            (state.pendingBytes, Self.pendingBytesMax),
            (state.pending.transactions, Self.pendingTransactionsMax),
        ]
        let due: Int = shares.reduce(0) { max($0, flush.rowCount * $1.used / $1.limit) }
        guard due > flush.writtenCount else { return }
        try state.continueFlush(rowsMax: max(due - flush.writtenCount, Self.stepRows))
        try beginFlushIfDue()
    }

    /// A large flush begins earlier, to leave a block for each of its steps. From half of the limit on, that is never needed:
    /// each new block then writes no more than one old block has changed.
    private var shouldBeginFlush: Bool {
        guard state.canBeginFlush else { return false }
        let blocksLeft: Int = Self.pendingBlocksMax - state.recent.count
        return state.isFlushDue(after: Self.pendingBlocksMax, bytesMax: Self.pendingBytesMax)
            || state.pending.transactions >= Self.pendingTransactionsMax
            || (blocksLeft <= Self.pendingBlocksMax / 2 && state.pendingRows / Self.stepRows > blocksLeft + 1)
    }

    /// Neither the file's state nor the start of its history may get ahead of its blocks.
    private func beginFlushIfDue() throws(StorageError) {
        let isDue: Bool = shouldBeginFlush
        if isDue || history.oldest > writtenHeight { try writeHeld() }
        if isDue { state.beginFlush() }
    }
}
