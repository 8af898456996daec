internal import Chain
internal import Crypto
internal import EVM
internal import Primitives
internal import Trie

/// Deletes the slots that version 0.1.0 kept after a SELFDESTRUCT before Cancun, if only an access list had named them.
///
/// The state root does not include such a slot, and no block could be built that writes it.
struct StaleSlots {
    private let database: Database
    private let view: StoreView
    private let root: Hash32
    private let laterChanges: Statement

    /// - Parameter root: Of the state in the file, which is that after block `height`.
    init(in database: Database, _ tables: Tables, height: Height, root: Hash32) {
        (self.database, self.root) = (database, root)
        view = StoreView(tables: tables, recent: [], flushedHeight: height)
        laterChanges = database.prepare(
            """
            SELECT height FROM account_history WHERE address = ?1
            AND height > (SELECT coalesce(max(height), 0) FROM storage_history WHERE address = ?1 AND slot = ?2)
            ORDER BY height
            """)
    }

    /// It runs once for each store, in one transaction.
    func delete(report: (String) -> Void) throws(StorageError) {
        let tables: Tables = view.tables
        guard try tables.meta.height(.staleSlots) == nil else { return }
        try database.transaction { () throws(StorageError) in
            var count: UInt64 = 0
            for address in try database.prepare("SELECT DISTINCT address FROM storage_rows").addresses() {
                for slot in try slotsOutsideTrie(of: address) {
                    // A rollback to before the SELFDESTRUCT restores the value from this row.
                    if let height = try destruction(of: address, afterWriteOf: slot) {
                        let value: UInt256 = try tables.state.word(address, slot)
                        try tables.history.write(
                            StateChanges.StorageChange(address: address, slot: slot, before: value, after: 0),
                            id: tables.state.slotID(address, slot), at: height)
                    }
                    try tables.state.write(0, at: address, slot)
                    count += 1
                }
            }
            try tables.meta.set(.staleSlots, count)
            if count > 0 { report("deleting \(count.counted("storage slot")) of destroyed contracts") }
        }
    }

    private func slotsOutsideTrie(of address: Address) throws(StorageError) -> [UInt256] {
        let slots: [UInt256] = try view.tables.state.slots(of: address, countMax: .max)
        let owner: Hash32 = keccak256(address)
        guard let leaf = try value(of: owner, root: root, owner: nil) else { return slots }
        let storageRoot: Hash32 = try view.decodeLeaf(leaf, of: address).storageRoot
        var found: [UInt256] = []
        for slot in slots where try value(of: keccak256(slot.hash), root: storageRoot, owner: owner) == nil {
            found.append(slot)
        }
        return found
    }

    private func value(of key: Hash32, root: Hash32, owner: Hash32?) throws(StorageError) -> Bytes? {
        let tries = try StoredTries(latestIn: view)
        return try inLedgerTerms { () throws(TrieFailure<StorageError>) in
            try MerkleTrie.value(of: key, root: root, owner: owner, source: tries)
        }
    }

    /// The block that has removed the account. Nil if its history was pruned.
    private func destruction(of address: Address, afterWriteOf slot: UInt256) throws(StorageError) -> Height? {
        var found: Height?
        try laterChanges.bind(1, address).bind(2, slot.minimalBytes).rows { (row) throws(StorageError) in
            if try view.account(address, at: row.uint64(0)) == nil { found = row.uint64(0) }
            return found == nil
        }
        return found
    }
}
