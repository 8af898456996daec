public import Chain
public import Primitives
public import Replays

// The chain goes on from a block of its past.
extension ChainStore {
    /// Goes back to the last block that the chain shares with `eras`, and keeps those decisions.
    ///
    /// Blocks above are kept aside, the latest `EraTable.leftBlocksMax` of them. Proven faults stay. It takes time and room
    /// by what those blocks have changed; a crash leaves the chain as it was or as it shall be.
    ///
    /// If the rollback keeps transactions, the same write puts all discarded blocks and `kept` into the replay queue.
    public func rollBack(by eras: Eras, keeping kept: KeptWork = KeptWork()) throws(StorageError) -> DiscardedBlocks {
        try writeHeld()
        let known: Eras = try self.eras(of: eras.genesis)
        let change = EraChange(from: known, to: eras)
        let newHead: ChainHead = try database.reading { () throws(StorageError) in
            let view = view
            let shared = try change.old.lastShared(with: change.new, head: head.height) {
                (height) throws(StorageError) in try view.hash(at: height)
            }
            var target: Height = max(shared, try view.pin()?.number ?? 0)
            let pruned: Height = try tables.meta.height(.prunedHeight) ?? 0
            let lowest: [Height] = change.new.decisions.map { $0.recovery.lowestTarget(prunedBelow: pruned) }
            if let common = lowest.max(), common > target {
                target = max(
                    common, try view.head(at: common)?.height ?? 0, try view.run(containing: common)?.height ?? 0)
            }
            guard let newHead = try view.head(endingAt: target) else { throw view.missing("block \(target)") }
            return newHead
        }
        try state.prepareRewind(to: newHead.height)
        let (target, before): (Height, StoreView) = (newHead.height, view)
        let endsSnapshot: Bool = history.snapshot?.isValid(in: eras) == false
        let recorder: ReplayRecorder? = .init(from: known, to: eras, at: target, keeping: kept)
        var discarded: DiscardedBlocks = .init()
        try state.rewind(to: target) { () throws(StorageError) in
            try before.keepLatestBlocks(above: target)
            try before.deleteIndexEntries(above: target)
            try tables.eras.replace(change.old.decisions, by: change.new.decisions)
            try tables.blocks.forget(above: target)
            try tables.councils.forget(above: target)
            if mayFollow { try tables.reports.forgetFollowed(through: .max >> 1) }
            try tables.votes.forget(above: target)
            if history.oldest > 0 { try tables.meta.set(.historyStart, min(history.oldest, target)) }
            if isHistoryHeld { try tables.meta.set(.historyHeld, 0) }
            if endsSnapshot { try tables.meta.set(.snapshotHold, Bytes()) }
        } after: { () throws(StorageError) in
            discarded = try enqueueBlocks(above: target, in: before, by: recorder)
        }
        if endsSnapshot { state.recent.window.snapshot = nil }
        knownEras = eras
        mayReplay = recorder != nil
        if let record = change.next, record.height == target, !mayFollow {
            knownCouncils?.begin(record)
        } else {
            knownCouncils = nil
        }
        went(backTo: newHead)
        return discarded
    }

    /// The decisions that the chain has gone on by.
    public func eras(of genesis: ChainIdentity) throws(StorageError) -> Eras {
        if let knownEras { return knownEras }
        let eras = try view.eras(of: genesis)
        knownEras = eras
        return eras
    }

    /// As `StoreView.councils`.
    public func councils(since genesis: Genesis) throws(StorageError) -> ProvenCouncils {
        if let knownCouncils { return knownCouncils }
        let councils = try view.councils(since: genesis, eras(of: genesis.identity))
        knownCouncils = councils
        return councils
    }

    /// A block that the chain has left behind, as peers are sent it.
    public func leftBlock(_ hash: Hash32) throws(StorageError) -> Bytes? { try tables.eras.leftBlock(hash) }

    /// Calls `tick` now and then while `work` keeps the database busy.
    public func reportingProgress<Value>(to tick: @escaping () -> Void, _ work: () throws(StorageError) -> Value)
        throws(StorageError) -> Value
    {
        database.onProgress = tick
        defer { database.onProgress = nil }
        return try work()
    }
}

/// The recovery records that a rollback replaces, and those that replace them.
private struct EraChange {
    private(set) var old, new: Eras
    /// The only new record, if it directly follows the store's latest one.
    private(set) var next: RecoveryRecord?

    /// Leaves out the older records if only one is new. A test suite reverts thousands of times, and each revert
    /// must cost the same.
    init(from known: Eras, to eras: Eras) {
        (old, new) = (known, eras)
        guard let record = eras.latest, record.previous == known.identity.genesis,
            eras.recovery(at: record.height) == known.recovery(at: record.height), let added = eras.decision(at: .max)
        else { return }
        var replaced: [Decision] = []
        while let decision = known.decision(at: replaced.last?.recovery.height ?? .max),
            decision.recovery.height >= record.height
        {
            replaced.append(decision)
        }
        (old, new, next) = (Eras(eras.genesis), Eras(eras.genesis), record)
        // If this chain lacks the block that the new record names, it is rolled back to the record before.
        if let shared = known.decision(at: record.height) {
            old.begin(shared)
            new.begin(shared)
        }
        for decision in replaced.reversed() { old.begin(decision) }
        new.begin(added)
    }
}

extension StoreView {
    /// Copies the highest blocks above `target` to `left_blocks`.
    fileprivate func keepLatestBlocks(above target: Height) throws(StorageError) {
        var heights: [Height] = []
        while heights.count < EraTable.leftBlocksMax,
            let height = try tables.blocks.height(through: heights.last.map { $0 - 1 } ?? headHeight), height > target
        {
            heights.append(height)
        }
        for height in heights.reversed() {
            guard let encoded = try encodedCertifiedBlock(at: height), let hash = try hash(at: height) else {
                throw missing("block \(height)")
            }
            try tables.eras.keep(encoded, hash: hash, at: height)
        }
        try tables.eras.trim()
    }

    /// Removes the transactions and logs of the flushed blocks above `target` from their indexes.
    func deleteIndexEntries(above target: Height) throws(StorageError) {
        if target < flushedHeight { try tables.addresses.forget(above: target) }
        var done: Height = target
        while done < flushedHeight,
            let height = try heightWithTransactions(in: done + 1...flushedHeight, isLowest: true)
        {
            guard let transactions = try tables.blocks.transactions(at: height) else {
                throw missing("block \(height)")
            }
            try tables.logs.delete(try tables.blocks.receipts(at: height)?.logAddresses ?? [], at: height)
            for (prefix, position) in transactions.indexEntries {
                try tables.state.forgetTransaction(prefix: prefix, height: height, position: position)
            }
            done = height
        }
    }

    /// The decisions that the chain of `genesis` has gone on by.
    public func eras(of genesis: ChainIdentity) throws(StorageError) -> Eras {
        var eras = Eras(genesis)
        for decision in try tables.eras.decisions() { eras.begin(decision) }
        return eras
    }
}
