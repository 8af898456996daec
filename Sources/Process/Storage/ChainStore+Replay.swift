public import Chain
internal import EVM
public import Primitives
public import Replays
public import Validation

// The replay queue is in the chain's file, so that a rollback fills it, and a block settles it, in the same write.
extension ChainStore {
    /// What a node needs to know of the blocks that a rollback has put into the queue.
    public struct DiscardedBlocks: Sendable {
        private static let withBlobsMax: Int = 1_024

        /// See `ReplayRecorder.servedRequests`.
        public internal(set) var servedRequests: Set<UInt64> = []
        /// The first blocks that end in a blob transaction, each with only that transaction.
        public private(set) var withBlobs: [Block] = []

        fileprivate mutating func note(_ block: Block) {
            guard let last = block.transactions.last, last.kind == .blob, withBlobs.count < Self.withBlobsMax else {
                return
            }
            withBlobs.append(Block(header: block.header, transactions: [last], extension: block.extension))
        }
    }

    /// Takes one step of the replay on the state of the head, and stores what it has decided.
    public func run(
        _ step: ReplayStep, of chain: ChainSpec, sender: (Transaction) throws(TransactionError) -> Address
    ) throws(StorageError) -> ReplayProgress {
        precondition(step.block.ancestry.parentHash == head.hash, "a step is taken before the next block is appended")
        try writeHeld()
        let progress: ReplayProgress = try step.run(on: tables.replay, reading: ledger, of: chain, sender: sender)
        guard !progress.changes.isEmpty else { return progress }
        try database.transaction { () throws(StorageError) in try tables.replay.apply(progress.changes, at: head.height)
        }
        return progress
    }

    /// Deletes undecided transactions from the queue.
    public func forgetReplay(of hashes: [Hash32]) throws(StorageError) {
        try database.transaction { () throws(StorageError) in try tables.replay.forget(hashes) }
    }

    /// Puts the entries of an earlier release's queue in place of all others.
    public func replaceReplay(by entries: [ReplayEntry]) throws(StorageError) {
        try database.transaction { () throws(StorageError) in
            try tables.replay.clear()
            try tables.replay.append(entries)
        }
        mayReplay = true
    }

    /// Call it in the transaction that writes these blocks.
    ///
    /// - Returns: False if the queue had no open entry, so that later blocks need not look at it.
    func settleReplay(by blocks: [SealedBlock]) throws(StorageError) -> Bool {
        guard mayReplay, try tables.replay.hasOpenEntries() else { return false }
        var record: RecoveryRecord? = knownEras?.latest
        if record == nil { record = try tables.eras.decisions().last?.recovery }
        let keptHeight: Height = record?.height ?? 0
        for sealed in blocks {
            try tables.replay.settle(sealed.block.replayKeys, at: sealed.number, wasKept: sealed.number <= keptHeight)
        }
        return true
    }

    /// Puts the blocks above `target` in front of the queue, one at a time. Call it before their state is undone.
    ///
    /// - Parameter recorder: Nil empties the queue.
    func enqueueBlocks(above target: Height, in view: StoreView, by recorder: ReplayRecorder?) throws(StorageError)
        -> DiscardedBlocks
    {
        var discarded: DiscardedBlocks = .init()
        if recorder?.keepsQueue != true { try tables.replay.clear() }
        guard var recorder else { return discarded }
        let earlierEnd: UInt64 = try tables.replay.end()
        // What an unfinished replay has dropped has not been reported yet.
        let keepsDropped: Bool = try tables.replay.totals().undecided > 0 || !recorder.isInSequence
        func account(_ address: Address, at height: Height) throws(StorageError) -> Account? {
            try view.account(address, at: min(height, view.stateHeight))
        }
        func add(_ outline: BlockOutline) throws(StorageError) {
            guard outline.hasTransactions || !outline.extension.cheats.overrides.isEmpty else { return }
            let height: Height = outline.height
            let isExecuted: Bool = height <= head.height
            guard let block = try isExecuted ? view.block(at: height) : view.followed(at: height).first?.block else {
                throw view.missing("block \(height)")
            }
            discarded.note(block)
            try tables.replay.append(
                recorder.entries(of: block, isExecuted: isExecuted) { address throws(StorageError) in
                    try account(address, at: block.lastHeight)
                })
        }
        try tables.blocks.scan(above: target, add)
        if mayFollow { try tables.reports.scanFollowed(above: head.height, add) }
        try tables.replay.requeue(through: earlierEnd, asGroup: recorder.group, keepsDropped: keepsDropped)
        try tables.replay.append(
            recorder.pendingEntries { address throws(StorageError) in try account(address, at: .max) })
        discarded.servedRequests = recorder.servedRequests
        return discarded
    }
}

extension StoreView {
    public var replay: ReplayTable { tables.replay }
}
