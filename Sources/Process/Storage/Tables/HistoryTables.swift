internal import EVM
internal import Primitives

/// What each block changed: the value before it. With the latest state that gives every past one.
final class HistoryTables {
    private let path: String
    private let writeAccount, writeSlot: Statement
    private let accountAbove, slotAbove: Statement
    private let changedAccounts, changedSlots, nextSlot: Statement
    private let accountChangeBelow, slotChangeBelow: Statement
    private let forgetAccounts, forgetSlots: Statement
    private let emptySlots, readUnusedSlot, deleteSlot: Statement
    /// For each of the two tables: the height that a number of its oldest rows reach, and the deletion up to a height.
    private let pruning: [(reach: Statement, delete: Statement)]

    init(_ database: Database) {
        path = database.path
        writeAccount = database.prepare(
            """
            INSERT OR REPLACE INTO account_history(height, address, nonce, balance, code_hash, crc)
            VALUES (?1, ?2, ?3, ?4, ?5, ?6)
            """)
        writeSlot = database.prepare(
            "INSERT OR REPLACE INTO slot_history(height, id, value, crc) VALUES (?1, ?2, ?3, ?4)")
        accountAbove = database.prepare(
            """
            SELECT nonce, balance, code_hash, crc, height FROM account_history
            WHERE address = ?1 AND height > ?2 ORDER BY height LIMIT 1
            """)
        slotAbove = database.prepare(
            """
            SELECT value, crc, height FROM storage_history
            WHERE address = ?1 AND slot = ?2 AND height > ?3 ORDER BY height LIMIT 1
            """)
        changedAccounts = database.prepare(
            "SELECT DISTINCT address FROM account_history WHERE height > ?1 AND height <= ?2 LIMIT ?3")
        changedSlots = database.prepare(
            "SELECT DISTINCT address, slot FROM storage_history WHERE height > ?1 AND height <= ?2 LIMIT ?3")
        nextSlot = database.prepare(
            "SELECT slot FROM storage_history WHERE address = ?1 AND slot >= ?2 ORDER BY slot LIMIT 1")
        accountChangeBelow = database.prepare(
            "SELECT height FROM account_history WHERE height <= ?1 ORDER BY height DESC LIMIT 1 OFFSET ?2")
        slotChangeBelow = database.prepare(
            "SELECT height FROM slot_history WHERE height <= ?1 ORDER BY height DESC LIMIT 1 OFFSET ?2")
        forgetAccounts = database.prepare("DELETE FROM account_history WHERE height > ?1")
        forgetSlots = database.prepare("DELETE FROM slot_history WHERE height > ?1")
        emptySlots = database.prepare(
            """
            SELECT id FROM slot_history AS this WHERE height > ?1 AND height <= ?2
            AND NOT EXISTS (SELECT 1 FROM slot_values WHERE id = this.id)
            """)
        readUnusedSlot = database.prepare(
            "SELECT address, slot FROM slots WHERE id = ?1 AND NOT EXISTS (SELECT 1 FROM slot_history WHERE id = ?1)")
        deleteSlot = database.prepare("DELETE FROM slots WHERE id = ?1")
        pruning = ["account_history", "slot_history"].map { table in
            (
                database.prepare("SELECT height FROM \(table) WHERE height <= ?1 ORDER BY height LIMIT 1 OFFSET ?2"),
                database.prepare("DELETE FROM \(table) WHERE height <= ?1")
            )
        }
    }

    func write(_ change: StateChanges.AccountChange, at height: Height) throws(StorageError) {
        writeAccount.bind(1, height).bind(2, change.address)
        try writeAccount.bind(change.before, from: 3, of: change.address, at: height).run()
    }

    func write(_ change: StateChanges.StorageChange, id: Int64, at height: Height) throws(StorageError) {
        writeSlot.bind(1, height).bind(2, id)
        try writeSlot.bind(change.before, from: 3, of: change.address, change.slot, at: height).run()
    }

    /// Forgets what blocks above `height` have changed. Their values must be undone, and no flush under way.
    func forget(above height: Height) throws(StorageError) {
        let ids: Set<Int64> = try emptySlotIDs(above: height, through: .max >> 1)
        try forgetAccounts.bind(1, height).run()
        try forgetSlots.bind(1, height).run()
        try releaseUnused(ids) { _ in false }
    }

    /// Forgets what the oldest blocks up to `height` have changed: whole blocks, until a table has lost `rowsMax` rows.
    ///
    /// - Parameter isBeingFlushed: Such a slot keeps its number, which the flush may have read already.
    /// - Returns: The last of those blocks. Its state can still be read.
    func forget(
        through height: Height, rowsMax: Int, isBeingFlushed: (StateStore.StorageKey) -> Bool
    ) throws(StorageError) -> Height {
        var last = height
        for (reach, _) in pruning {
            last = try reach.bind(1, last).bind(2, Int64(rowsMax)).first { $0.uint64(0) } ?? last
        }
        let ids: Set<Int64> = try emptySlotIDs(above: 0, through: last)
        for (_, delete) in pruning { try delete.bind(1, last).run() }
        try releaseUnused(ids, except: isBeingFlushed)
        return last
    }

    /// The slots that these blocks have changed, and that are zero now.
    private func emptySlotIDs(above height: Height, through last: Height) throws(StorageError) -> Set<Int64> {
        var ids: Set<Int64> = []
        try emptySlots.bind(1, height).bind(2, last).rows { row in
            ids.insert(row.int64(0))
            return true
        }
        return ids
    }

    /// Deletes the numbers of those empty slots that have no history left.
    private func releaseUnused(_ ids: Set<Int64>, except isKept: (StateStore.StorageKey) -> Bool) throws(StorageError) {
        for id in ids.sorted() {
            let key: StateStore.StorageKey? = try readUnusedSlot.bind(1, id).first { row throws(StorageError) in
                StateStore.StorageKey(address: try row.address(0), slot: try row.word(1))
            }
            if let key, !isKept(key) { try deleteSlot.bind(1, id).run() }
        }
    }

    /// The account after block `height` if a stored block above it changed it; else nil: it is the latest one.
    func account(_ address: Address, at height: Height) throws(StorageError) -> Account?? {
        accountAbove.bind(1, address).bind(2, height)
        return try accountAbove.first { (row) throws(StorageError) -> Account? in
            try row.account(firstColumn: 0, of: address, at: row.uint64(4), path: path)
        }
    }

    /// As `account`, for a word of storage.
    func word(_ address: Address, _ slot: UInt256, at height: Height) throws(StorageError) -> UInt256? {
        slotAbove.bind(1, address).bind(2, word: slot).bind(3, height)
        return try slotAbove.first { (row) throws(StorageError) in
            try row.word(firstColumn: 0, of: address, slot, at: row.uint64(2), path: path)
        }
    }

    /// The slots of `address` that any block has changed, ascending by their encoding; at most `countMax`. Looks each
    /// up in the index, so that it does not matter how often they were changed.
    func slots(of address: Address, countMax: Int) throws(StorageError) -> [UInt256] {
        var found: [UInt256] = []
        var least: Bytes = []
        while found.count < countMax {
            nextSlot.bind(1, address).bind(2, least)
            let next = try nextSlot.first { (row) throws(StorageError) in
                (slot: try row.word(0), encoding: row.bytes(0))
            }
            guard let next else { break }
            found.append(next.slot)
            // Nothing lies between these bytes and the same with a zero behind them.
            least = next.encoding + [0]
        }
        return found
    }

    /// The lowest height that can be reached from `height` by undoing no more than `changesMax` changes of accounts,
    /// and as many of words.
    func height(below height: Height, changesMax: Int) throws(StorageError) -> Height {
        var lowest: Height = 0
        for statement in [accountChangeBelow, slotChangeBelow] {
            statement.bind(1, height).bind(2, Int64(changesMax))
            lowest = max(lowest, try statement.first { (row) throws(StorageError) in row.uint64(0) } ?? 0)
        }
        return lowest
    }

    /// The accounts that blocks above `height` up to `last` changed, each once; at most `countMax`.
    func accountsChanged(
        above height: Height, through last: Height, countMax: Int
    ) throws(StorageError) -> [Address] {
        try changedAccounts.bind(1, height).bind(2, last).bind(3, Int64(countMax)).addresses()
    }

    /// The words of storage that blocks above `height` up to `last` changed, each once; at most `countMax`.
    func slotsChanged(
        above height: Height, through last: Height, countMax: Int
    ) throws(StorageError) -> [(address: Address, slot: UInt256)] {
        var found: [(address: Address, slot: UInt256)] = []
        changedSlots.bind(1, height).bind(2, last).bind(3, Int64(countMax))
        try changedSlots.rows { (row) throws(StorageError) in
            found.append((address: try row.address(0), slot: try row.word(1)))
            return true
        }
        return found
    }
}
