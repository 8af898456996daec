package import Chain
internal import EVM
internal import Primitives
internal import Synchronization

/// What the rules of a block and of the next one follow from.
package final class BlockTerms: Sendable {
    package let header: Header
    package let amendments: Amendments

    package init(_ header: Header, _ amendments: Amendments) { (self.header, self.amendments) = (header, amendments) }
}

/// Values that readers have found in the sealed state of the newest block that any of them has asked about.
///
/// The first reader of a later block applies the changes of the blocks in between, so the writer does no work for the cache.
/// The cache is emptied after a rollback, and if those changes are no longer in memory. A full table is emptied too.
/// Cheat codes, the origin of a fork and the limits of pruning are applied by its users.
package final class HeadCache: Sendable {
    static let accountsMax: Int = 3_072
    static let slotsMax: Int = 12_288
    static let codesMax: Int = 768
    static let codeBytesMax: Int = 2 << 20
    static let termsMax: Int = 12

    struct Slot: QuicklyHashed {
        let address: Address
        let slot: UInt256

        func hash(by keys: KeyHash) -> UInt64 { keys.hash(slot, of: keys.hash(address)) }
    }

    struct Content {
        fileprivate var rollbackCount: Int = 0
        fileprivate var height: Height = 0
        private(set) var accounts: [Address: Account?] = [:]
        private(set) var words: [Slot: UInt256] = [:]
        private(set) var codes: [Hash32: Bytes] = [:]
        private(set) var terms: [Height: BlockTerms] = [:]
        fileprivate var codeBytes: Int = 0

        mutating func keep(_ account: Account?, at address: Address) {
            if accounts.count >= accountsMax { accounts.removeAll(keepingCapacity: true) }
            accounts.updateValue(account, forKey: address)
        }

        mutating func keep(_ word: UInt256, in slot: Slot) {
            if words.count >= slotsMax { words.removeAll(keepingCapacity: true) }
            words[slot] = word
        }

        mutating func keep(_ code: Bytes, of hash: Hash32) {
            guard code.count <= codeBytesMax else { return }
            if codes.count >= codesMax || codeBytes + code.count > codeBytesMax { (codes, codeBytes) = ([:], 0) }
            if codes.updateValue(code, forKey: hash) == nil { codeBytes += code.count }
        }

        mutating func keep(_ found: BlockTerms?, at height: Height) {
            if terms.count >= termsMax { terms.removeAll(keepingCapacity: true) }
            terms[height] = found
        }

        fileprivate mutating func advance(to target: Height, through blocks: [RecentBlock]) {
            defer { height = target }
            let next: ArraySlice<RecentBlock> = blocks[blocks.partitionIndex(notBelow: { $0.lastHeight <= height })...]
                .prefix { $0.height <= target }
            let changeCount: Int = next.reduce(0) { $0 + $1.changes.accounts.count + $1.changes.storage.count }
            guard let first = next.first, let last = next.last, first.height <= height + 1, last.lastHeight >= target,
                changeCount <= changesPerValueMax * (accounts.count + words.count)
            else { return (accounts, words) = ([:], [:]) }
            for block in next {
                for change in block.changes.accounts {
                    if let index = accounts.index(forKey: change.address) { accounts.values[index] = change.after }
                }
                for change in block.changes.storage {
                    let slot: Slot = .init(address: change.address, slot: change.slot)
                    if let index = words.index(forKey: slot) { words.values[index] = change.after }
                }
            }
        }
    }

    /// Applying more changes than this for each cached value would cost more than reading the values again.
    private static let changesPerValueMax: Int = 64

    private let recent: RecentBlocks
    private let content: Mutex<Content> = Mutex(Content())

    /// It serves all readers of the same store.
    package init(of reader: StoreReader) { recent = reader.recent }

    /// Returns the cached value, or reads it and caches it unless the chain has changed meanwhile.
    ///
    /// - Parameter isState: Whether the value is valid only at `height`. Otherwise it is valid until a rollback.
    @inline(__always)
    func value<Value: Sendable>(
        at height: Height, isState: Bool, find: (borrowing Content) -> Value?, keep: (inout Content, Value) -> Void,
        read: () throws(StorageError) -> Value
    ) throws(StorageError) -> Value {
        let (known, rollbackCount): (Value?, Int?) = content.withLock { content in
            guard prepare(&content, for: height, isState: isState) else { return (nil, nil) }
            return (find(content), content.rollbackCount)
        }
        if let known { return known }
        let value: Value = try read()
        // If a rollback has begun that no reader has noticed, the next `prepare` discards the value.
        content.withLock { content in
            if content.rollbackCount == rollbackCount, !isState || content.height == height { keep(&content, value) }
        }
        return value
    }

    /// Returns whether the content now applies to `height`.
    private func prepare(_ content: inout Content, for height: Height, isState: Bool) -> Bool {
        let rollbackCount: Int = recent.rollbackCount
        if content.rollbackCount != rollbackCount { content = Content(rollbackCount: rollbackCount) }
        guard height > content.height else { return height == content.height || !isState }
        // During a rollback the file still has blocks above the new head.
        guard height <= recent.stateHeight else { return false }
        if isState { content.advance(to: height, through: recent.shown) }
        return recent.rollbackCount == rollbackCount
    }
}
