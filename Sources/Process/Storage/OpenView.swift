internal import Chain
internal import EVM
internal import Primitives

/// A view whose transaction stays open between reads, with what makes reading many slots of one contract faster.
final class OpenView {
    /// An open transaction keeps the write-ahead log from being reused, so a long call renews it every few milliseconds.
    static let readsMax: Int = 1_024
    /// After this many consecutive slots with values, as in an array or a string, the next rows are read in one query.
    private static let runMin: Int = 8
    private static let rowsAheadMax: Int = 64

    let view: StoreView
    let rollbackCount: Int
    /// The head when it was opened. During a rollback `view` also shows blocks that are being discarded.
    let headHeight: Height
    var readsLeft: Int = readsMax

    /// The same view without the unflushed blocks.
    private let file: StoreView
    /// The contract and height of the last slot that was read. The properties below belong to them.
    private var owner: (address: Address, height: Height)?
    /// The unflushed blocks that changed its storage, newest first.
    private var writers: [RecentBlock] = []
    private var run: (next: UInt256, length: Int) = (0, 0)
    private var ahead: ArraySlice<(slot: UInt256, word: UInt256)> = []

    init(_ view: StoreView, rollbackCount: Int, headHeight: Height) {
        (self.view, self.rollbackCount, self.headHeight) = (view, rollbackCount, headHeight)
        file = StoreView(
            tables: view.tables, recent: [], flushedHeight: view.flushedHeight, historyHeight: view.historyHeight)
    }

    /// The same value as `StoreView.storage`.
    func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(StorageError) -> UInt256 {
        if owner?.address != address || owner?.height != height {
            try view.checkState(at: height)
            writers = view.recent.reversed().filter { $0.height <= height && $0.changesStorage(of: address) }
            (owner, run, ahead) = ((address, height), (0, 0), [])
        }
        for block in writers { if let change = block.change(of: address, slot) { return change.after } }
        guard height >= view.historyHeight else {
            return try file.storage(address, slot, at: min(height, view.flushedHeight))
        }
        return try flushedWord(address, slot)
    }

    private func flushedWord(_ address: Address, _ slot: UInt256) throws(StorageError) -> UInt256 {
        if slot != run.next { run.length = 0 }
        if ahead.isEmpty, run.length >= Self.runMin {
            ahead = try view.tables.state.words(of: address, from: slot, countMax: min(run.length, Self.rowsAheadMax))[
                ...]
        }
        let word: UInt256
        if let row = ahead.first, row.slot == slot {
            word = ahead.removeFirst().word
        } else {
            // Rows are ordered by their encoding, so other slots can lie between consecutive ones.
            if !ahead.isEmpty { (ahead, run.length) = ([], 0) }
            word = try view.tables.state.word(address, slot)
        }
        run = (slot &+ 1, word.isZero ? 0 : run.length + 1)
        return word
    }
}

extension RecentBlock {
    fileprivate func changesStorage(of address: Address) -> Bool {
        let index: Int = changes.storage.partitionIndex(notBelow: { $0.address < address })
        return index < changes.storage.count && changes.storage[index].address == address
    }
}
