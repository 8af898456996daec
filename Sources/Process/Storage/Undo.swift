internal import Chain
internal import Crypto
internal import EVM
internal import Primitives
internal import Trie

/// Computes the tries of a past height from those of the next checkpoint and the history between them.
struct Undo {
    let view: StoreView
    let checkpoint: TrieHistoryTables.Checkpoint
    /// Not above the checkpoint.
    let height: Height

    struct Tries {
        let root: Hash32
        /// The nodes that differ from those of the checkpoint; nil where there was none.
        let nodes: [TrieKey: Bytes?]
    }

    /// - Throws: `.tooMany` where more than `changesMax` accounts and words have to be undone.
    func tries(changesMax: Int) throws(StorageError) -> Tries {
        let history = view.tables.history
        var accounts = try history.accountsChanged(
            above: height, through: checkpoint.height, countMax: changesMax + 1)
        let slots = try history.slotsChanged(above: height, through: checkpoint.height, countMax: changesMax + 1)
        guard accounts.count + slots.count <= changesMax else {
            throw .tooMany("changes to undo for block \(height)", countMax: changesMax)
        }
        var nodes: [TrieKey: Bytes?] = [:]
        var storageRoots: [Address: Hash32] = [:]
        for (address, slots) in Dictionary(grouping: slots, by: \.address) {
            accounts.append(address)
            let update = try storageTrie(of: address, slots: slots.map(\.slot))
            storageRoots[address] = update.root
            let owner = keccak256(address)
            for (path, rlp) in update.nodes { nodes[TrieKey(owner, path)] = .some(rlp) }
        }
        let update = try accountTrie(Set(accounts), storageRoots: storageRoots)
        for (path, rlp) in update.nodes { nodes[TrieKey(nil, path)] = .some(rlp) }
        return Tries(root: update.root, nodes: nodes)
    }

    private var source: StoredTries { StoredTries(at: checkpoint, in: view) }

    private func storageTrie(of address: Address, slots: [UInt256]) throws(StorageError) -> TrieUpdate {
        let owner = keccak256(address)
        let root = try inLedgerTerms { () throws(TrieFailure<StorageError>) in
            try MerkleTrie.value(of: owner, root: checkpoint.root, owner: nil, source: source)
        }.map { (leaf) throws(StorageError) in try view.decodeLeaf(leaf, of: address).storageRoot }
        let keyed = slots.map { (key: keccak256($0.hash), slot: $0) }.sorted { $0.key < $1.key }
        let words = try keyed.map { (_, slot) throws(StorageError) in try view.storage(address, slot, at: height) }
        return try inLedgerTerms { () throws(TrieFailure<StorageError>) in
            try MerkleTrie.update(
                root: root ?? MerkleTrie.emptyRoot, owner: owner, keys: keyed.map(\.key), source: source
            ) { (index, _) throws(TrieFailure<StorageError>) in words[index].isZero ? nil : words[index].rlp }
        }
    }

    private func accountTrie(
        _ addresses: Set<Address>, storageRoots: [Address: Hash32]
    ) throws(StorageError) -> TrieUpdate {
        let keyed = addresses.map { (key: keccak256($0), address: $0) }.sorted { $0.key < $1.key }
        let accounts = try keyed.map { (_, address) throws(StorageError) in
            try view.account(address, at: height)
        }
        return try inLedgerTerms { () throws(TrieFailure<StorageError>) in
            try MerkleTrie.update(
                root: checkpoint.root, owner: nil, keys: keyed.map(\.key), source: source
            ) { (index, old) throws(TrieFailure<StorageError>) in
                guard let account = accounts[index] else { return nil }
                let address = keyed[index].address
                let oldRoot = try old.map { (leaf) throws(TrieFailure<StorageError>) in
                    do throws(StorageError) { return try view.decodeLeaf(leaf, of: address).storageRoot } catch {
                        throw .unreadable(error)
                    }
                }
                return AccountLeaf(
                    nonce: account.nonce, balance: account.balance,
                    storageRoot: storageRoots[address] ?? oldRoot ?? MerkleTrie.emptyRoot,
                    codeHash: account.codeHash
                ).rlp
            }
        }
    }
}
