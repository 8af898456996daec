internal import EVM
public import Forgery
public import Primitives

extension StoreView {
    /// What a block of this chain has changed in the stored state. Nil if the chain lacks the block.
    ///
    /// - Throws: `.tooMany` if that is more than a claim may have.
    public func changes(ofBlock hash: Hash32) throws(StorageError) -> StateClaim? {
        guard let height = try height(of: hash), height > 0, height <= stateHeight else { return nil }
        try checkState(at: height - 1)
        let limit: Int = StateClaim.entriesMax
        let known: StateChanges? = recent.first { $0.height == height }?.changes
        let (addresses, slots): ([Address], [(address: Address, slot: UInt256)]) =
            if let known { (known.accounts.map(\.address), known.storage.map { ($0.address, $0.slot) }) } else {
                try (
                    tables.history.accountsChanged(above: height - 1, through: height, countMax: limit + 1),
                    tables.history.slotsChanged(above: height - 1, through: height, countMax: limit + 1)
                )
            }
        guard addresses.count + slots.count <= limit else { throw .tooMany("changes", countMax: limit) }
        var claim: StateClaim = .init()
        for address in addresses {
            let after: Account? = try account(address, at: height)
            claim.accounts[address] = .some(after)
            guard let after, after.hasCode, claim.code.count < StateClaim.codesMax,
                try account(address, at: height - 1)?.codeHash != after.codeHash,
                case let bytes = try code(after.codeHash), bytes.count <= StateClaim.codeBytesMax
            else { continue }
            claim.code.append(bytes)
        }
        for (address, slot) in slots {
            claim.storage[.init(slot, of: address)] = try storage(address, slot, at: height)
        }
        return claim
    }

    /// What `ChainStore.setForgery` has stored.
    public func forgery(ofBlock hash: Hash32) throws(StorageError) -> Bytes? { try tables.meta.forgery(ofBlock: hash) }
}
