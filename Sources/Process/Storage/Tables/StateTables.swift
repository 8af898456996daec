internal import Chain
internal import Crypto
internal import EVM
internal import Journals
internal import Primitives
internal import Trie

/// The latest state as of `meta.state_height`: accounts, storage, code, trie nodes, and where transactions stand.
final class StateTables {
    let path: String
    private let readAccount, writeAccount, deleteAccount, readAddresses: Statement
    private let readSlot, writeSlot, deleteSlot, readSlots, readWords: Statement
    private let readSlotID, addSlot: Statement
    private let readCode, writeCode: Statement
    private let readNode, writeNode, deleteNode: Statement
    private let readAccountNode, writeAccountNode, deleteAccountNode: Statement
    private let readTransaction, writeTransaction, deleteTransaction, readPrefixes: Statement
    /// False for a file from before version 6.
    private var hasAccountTrieTable: Bool = true

    init(_ database: Database) {
        path = database.path
        readAccount = database.prepare("SELECT nonce, balance, code_hash, crc FROM account_rows WHERE address = ?1")
        writeAccount = database.prepare(
            "INSERT OR REPLACE INTO account_rows(address, nonce, balance, code_hash, crc) VALUES (?1, ?2, ?3, ?4, ?5)")
        deleteAccount = database.prepare("DELETE FROM account_rows WHERE address = ?1")
        readAddresses = database.prepare("SELECT address FROM account_rows LIMIT ?1")
        readSlot = database.prepare("SELECT value, crc FROM storage_rows WHERE address = ?1 AND slot = ?2")
        readSlotID = database.prepare("SELECT id FROM slots WHERE address = ?1 AND slot = ?2")
        addSlot = database.prepare("INSERT INTO slots(address, slot) VALUES (?1, ?2)")
        writeSlot = database.prepare("INSERT OR REPLACE INTO slot_values(id, value, crc) VALUES (?1, ?2, ?3)")
        deleteSlot = database.prepare("DELETE FROM slot_values WHERE id = ?1")
        readSlots = database.prepare("SELECT slot FROM storage_rows WHERE address = ?1 LIMIT ?2")
        readWords = database.prepare(
            "SELECT slot, value, crc FROM storage_rows WHERE address = ?1 AND slot >= ?2 ORDER BY slot")
        readCode = database.prepare("SELECT code FROM code WHERE hash = ?1")
        writeCode = database.prepare("INSERT OR IGNORE INTO code(hash, code) VALUES (?1, ?2)")
        readNode = database.prepare("SELECT node FROM trie_rows WHERE owner = ?1 AND path = ?2")
        writeNode = database.prepare("INSERT OR REPLACE INTO trie_rows(owner, path, node) VALUES (?1, ?2, ?3)")
        deleteNode = database.prepare("DELETE FROM trie_rows WHERE owner = ?1 AND path = ?2")
        readAccountNode = database.prepare("SELECT node FROM account_trie_rows WHERE id = ?1")
        writeAccountNode = database.prepare(
            "INSERT OR REPLACE INTO account_trie_rows(id, path, node) VALUES (?1, ?2, ?3)")
        deleteAccountNode = database.prepare("DELETE FROM account_trie_rows WHERE id = ?1")
        readTransaction = database.prepare(
            "SELECT height, position FROM transactions WHERE hash_prefix = ?1 ORDER BY height, position")
        readPrefixes = database.prepare("SELECT hash_prefix FROM transactions LIMIT ?1")
        writeTransaction = database.prepare(
            "INSERT OR IGNORE INTO transactions(hash_prefix, height, position) VALUES (?1, ?2, ?3)")
        deleteTransaction = database.prepare(
            "DELETE FROM transactions WHERE hash_prefix = ?1 AND height = ?2 AND position = ?3")
    }

    /// Lets a connection that cannot migrate read the state of a file from before version 6.
    func useEarlierTables(of database: Database) throws(StorageError) {
        try database.execute("PRAGMA query_only = OFF; \(Schema.earlierStateTables) PRAGMA query_only = ON")
        hasAccountTrieTable = false
    }

    // MARK: Accounts

    func account(_ address: Address) throws(StorageError) -> Account? {
        readAccount.bind(1, address)
        return try readAccount.first { (row) throws(StorageError) in
            try row.account(firstColumn: 0, of: address, at: 0, path: path)
        } ?? nil
    }

    func write(_ account: Account?, at address: Address) throws(StorageError) {
        if let account {
            writeAccount.bind(1, address)
            try writeAccount.bind(account, from: 2, of: address, at: 0).run()
        } else {
            try deleteAccount.bind(1, address).run()
        }
    }

    /// The addresses of at most `countMax` accounts.
    func addresses(countMax: Int) throws(StorageError) -> [Address] {
        try readAddresses.bind(1, Int64(countMax)).addresses()
    }

    // MARK: Storage

    func word(_ address: Address, _ slot: UInt256) throws(StorageError) -> UInt256 {
        readSlot.bind(1, address).bind(2, word: slot)
        return try readSlot.first { (row) throws(StorageError) in
            try row.word(firstColumn: 0, of: address, slot, at: 0, path: path)
        } ?? .zero
    }

    /// The rows of `address` from `slot` on, ascending by the encoding of their slots.
    func words(of address: Address, from slot: UInt256, countMax: Int) throws(StorageError) -> [(
        slot: UInt256, word: UInt256
    )] {
        var found: [(slot: UInt256, word: UInt256)] = []
        found.reserveCapacity(countMax)
        try readWords.bind(1, address).bind(2, word: slot).rows { (row) throws(StorageError) in
            let slot: UInt256 = try row.word(0)
            found.append((slot, try row.word(firstColumn: 1, of: address, slot, at: 0, path: path)))
            return found.count < countMax
        }
        return found
    }

    /// The slots of `address` that hold something, ascending by their encoding; at most `countMax`.
    func slots(of address: Address, countMax: Int) throws(StorageError) -> [UInt256] {
        var found: [UInt256] = []
        readSlots.bind(1, address).bind(2, Int64(countMax))
        try readSlots.rows { (row) throws(StorageError) in
            found.append(try row.word(0))
            return true
        }
        return found
    }

    /// The number of a slot, which gets one if it has none. `HistoryTables` takes it back once no row needs it.
    func slotID(_ address: Address, _ slot: UInt256) throws(StorageError) -> Int64 {
        if let id = try readSlotID.bind(1, address).bind(2, word: slot).first({ $0.int64(0) }) { return id }
        return try addSlot.bind(1, address).bind(2, word: slot).insertRow()
    }

    func write(_ value: UInt256, at address: Address, _ slot: UInt256) throws(StorageError) {
        try write(value, at: address, slot, id: slotID(address, slot))
    }

    func write(_ value: UInt256, at address: Address, _ slot: UInt256, id: Int64) throws(StorageError) {
        if value.isZero {
            try deleteSlot.bind(1, id).run()
        } else {
            try writeSlot.bind(1, id).bind(value, from: 2, of: address, slot, at: 0).run()
        }
    }

    // MARK: Code

    func code(_ hash: Hash32) throws(StorageError) -> Bytes? {
        readCode.bind(1, hash)
        guard let code = try readCode.first({ (row) throws(StorageError) in row.bytes(0) }) else { return nil }
        guard keccak256(code) == hash else {
            throw .corrupted(path: path, what: "code", expected: hash.hex, found: keccak256(code).hex)
        }
        return code
    }

    func write(_ code: Bytes, of hash: Hash32) throws(StorageError) {
        try writeCode.bind(1, hash).bind(2, code).run()
    }

    // MARK: Trie nodes

    /// The node or bucket at `key`, unchecked: what it must hash to is known to who asks.
    func node(_ key: TrieKey) throws(StorageError) -> Bytes? {
        try node(at: key.columns)
    }

    func node(at columns: TrieColumns) throws(StorageError) -> Bytes? {
        if hasAccountTrieTable, let id = columns.accountTrieID {
            return try readAccountNode.bind(1, id).first { $0.bytes(0) }
        }
        readNode.bind(1, columns.owner).bind(2, columns.path)
        return try readNode.first { (row) throws(StorageError) in row.bytes(0) }
    }

    func write(_ node: Bytes?, at columns: TrieColumns) throws(StorageError) {
        if let id = columns.accountTrieID {
            guard let node else { return try deleteAccountNode.bind(1, id).run() }
            try writeAccountNode.bind(1, id).bind(2, columns.path).bind(3, node).run()
        } else if let node {
            try writeNode.bind(1, columns.owner).bind(2, columns.path).bind(3, node).run()
        } else {
            try deleteNode.bind(1, columns.owner).bind(2, columns.path).run()
        }
    }

    // MARK: Transactions

    /// Where transactions stand whose hash starts like `hash`: nearly always one or none.
    func candidates(for hash: Hash32) throws(StorageError) -> [(height: Height, position: Int)] {
        var found: [(height: Height, position: Int)] = []
        readTransaction.bind(1, hash.word0)
        try readTransaction.rows { (row) throws(StorageError) in
            found.append((height: row.uint64(0), position: Int(row.int64(1))))
            return found.count < Self.candidatesMax
        }
        return found
    }

    /// The hash prefixes of at most `countMax` rows.
    func transactionPrefixes(countMax: Int) throws(StorageError) -> [UInt64] {
        var found: [UInt64] = []
        try readPrefixes.bind(1, Int64(countMax)).rows { (row) throws(StorageError) in
            found.append(row.uint64(0))
            return true
        }
        return found
    }

    /// How many transactions with one prefix are looked at: making two of them alike takes 2³² hashes.
    private static let candidatesMax = 64

    func writeTransaction(prefix: UInt64, height: Height, position: Int) throws(StorageError) {
        try writeTransaction.bind(1, prefix).bind(2, height).bind(3, Int64(position)).run()
    }

    func forgetTransaction(prefix: UInt64, height: Height, position: Int) throws(StorageError) {
        try deleteTransaction.bind(1, prefix).bind(2, height).bind(3, Int64(position)).run()
    }
}

/// Where a node lies: its trie and its path in it.
struct TrieKey: QuicklyHashed {
    /// nil for the account trie, else the hash of the account's address.
    let owner: Hash32?
    let path: TriePath

    init(_ owner: Hash32?, _ path: TriePath) {
        self.owner = owner
        self.path = path
    }

    func hash(by keys: KeyHash) -> UInt64 {
        path.hash(by: keys) ^ (owner.map { keys.hash(UInt256($0), of: 1 << 8) } ?? 0)
    }

    var columns: TrieColumns { TrieColumns(self) }
}

/// A `TrieKey` as the table has it, in the table's order.
struct TrieColumns: Comparable {
    let owner: Bytes
    /// The nibbles first and their number last, so that a node lies beside its children: a leaf and the branches
    /// above it are rewritten together, most often on one page.
    let path: Bytes
    /// The first eight bytes of `path`, which nearly always decide the order.
    let pathPrefix: UInt64

    /// The storage of block hashes (EIP-2935) changes in every block, so its rows have a short owner.
    static let blockHashOwner = keccak256(SystemAddress.history)
    static let abbreviatedOwner: Bytes = [0]

    /// The longest `path` of a node in `account_trie_rows`: ten nibbles and their number. Few nodes lie deeper.
    static let shortPathBytesMax: Int = 6

    init(_ key: TrieKey) {
        var bytes = key.path.bytes
        let count = bytes.removeFirst()
        bytes.append(count)
        self.init(owner: key.owner == Self.blockHashOwner ? Self.abbreviatedOwner : key.owner?.bytes ?? [], path: bytes)
    }

    init(owner: Bytes, path: Bytes) {
        (self.owner, self.path) = (owner, path)
        var prefix: UInt64 = 0
        for index in 0..<min(8, path.count) { prefix |= UInt64(path[index]) << (56 - 8 * index) }
        pathPrefix = prefix
    }

    /// Its key in `account_trie_rows`, or nil if it belongs in `trie_rows`. It is `path`, padded with zeros. That is unique,
    /// because only the root's path ends with a zero.
    var accountTrieID: UInt64? {
        owner.isEmpty && path.count <= Self.shortPathBytesMax ? pathPrefix >> (64 - 8 * Self.shortPathBytesMax) : nil
    }

    static func < (left: TrieColumns, right: TrieColumns) -> Bool {
        guard left.owner == right.owner else { return left.owner.lexicographicallyPrecedes(right.owner) }
        guard left.pathPrefix == right.pathPrefix else { return left.pathPrefix < right.pathPrefix }
        return left.path.lexicographicallyPrecedes(right.path)
    }
}

// Rows of accounts and words look alike in the state and in its history.
extension Statement {
    /// Binds nonce, balance, code hash and checksum to four parameters from `index` on.
    @discardableResult
    func bind(_ account: Account?, from index: Int32, of address: Address, at height: Height) -> Statement {
        if let account {
            bind(index, account.nonce).bind(index + 1, word: account.balance)
        } else {
            bindNull(index).bindNull(index + 1)
        }
        if let account, account.hasCode { bind(index + 2, account.codeHash) } else { bindNull(index + 2) }
        return bind(index + 3, Self.checksum(account, of: address, at: height))
    }

    /// Reads four columns from `column` on: nonce, balance, code hash and checksum.
    func account(
        firstColumn column: Int32, of address: Address, at height: Height, path: String
    ) throws(StorageError) -> Account? {
        var account: Account?
        if !isNull(column) {
            account = Account(nonce: uint64(column), balance: try word(column + 1))
            if !isNull(column + 2) { account?.codeHash = try hash(column + 2) }
        }
        guard uint64(column + 3) == Self.checksum(account, of: address, at: height) else {
            throw .corrupted(
                path: path, what: "account \(address)", expected: "checksum \(uint64(column + 3))",
                found: "\(Self.checksum(account, of: address, at: height))")
        }
        return account
    }

    /// Binds value and checksum to two parameters from `index` on.
    @discardableResult
    func bind(
        _ value: UInt256, from index: Int32, of address: Address, _ slot: UInt256, at height: Height
    ) -> Statement {
        bind(index, word: value)
        return bind(index + 1, Self.checksum(value, of: address, slot, at: height))
    }

    /// Reads two columns from `column` on: value and checksum.
    func word(
        firstColumn column: Int32, of address: Address, _ slot: UInt256, at height: Height, path: String
    ) throws(StorageError) -> UInt256 {
        let value = try word(column)
        guard uint64(column + 1) == Self.checksum(value, of: address, slot, at: height) else {
            throw .corrupted(
                path: path, what: "slot \(slot) of \(address)", expected: "checksum \(uint64(column + 1))",
                found: "\(Self.checksum(value, of: address, slot, at: height))")
        }
        return value
    }

    private static func checksum(_ account: Account?, of address: Address, at height: Height) -> UInt64 {
        var checksum = Checksum()
        checksum.add(UInt256(address).hash)
        checksum.add(height)
        if let account {
            checksum.add(account.nonce)
            checksum.add(account.balance.hash)
            checksum.add(account.codeHash)
        }
        return UInt64(checksum.value)
    }

    private static func checksum(
        _ value: UInt256, of address: Address, _ slot: UInt256, at height: Height
    ) -> UInt64 {
        var checksum = Checksum()
        checksum.add(UInt256(address).hash)
        checksum.add(height)
        checksum.add(slot.hash)
        checksum.add(value.hash)
        return UInt64(checksum.value)
    }
}

extension Statement {
    /// The first column of every row.
    func addresses() throws(StorageError) -> [Address] {
        var found: [Address] = []
        try rows { (row) throws(StorageError) in
            found.append(try row.address(0))
            return true
        }
        return found
    }
}
