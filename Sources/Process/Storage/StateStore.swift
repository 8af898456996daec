internal import Chain
internal import EVM
internal import Primitives
internal import Trie
internal import Validation

/// The state after the last block, and what each block changed: in memory first, written to the file some blocks at a
/// time. What blocks are it does not know: it serves this project's chain and those of others.
final class StateStore {
    /// The block whose state is at hand.
    private(set) var height: Height
    /// The block whose state is in the file.
    private(set) var flushedHeight: Height
    private(set) var root: Hash32
    /// The state root at `flushedHeight`.
    private var flushedRoot: Hash32

    let database: Database
    let tables: Tables
    let recent: RecentBlocks
    private var accounts: WriteBehind<Address, Account?>
    private var slots: WriteBehind<StorageKey, UInt256>
    private var nodes: WriteBehind<TrieKey, Bytes?>
    private let lastBucket: StoredTries.LastBucket = .init()
    private var codes: WriteBehind<Hash32, Bytes> = WriteBehind(cleanCostMax: ChainStore.cachedCodeBytesMax) {
        StateStore.entryBytes + $0.count
    }
    /// Of the blocks in `recent` that are not part of `activeFlush`.
    private(set) var pending = Totals()
    /// The rows that the last block has changed, with its trie nodes.
    private(set) var lastRowCount: Int = 0
    private(set) var activeFlush: StateFlush?
    /// The target of a flush that a crash has interrupted. It resumes when the state has reached that height again.
    private var interruptedFlush: Height?
    /// Whether the last pruning has left rows.
    private(set) var isPruningDue: Bool = false
    /// What a changed account or word takes in `accounts` or `slots`.
    private static let entryBytes = 256
    /// Whether old blocks may lack checkpoints of their tries.
    var lacksCheckpoints = true
    /// How much higher checkpoints stand among the versions of trie nodes than their heights: more each time that the
    /// chain goes back.
    private var lead: Height

    struct Totals {
        var bytes: Int = 0
        var rows: Int = 0
        var transactions: Int = 0

        mutating func add(_ block: RecentBlock, times factor: Int = 1) {
            bytes += factor * block.byteCount
            rows += factor * block.rowCount
            transactions += factor * block.transactions.count
        }
    }

    struct StorageKey: QuicklyHashed, Comparable {
        let address: Address
        let slot: UInt256

        func hash(by keys: KeyHash) -> UInt64 { keys.hash(slot, of: keys.hash(address)) }

        static func < (left: StorageKey, right: StorageKey) -> Bool {
            (left.address, left.slot) < (right.address, right.slot)
        }
    }

    /// The state after block `height`, which is in the file.
    init(
        _ database: Database, _ tables: Tables, height: Height, root: Hash32, lead: Height,
        interruptedFlush: Height? = nil
    ) {
        self.interruptedFlush = interruptedFlush
        (self.database, self.tables, self.lead) = (database, tables, lead)
        (self.height, flushedHeight, self.root, flushedRoot) = (height, height, root, root)
        recent = RecentBlocks(above: height)
        accounts = WriteBehind(cleanCostMax: ChainStore.cachedAccountsMax)
        slots = WriteBehind(cleanCostMax: ChainStore.cachedSlotsMax)
        nodes = WriteBehind(cleanCostMax: ChainStore.cachedTrieBytesMax) {
            RecentBlock.nodeOverheadBytes + ($0?.count ?? 0)
        }
    }

    // MARK: Reading

    /// Good until the next block.
    var ledger: StoredLedger { StoredLedger(store: self, height: height, stateRoot: root) }

    func view(upTo headHeight: Height) -> StoreView {
        StoreView(
            tables: tables, recent: recent.all, flushedHeight: flushedHeight,
            historyHeight: activeFlush?.target.height ?? interruptedFlush, headHeight: headHeight)
    }

    /// For keys that no block in memory has changed, and that `activeFlush` therefore leaves alone.
    private var file: StoreView {
        StoreView(tables: tables, recent: [], flushedHeight: flushedHeight, historyHeight: interruptedFlush)
    }

    func account(_ address: Address) throws(StorageError) -> Account? {
        if let known = accounts.value(address) { return known }
        let account = try database.reading { () throws(StorageError) in try file.account(address, at: flushedHeight) }
        accounts.remember(account, for: address)
        return account
    }

    func word(_ address: Address, _ slot: UInt256) throws(StorageError) -> UInt256 {
        let key = StorageKey(address: address, slot: slot)
        if let known = slots.value(key) { return known }
        let word = try database.reading { () throws(StorageError) in try file.storage(address, slot, at: flushedHeight)
        }
        slots.remember(word, for: key)
        return word
    }

    func node(_ hash: Hash32, at key: TrieKey) throws(StorageError) -> Bytes {
        if let known = nodes.value(key) {
            guard let node = known else { throw .malformedNode(hash) }
            return node
        }
        let node = try database.reading { () throws(StorageError) in
            try StoredTries(latestIn: file, lastBucket: lastBucket).node(hash, at: key.path, in: key.owner)
        }
        nodes.remember(node, for: key)
        return node
    }

    func code(_ hash: Hash32) throws(StorageError) -> Bytes {
        if let known = codes.value(hash) { return known }
        let code = try database.reading { () throws(StorageError) in try view(upTo: height).code(hash) }
        codes.remember(code, for: hash)
        return code
    }

    // MARK: Going on

    /// Takes over the state after the next block.
    func adopt(_ block: RecentBlock) {
        for change in block.changes.accounts { accounts.change(change.address, to: change.after) }
        for change in block.changes.storage {
            slots.change(StorageKey(address: change.address, slot: change.slot), to: change.after)
        }
        lastRowCount = block.rowCount
        block.forEachNode { key, node in
            nodes.change(key, to: node)
            lastRowCount += 1
        }
        (height, root) = (block.lastHeight, block.stateRoot)
        recent.add(block)
        pending.add(block)
        if height == interruptedFlush {
            interruptedFlush = nil
            beginFlush()
        }
    }

    // MARK: Flushing

    var canBeginFlush: Bool { activeFlush == nil && interruptedFlush == nil && flushedHeight < height }

    /// The rows that the next flush would write.
    var pendingRows: Int { pending.rows + nodes.pending.count }

    /// Whether so much waits that it should be written: so many sealed blocks, or so many bytes.
    func isFlushDue(after blocksMax: Int, bytesMax: Int) -> Bool {
        recent.count >= blocksMax || pendingBytes >= bytesMax
    }

    /// About how much memory the next flush would free: each block's changes, for readers, and the latest of each key.
    /// The two share the bytes of trie nodes.
    var pendingBytes: Int {
        pending.bytes + RecentBlock.nodeOverheadBytes * nodes.pending.count
            + Self.entryBytes * (accounts.pending.count + slots.pending.count)
    }

    /// Writes all state that waits in memory, and folds the write-ahead log into the file.
    ///
    /// - Parameter writeMore: Writes what must be there with it or not at all.
    func flush(with writeMore: () throws(StorageError) -> Void = {}) throws(StorageError) {
        if let activeFlush {
            try database.transaction { () throws(StorageError) in
                _ = try write(activeFlush, upTo: activeFlush.rowCount)
            }
            try finish(activeFlush)
        }
        guard canBeginFlush else { return }
        let flush: StateFlush = nextFlush
        try database.transaction { () throws(StorageError) in
            try writeMore()
            _ = try write(flush, upTo: flush.rowCount)
        }
        freeze()
        try finish(flush)
    }

    /// Makes the blocks in memory the `activeFlush`. It writes nothing.
    func beginFlush() {
        activeFlush = nextFlush
        freeze()
    }

    /// Writes the next rows of `activeFlush`, if there is one, in one transaction.
    func continueFlush(rowsMax: Int) throws(StorageError) {
        guard let flush = activeFlush else { return }
        let end: Int = flush.writtenCount + min(rowsMax, flush.rowCount - flush.writtenCount)
        flush.writtenCount = try database.transaction(isSynced: false) { () throws(StorageError) in
            try write(flush, upTo: end)
        }
        if end == flush.rowCount { try finish(flush) }
    }

    func continuePruning(rowsMax: Int) throws(StorageError) {
        guard isPruningDue else { return }
        isPruningDue = try database.transaction(isSynced: false) { () throws(StorageError) in
            try prune(rowsMax: rowsMax)
        }
    }

    private func prune(rowsMax: Int) throws(StorageError) -> Bool {
        try tables.prune(below: recent.window, rowsMax: rowsMax, isBeingFlushed: isFlushing)
    }

    func isFlushing(_ slot: StorageKey) -> Bool { slots.isFrozen(slot) }

    private var nextFlush: StateFlush {
        StateFlush(
            to: TrieHistoryTables.Checkpoint(height: height, root: root, moment: height + lead), blocks: recent.all,
            nodes: nodes.pending, tables)
    }

    private func freeze() {
        accounts.freeze()
        slots.freeze()
        nodes.freeze()
        pending = Totals()
    }

    /// - Returns: See `StateFlush.write`.
    private func write(_ flush: StateFlush, upTo end: Int) throws(StorageError) -> Int {
        let reached: Int = try flush.write(flush.writtenCount..<end)
        if end == flush.rowCount { isPruningDue = try prune(rowsMax: ChainStore.stepRows) }
        return reached
    }

    private func finish(_ flush: StateFlush) throws(StorageError) {
        (flushedHeight, flushedRoot, activeFlush) = (flush.target.height, flush.target.root, nil)
        accounts.settle()
        slots.settle()
        nodes.settle()
        recent.remove(through: flushedHeight)
        try database.checkpoint()
        try database.limitLog()
    }

    // MARK: Going back

    /// Call it before `rewind`. A flush is undone only as a whole, so it completes one that goes beyond `target`.
    func prepareRewind(to target: Height) throws(StorageError) {
        if let interruptedFlush, interruptedFlush > target {
            throw .behind(stateHeight: height, headHeight: interruptedFlush)
        }
        if let activeFlush, activeFlush.target.height > target { try continueFlush(rowsMax: .max) }
    }

    /// Makes the state what it was after block `target`, in one transaction. The cost depends only on what the blocks above
    /// have changed. Their unflushed state is dropped from memory and never written.
    ///
    /// - Parameters:
    ///   - writeFirst: Begins that transaction, and can still read the state that is undone.
    ///   - writeMore: Writes what must be there with it or not at all.
    func rewind(
        to target: Height, with writeMore: () throws(StorageError) -> Void,
        after writeFirst: () throws(StorageError) -> Void = {}
    ) throws(StorageError) {
        func writeBoth() throws(StorageError) {
            try writeFirst()
            try writeMore()
        }
        guard target < height else { return try database.transaction(writeBoth) }
        let blocks = recent.all
        let kept = Array(blocks.prefix { $0.height <= target })
        // A reader that took the list before this, and opens the file after it, starts again.
        recent.replace(by: kept, stateHeight: target)
        do throws(StorageError) {
            if target < flushedHeight {
                try rewindFile(to: target, after: writeFirst, with: writeMore)
            } else {
                try database.transaction(writeBoth)
            }
        } catch {
            recent.replace(by: blocks, stateHeight: height)
            throw error
        }
        let unfrozen = Array(kept.dropFirst(activeFlush?.blocks.count ?? 0))
        for block in blocks[kept.count...] { drop(block, keeping: unfrozen) }
        (height, root) = (target, kept.last?.stateRoot ?? flushedRoot)
    }

    /// Removes an unflushed block's changes from the pending values.
    private func drop(_ block: RecentBlock, keeping kept: [RecentBlock]) {
        for change in block.changes.accounts {
            accounts.revert(change.address, to: kept.newest { $0.change(of: change.address) }.map(\.after))
        }
        for change in block.changes.storage {
            let earlier = kept.newest { $0.change(of: change.address, change.slot) }
            slots.revert(StorageKey(address: change.address, slot: change.slot), to: earlier?.after)
        }
        block.forEachNode { key, _ in nodes.revert(key, to: kept.newest { $0.node(key) }) }
        pending.add(block, times: -1)
    }

    /// Undoes the flushed blocks above `target`.
    private func rewindFile(
        to target: Height, after writeFirst: () throws(StorageError) -> Void,
        with writeMore: () throws(StorageError) -> Void
    ) throws(StorageError) {
        let view = StoreView(tables: tables, recent: [], flushedHeight: flushedHeight)
        try view.checkState(at: target)
        let latest = TrieHistoryTables.Checkpoint(
            height: flushedHeight, root: flushedRoot, moment: flushedHeight + lead)
        let newLead = latest.moment + 1 - target
        flushedRoot = try database.transaction { () throws(StorageError) in
            try writeFirst()
            let tries = try Undo(view: view, checkpoint: latest, height: target).tries(changesMax: .max - 1)
            for address in try tables.history.accountsChanged(above: target, through: flushedHeight, countMax: .max) {
                accounts.invalidate(address)
                try tables.state.write(view.account(address, at: target), at: address)
            }
            for (address, slot) in try tables.history.slotsChanged(
                above: target, through: flushedHeight, countMax: .max)
            {
                slots.invalidate(StorageKey(address: address, slot: slot))
                try tables.state.write(view.storage(address, slot, at: target), at: address, slot)
            }
            for key in tries.nodes.keys { nodes.invalidate(key) }
            try rollBackTries(tries.nodes, to: target, at: newLead + target)
            try tables.history.forget(above: target)
            try tables.trieHistory.rewind(to: target, lead: newLead)
            try tables.trieHistory.writeCheckpoint(at: target, root: tries.root)
            try tables.meta.set(.stateHeight, target)
            try tables.meta.set(.stateRoot, tries.root.hex)
            try writeMore()
            return tries.root
        }
        (flushedHeight, lead) = (target, newLead)
    }

    /// Puts the earlier nodes back, and keeps of their versions only what checkpoints up to `target` are told by.
    private func rollBackTries(
        _ nodes: [TrieKey: Bytes?], to target: Height, at moment: Height
    ) throws(StorageError) {
        let checkpoint = try tables.trieHistory.checkpoint(through: target)
        let kept = checkpoint?.moment ?? 0
        let writes: TrieWrites = TrieWrites(nodes)
        let segment = try tables.trieHistory.segment(
            for: moment, rowCount: checkpoint?.height == target ? 0 : writes.count)
        try writes.write(0..<writes.count, over: tables.state) { [tables] columns, latest, row throws(StorageError) in
            let earlier = try tables.trieHistory.node(at: columns, kept, latest: latest)
            try tables.trieHistory.forget(columns, after: kept)
            // Even the same trie can have other rows than at its checkpoint.
            if earlier != row {
                try tables.trieHistory.write(earlier, at: columns, in: segment, below: moment, before: row)
            }
            try tables.state.write(row, at: columns)
        }
    }
}
