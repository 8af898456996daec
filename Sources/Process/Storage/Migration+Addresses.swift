internal import Chain
internal import EVM
internal import Primitives
internal import Validation

extension Migration {
    /// Fills the index by address. Blocks above the flushed state are indexed when they are executed again.
    ///
    /// Access lists are not stored, so the history of accounts says which blocks a search has to trace.
    static func indexAddresses(_ database: Database, _ context: Context) throws(StorageError) {
        let tables: Tables = .init(database)
        let last: Height = try tables.meta.state().0
        let pruned: Height = try tables.meta.height(.prunedHeight) ?? 0
        var pending: [AddressEntry] = []
        func writePending() throws(StorageError) {
            guard let segment = pending.first?.height else { return }
            context.report("indexing addresses, block \(segment) of \(last)")
            try tables.addresses.insert(pending.sortedByAddress()[...], into: segment)
            pending = []
        }
        var done: Height = 0
        while done < last, let height = try tables.blocks.heightWithBody(in: done + 1...last, isLowest: true) {
            done = height
            guard let receipts = try tables.blocks.receipts(at: height), !receipts.isEmpty else { continue }
            var block: BlockAddresses = .init(
                at: height, try tables.blocks.transactions(at: height, positions: Array(receipts.indices)),
                senders: try tables.blocks.senders(at: height) ?? [], receipts: receipts)
            if block.runsCode, height <= pruned {
                block.addUnknownChanges()
            } else if block.runsCode {
                block.add(untraced: try tables.accountChanges(at: height))
            }
            pending += block.entries
            if pending.count >= AddressIndexTable.segmentRows { try writePending() }
        }
        try writePending()
    }
}

extension Tables {
    fileprivate func accountChanges(at height: Height) throws(StorageError) -> [StateChanges.AccountChange] {
        try history.accountsChanged(above: height - 1, through: height, countMax: .max).map {
            address throws(StorageError) in
            let before: Account? = try history.account(address, at: height - 1) ?? nil
            if let after = try history.account(address, at: height) {
                return .init(address: address, before: before, after: after)
            }
            return .init(address: address, before: before, after: try state.account(address))
        }
    }
}
