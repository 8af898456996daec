package import Chain
package import EVM
package import Primitives
internal import Synchronization

/// Reads single values of the sealed chain. Those that are not cached share a read transaction, which ends at the latest
/// when the session is released. No lock is held between reads.
package final class StateSession: Sendable {
    private let reader: StoreReader
    private let cache: HeadCache
    private let hasRead: Atomic<Bool> = Atomic(false)

    package init(_ reader: StoreReader, cache: HeadCache) { (self.reader, self.cache) = (reader, cache) }

    deinit { if hasRead.load(ordering: .relaxed) { reader.closeView() } }

    package func account(_ address: Address, at height: Height) throws(StorageError) -> Account? {
        try cache.value(at: height, isState: true) { content -> Account?? in
            content.accounts[address]
        } keep: {
            $0.keep($1, at: address)
        } read: { () throws(StorageError) in
            try read(at: height) { open throws(StorageError) in try open.view.account(address, at: height) }
        }
    }

    package func storage(_ address: Address, _ slot: UInt256, at height: Height) throws(StorageError) -> UInt256 {
        let key: HeadCache.Slot = .init(address: address, slot: slot)
        return try cache.value(at: height, isState: true) {
            $0.words[key]
        } keep: {
            $0.keep($1, in: key)
        } read: { () throws(StorageError) in
            try read(at: height) { open throws(StorageError) in try open.storage(address, slot, at: height) }
        }
    }

    package func code(_ hash: Hash32) throws(StorageError) -> Bytes {
        guard hash != Account.emptyCodeHash else { return [] }
        return try cache.value(at: 0, isState: false) {
            $0.codes[hash]
        } keep: {
            $0.keep($1, of: hash)
        } read: { () throws(StorageError) in
            try read(at: reader.headHeight) { open throws(StorageError) in try open.view.code(hash) }
        }
    }

    /// Nil above the head.
    package func terms(at height: Height, under rules: ChainRules) throws(StorageError) -> BlockTerms? {
        try cache.value(at: height, isState: false) { content -> BlockTerms?? in
            content.terms[height].map { .some($0) }
        } keep: {
            $0.keep($1, at: height)
        } read: { () throws(StorageError) in
            try reader.read { view throws(StorageError) -> BlockTerms? in
                if let head = try view.head(at: height) { return BlockTerms(head.header, head.extension.amendments) }
                return try view.run(containing: height)
                    .map { BlockTerms($0.derivedHeader(at: height, under: rules), $0.extension.amendments) }
            }
        }
    }

    private func read<Value: Sendable>(at height: Height, _ body: @Sendable (OpenView) throws(StorageError) -> Value)
        throws(StorageError) -> Value
    {
        hasRead.store(true, ordering: .relaxed)
        return try reader.readInOpenView(at: height, body)
    }
}
