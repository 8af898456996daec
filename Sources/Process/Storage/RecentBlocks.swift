internal import Chain
internal import Crypto
internal import EVM
internal import Primitives
internal import Synchronization
internal import Trie
internal import Validation

/// What one block changed, kept in memory until the state tables have it. Shared with readers on other threads.
final class RecentBlock: Sendable {
    let height: Height
    /// The end of its run of empty blocks, which have its state too.
    let lastHeight: Height
    let stateRoot: Hash32
    let changes: StateChanges
    /// Includes the code of its overrides, which the parent's state shows even if a transaction has removed it again.
    let newCode: [StateChanges.NewCode]
    /// Its `indexEntries`, ascending.
    let transactions: [(prefix: UInt64, position: Int)]
    let logAddresses: Set<Address>
    let addressEntries: [AddressEntry]
    let accountTrie: TrieUpdate
    let storageTries: [StorageTrieUpdate]

    convenience init(_ block: ValidatedBlock) {
        self.init(
            block.number, block.block.transactions, block.receipts, block.storedChanges,
            Settlement(accountTrie: block.accountTrie, storageTries: block.storageTries),
            block.addressEntries, runLength: block.block.extension.runLength,
            overrides: block.block.extension.cheats.overrides)
    }

    init(
        _ height: Height, _ transactions: [Transaction], _ receipts: [Receipt], _ changes: StateChanges,
        _ settlement: Settlement, _ addressEntries: [AddressEntry],
        runLength: UInt64 = 0, overrides: [Override] = []
    ) {
        newCode =
            changes.code
            + overrides.compactMap { entry in
                guard case .code(_, let code) = entry.change, !code.isEmpty else { return nil }
                return StateChanges.NewCode(hash: keccak256(code), code: code)
            }
        self.addressEntries = addressEntries
        (lastHeight, logAddresses) = (height + runLength, receipts.logAddresses)
        (self.height, stateRoot, self.changes) = (height, settlement.stateRoot, changes)
        self.transactions = transactions.indexEntries.sorted { ($0.prefix, $0.position) < ($1.prefix, $1.position) }
        (accountTrie, storageTries) = (settlement.accountTrie, settlement.storageTries)
    }

    /// What a trie node takes in memory beside its bytes: key, heap block, room to grow.
    static let nodeOverheadBytes = 160

    /// About how much memory the block's changes take.
    var byteCount: Int {
        var nodes = accountTrie.nodes.reduce(0) { $0 + Self.nodeOverheadBytes + ($1.rlp?.count ?? 0) }
        for trie in storageTries {
            nodes += trie.update.nodes.reduce(0) { $0 + Self.nodeOverheadBytes + ($1.rlp?.count ?? 0) }
        }
        return nodes + MemoryLayout<StateChanges.AccountChange>.stride * changes.accounts.count
            + MemoryLayout<StateChanges.StorageChange>.stride * changes.storage.count
            + newCode.reduce(0) { $0 + $1.code.count } + 16 * transactions.count + 32 * logAddresses.count
            + MemoryLayout<AddressEntry>.stride * addressEntries.count
    }

    /// Calls `visit` for each trie node that the block wrote or, with nil, removed.
    func forEachNode(_ visit: (TrieKey, Bytes?) -> Void) {
        for (path, rlp) in accountTrie.nodes { visit(TrieKey(nil, path), rlp) }
        for trie in storageTries {
            for (path, rlp) in trie.update.nodes { visit(TrieKey(trie.owner, path), rlp) }
        }
    }

    func change(of address: Address) -> StateChanges.AccountChange? {
        let index = changes.accounts.partitionIndex(notBelow: { $0.address < address })
        guard index < changes.accounts.count, changes.accounts[index].address == address else { return nil }
        return changes.accounts[index]
    }

    func change(of address: Address, _ slot: UInt256) -> StateChanges.StorageChange? {
        let index = changes.storage.partitionIndex(notBelow: { ($0.address, $0.slot) < (address, slot) })
        guard index < changes.storage.count, changes.storage[index].address == address,
            changes.storage[index].slot == slot
        else { return nil }
        return changes.storage[index]
    }

    /// The slots of `address` that it changed.
    func slots(of address: Address) -> [UInt256] {
        let start = changes.storage.partitionIndex(notBelow: { $0.address < address })
        return changes.storage[start...].prefix { $0.address == address }.map(\.slot)
    }

    func code(_ hash: Hash32) -> Bytes? {
        newCode.first { $0.hash == hash }?.code
    }

    /// The positions of transactions whose hash starts like `hash`.
    func positions(of hash: Hash32) -> [Int] {
        transactions[transactions.partitionIndex(notBelow: { $0.prefix < hash.word0 })...]
            .prefix { $0.prefix == hash.word0 }
            .map(\.position)
    }

    /// The node that this block put at `key`: nil if it left the key alone, an inner nil if it took the node away.
    func node(_ key: TrieKey) -> Bytes?? {
        var update = accountTrie
        if let owner = key.owner {
            let index = storageTries.partitionIndex(notBelow: { $0.owner < owner })
            guard index < storageTries.count, storageTries[index].owner == owner else { return nil }
            update = storageTries[index].update
        }
        let index = update.nodes.partitionIndex(notBelow: { $0.path < key.path })
        guard index < update.nodes.count, update.nodes[index].path == key.path else { return nil }
        return .some(update.nodes[index].rlp)
    }
}

/// The blocks that the state tables do not have yet, ascending without gaps. Written by the owner of the store,
/// read by its readers.
final class RecentBlocks: Sendable {
    private struct Content {
        var blocks: [RecentBlock] = []
        /// The last block whose state is known.
        var stateHeight: Height
        /// How often the chain has gone back.
        var rollbackCount = 0
        /// Blocks above it are not in the file yet.
        var shownMax: Height = .max
        var window = HistoryWindow()
    }

    private let content: Mutex<Content>
    /// Knows every transaction of the blocks that have left the list.
    let flushedTransactions: TransactionFilter = .init()
    let undoCache: UndoCache = .init()

    init(above height: Height) {
        content = Mutex(Content(stateHeight: height))
    }

    var all: [RecentBlock] { content.withLock { $0.blocks } }

    /// Only the owner sets it.
    var window: HistoryWindow {
        get { content.withLock { $0.window } }
        set { content.withLock { $0.window = newValue } }
    }

    var count: Int { content.withLock { $0.blocks.count } }

    /// Those that readers may know of.
    var shown: [RecentBlock] {
        let (blocks, last) = content.withLock { ($0.blocks, $0.shownMax) }
        return last == .max ? blocks : blocks.filter { $0.height <= last }
    }

    /// As readers may know it.
    var stateHeight: Height { content.withLock { min($0.stateHeight, $0.shownMax) } }

    func hide(above height: Height) { content.withLock { $0.shownMax = height } }

    /// How often the chain has gone back: a list from before says nothing of a file from after.
    var rollbackCount: Int { content.withLock { $0.rollbackCount } }

    /// Replaces the list. Call it before the file is rolled back, and again if that fails.
    func replace(by blocks: [RecentBlock], stateHeight: Height) {
        content.withLock {
            $0.blocks = blocks
            $0.stateHeight = stateHeight
            $0.rollbackCount += 1
        }
    }

    func add(_ block: RecentBlock) {
        content.withLock {
            $0.blocks.append(block)
            $0.stateHeight = block.lastHeight
        }
    }

    /// To be called when the state tables have them: a reader that took the list before reads both, and both agree.
    func remove(through height: Height) {
        for block in all where block.height <= height { flushedTransactions.insert(block.transactions.map(\.prefix)) }
        content.withLock { $0.blocks.removeAll { $0.height <= height } }
    }
}

extension [RecentBlock] {
    /// What `find` returns for the newest block for which it returns something.
    func newest<Value>(_ find: (RecentBlock) -> Value?) -> Value? {
        for block in reversed() { if let value = find(block) { return value } }
        return nil
    }
}

extension [Transaction] {
    /// The first eight bytes of each hash by which one of them is found, with its position. One that has a fee payer is
    /// found by the sender's hash too.
    var indexEntries: [(prefix: UInt64, position: Int)] {
        indices.map { (self[$0].hash.word0, $0) }
            + indices.filter { self[$0].feePayer != nil }.map { (self[$0].senderHash.word0, $0) }
    }
}
