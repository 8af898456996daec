internal import EVM
internal import Primitives
internal import Trie
internal import Validation

/// The rows that take the file's state forward by some blocks. They can be split over any number of transactions.
///
/// No value is replaced before its history row is written, so the earlier state stays readable throughout. Writing a row
/// again changes nothing, so after a crash the flush starts over.
///
/// Each table is written in the order of its keys, which touches each page about once.
final class StateFlush {
    /// The state that it leads to.
    let target: TrieHistoryTables.Checkpoint
    let blocks: [RecentBlock]
    let rowCount: Int
    /// The number of rows that are committed.
    var writtenCount: Int = 0

    private let tables: Tables
    private let nodes: [TrieKey: Bytes?]
    /// The consecutive ranges of row numbers.
    private let parts: [(part: Part, rows: Range<Int>)]

    private enum Part { case accounts, slotIDs, slots, nodes, transactions, addresses, blocks }

    /// An element of one of a block's lists.
    private struct Entry<Key> {
        let key: Key
        let block, index: Int
    }

    // Each is sorted when its turn comes, so that no block waits for all of them.
    private lazy var accounts: [Entry<Address>] = sortedEntries { $0.changes.accounts.map(\.address) }
    private lazy var slots: [Entry<StateStore.StorageKey>] = sortedEntries { block in
        block.changes.storage.map { StateStore.StorageKey(address: $0.address, slot: $0.slot) }
    }
    /// One for each of `slots`, as far as they have been looked up.
    private var slotIDs: [Int64] = []
    /// The indices of `slots`, in the order of their numbers.
    private var slotOrder: [Int] = []
    private lazy var transactions: [Entry<UInt64>] = sortedEntries { $0.transactions.map(\.prefix) }
    private lazy var addresses: [AddressEntry] = blocks.flatMap(\.addressEntries).sortedByAddress()
    private var addressSegment: Height?
    private lazy var tries: TrieWrites = TrieWrites(nodes)

    /// - Parameter nodes: The last value of each trie node that `blocks` have changed.
    init(to target: TrieHistoryTables.Checkpoint, blocks: [RecentBlock], nodes: [TrieKey: Bytes?], _ tables: Tables) {
        (self.target, self.blocks, self.nodes, self.tables) = (target, blocks, nodes, tables)
        let slotCount: Int = blocks.reduce(0) { $0 + $1.changes.storage.count }
        let counts: [(Part, Int)] = [
            (.accounts, blocks.reduce(0) { $0 + $1.changes.accounts.count }),
            (.slotIDs, slotCount),
            (.slots, slotCount),
            (.nodes, nodes.count),
            (.transactions, blocks.reduce(0) { $0 + $1.transactions.count }),
            (.addresses, blocks.reduce(0) { $0 + $1.addressEntries.count }),
            (.blocks, blocks.reduce(0) { $0 + $1.otherRowCount }),
        ]
        var end: Int = 0
        parts = counts.map { part, count in
            end += count
            return (part, end - count..<end)
        }
        rowCount = end
    }

    /// Writes these rows in the open transaction. With the last one, the file has the state of `target`.
    ///
    /// - Returns: The end of what it has written. That is a little above `rows` if they end within a bucket of a trie.
    func write(_ rows: Range<Int>) throws(StorageError) -> Int {
        var end: Int = rows.upperBound
        for (part, all) in parts where all.overlaps(rows) {
            let shared: Range<Int> = rows.clamped(to: all)
            let range: Range<Int> = shared.lowerBound - all.lowerBound..<shared.upperBound - all.lowerBound
            switch part {
            case .accounts: try writeAccounts(range)
            case .slotIDs: try numberSlots(range)
            case .slots: try writeSlots(range)
            case .nodes: end = max(end, try all.lowerBound + writeNodes(range))
            case .transactions: try writeTransactions(range)
            case .addresses: try writeAddresses(range)
            case .blocks: try writeCodeAndLogs(range)
            }
        }
        if rows.upperBound == rowCount {
            try tables.meta.remove(.flushHeight)
            try tables.meta.set(.stateHeight, target.height)
            try tables.meta.set(.stateRoot, target.root.hex)
            try tables.trieHistory.writeCheckpoint(at: target.height, root: target.root)
        } else if rows.lowerBound == 0 {
            try tables.meta.set(.flushHeight, target.height)
        }
        return end
    }

    /// Entries with the same key stay in the order of their blocks.
    private func sortedEntries<Key: Comparable>(_ keys: (RecentBlock) -> [Key]) -> [Entry<Key>] {
        var entries: [Entry<Key>] = []
        for (number, block) in blocks.enumerated() {
            for (index, key) in keys(block).enumerated() {
                entries.append(Entry(key: key, block: number, index: index))
            }
        }
        entries.sort { $0.key < $1.key }
        return entries
    }

    private func writeAccounts(_ range: Range<Int>) throws(StorageError) {
        let entries: [Entry<Address>] = accounts
        for row in range {
            let block: RecentBlock = blocks[entries[row].block]
            let change: StateChanges.AccountChange = block.changes.accounts[entries[row].index]
            try tables.history.write(change, at: block.height)
            guard row + 1 == entries.count || entries[row + 1].key != entries[row].key else { continue }
            try tables.state.write(change.after, at: change.address)
        }
    }

    private func numberSlots(_ range: Range<Int>) throws(StorageError) {
        let entries: [Entry<StateStore.StorageKey>] = slots
        // The numbers of a failed transaction are void.
        slotIDs.removeSubrange(range.lowerBound...)
        slotOrder = []
        for row in range {
            let key: StateStore.StorageKey = entries[row].key
            let isRepeated: Bool = row > 0 && entries[row - 1].key == key
            slotIDs.append(try isRepeated ? slotIDs[row - 1] : tables.state.slotID(key.address, key.slot))
        }
    }

    private func writeSlots(_ range: Range<Int>) throws(StorageError) {
        let entries: [Entry<StateStore.StorageKey>] = slots
        let ids: [Int64] = slotIDs
        if slotOrder.isEmpty { slotOrder = ids.indices.sorted { (ids[$0], $0) < (ids[$1], $1) } }
        for row in slotOrder[range] {
            let block: RecentBlock = blocks[entries[row].block]
            let change: StateChanges.StorageChange = block.changes.storage[entries[row].index]
            try tables.history.write(change, id: ids[row], at: block.height)
            guard row + 1 == ids.count || ids[row + 1] != ids[row] else { continue }
            try tables.state.write(change.after, at: change.address, change.slot, id: ids[row])
        }
    }

    private func writeNodes(_ range: Range<Int>) throws(StorageError) -> Int {
        let moment: Height = target.moment
        let segment: Int64 = try tables.trieHistory.segment(for: moment, rowCount: nodes.count)
        return try tries.write(range, over: tables.state) { [tables] columns, old, new throws(StorageError) in
            try tables.trieHistory.keep(old, at: columns, in: segment, below: moment, before: new)
            try tables.state.write(new, at: columns)
        }
    }

    private func writeTransactions(_ range: Range<Int>) throws(StorageError) {
        for entry in transactions[range] {
            let block: RecentBlock = blocks[entry.block]
            try tables.state.writeTransaction(
                prefix: entry.key, height: block.height, position: block.transactions[entry.index].position)
        }
    }

    private func writeAddresses(_ range: Range<Int>) throws(StorageError) {
        if addressSegment == nil { addressSegment = try tables.addresses.segment(forBlocksFrom: blocks[0].height) }
        if let addressSegment { try tables.addresses.insert(addresses[range], into: addressSegment) }
    }

    /// Writes them for each block whose first row is in `range`.
    private func writeCodeAndLogs(_ range: Range<Int>) throws(StorageError) {
        var row: Int = 0
        for block in blocks {
            defer { row += block.otherRowCount }
            guard range.contains(row) else { continue }
            for new in block.newCode { try tables.state.write(new.code, of: new.hash) }
            try tables.logs.insert(block.logAddresses, at: block.height)
        }
    }
}

extension RecentBlock {
    /// What it adds to a flush, apart from trie nodes, which blocks share.
    var rowCount: Int {
        changes.accounts.count + 2 * changes.storage.count + transactions.count + addressEntries.count + otherRowCount
    }

    /// For its code and logs. At least 1, so that no flush is empty.
    fileprivate var otherRowCount: Int {
        newCode.reduce(1 + logAddresses.count) { $0 + 1 + $1.code.count / Self.codeBytesPerRow }
    }

    /// This much code takes about as long to write as another row.
    private static let codeBytesPerRow: Int = 1_024
}
