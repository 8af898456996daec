package import EVM
package import Primitives

/// The accounts in a range of addresses, each with all of its storage.
package struct StatePage: Sendable {
    package typealias Word = (slot: UInt256, value: UInt256)

    /// It may be empty although further pages follow.
    package private(set) var accounts: [(address: Address, account: Account)] = []
    /// In ascending order of slot, without zeros.
    package private(set) var storage: [Address: [Word]] = [:]
    /// Where the next page starts. Nil for the last page.
    package private(set) var next: Address?
    private let start: Address

    /// The page as the state tables have it.
    fileprivate init(from start: Address, in database: Database, rowsMax: Int, slotsMax: Int) throws(StorageError) {
        self.start = start
        let path: String = database.path
        try database.prepare(
            "SELECT address, nonce, balance, code_hash, crc FROM account_rows WHERE address >= ?1 ORDER BY address"
        ).bind(1, start).rows { row throws(StorageError) in
            let address: Address = try row.address(0)
            if accounts.count >= rowsMax {
                next = address
            } else if let account = try row.account(firstColumn: 1, of: address, at: 0, path: path) {
                accounts.append((address, account))
            }
            return next == nil
        }
        var (owner, words, count): (Address, [Word], Int) = (start, [], 0)
        func finishOwner() {
            // The table's keys have no leading zeros, so their order is not that of the numbers.
            if !words.isEmpty { storage[owner] = words.sorted { $0.slot < $1.slot } }
            (count, words) = (count + words.count, [])
        }
        try database.prepare(
            "SELECT address, slot, value, crc FROM storage_rows WHERE address >= ?1 ORDER BY address, slot"
        ).bind(1, start).rows { row throws(StorageError) in
            let address: Address = try row.address(0)
            if address != owner {
                finishOwner()
                if count >= rowsMax, covers(address) { next = address }
                guard covers(address) else { return false }
                owner = address
            }
            guard words.count < slotsMax else { throw .tooMany("slots of \(address)", countMax: slotsMax) }
            let slot: UInt256 = try row.word(1)
            words.append((slot, try row.word(firstColumn: 2, of: address, slot, at: 0, path: path)))
            return true
        }
        finishOwner()
        if let next { accounts.removeLast(accounts.count - accounts.partitionIndex(notBelow: { $0.address < next })) }
    }

    package func covers(_ address: Address) -> Bool { address >= start && next.map { address < $0 } ?? true }

    /// Replaces values within the page's range. Nil removes an account, and zero a slot.
    package mutating func overlay(accounts changed: [Address: Account?], words: [Address: [UInt256: UInt256]]) {
        if !changed.isEmpty {
            accounts.removeAll { changed.keys.contains($0.address) }
            accounts += changed.compactMap { address, account in account.map { (address, $0) } }
            accounts.sort { $0.address < $1.address }
        }
        for (address, values) in words where !values.isEmpty {
            var merged: [Word] = storage.removeValue(forKey: address) ?? []
            merged.removeAll { values[$0.slot] != nil }
            merged += values.compactMap { $1.isZero ? nil : ($0, $1) }
            if !merged.isEmpty { storage[address] = merged.sorted { $0.slot < $1.slot } }
        }
    }
}

extension StoreView {
    /// The state after block `height` from the address `start` on, in ascending order.
    ///
    /// - Parameter rowsMax: The page ends with the account at which it has read this many accounts or slots.
    /// - Throws: `.tooMany` if an account has more than `slotsMax` slots, or later blocks have more changes than that.
    package func statePage(at height: Height, from start: Address, rowsMax: Int, slotsMax: Int) throws(StorageError)
        -> StatePage
    {
        try checkState(at: height)
        var page: StatePage = try .init(from: start, in: tables.database, rowsMax: rowsMax, slotsMax: slotsMax)
        var (accounts, words): ([Address: Account?], [Address: [UInt256: UInt256]]) = ([:], [:])
        for block in recent where block.height <= height {
            let changes: StateChanges = block.changes
            for change in changes.accounts[changes.accounts.partitionIndex(notBelow: { $0.address < start })...] {
                guard page.covers(change.address) else { break }
                accounts[change.address] = .some(change.after)
            }
            for change in changes.storage[changes.storage.partitionIndex(notBelow: { $0.address < start })...] {
                guard page.covers(change.address) else { break }
                words[change.address, default: [:]][change.slot] = change.after
            }
        }
        if height < historyHeight {
            let addresses: [Address] = try tables.history.accountsChanged(
                above: height, through: historyHeight, countMax: slotsMax + 1)
            let slots: [(address: Address, slot: UInt256)] = try tables.history.slotsChanged(
                above: height, through: historyHeight, countMax: slotsMax + 1)
            guard max(addresses.count, slots.count) <= slotsMax else {
                throw .tooMany("changes after block \(height)", countMax: slotsMax)
            }
            for address in addresses where page.covers(address) {
                accounts[address] = .some(try account(address, at: height))
            }
            for (address, slot) in slots where page.covers(address) {
                words[address, default: [:]][slot] = try storage(address, slot, at: height)
            }
        }
        page.overlay(accounts: accounts, words: words)
        return page
    }
}
