package import Primitives

/// What code has read, also in calls that failed. It does not depend on what earlier transactions have loaded.
package struct ReadLog {
    /// The accounts that an opcode has named or created, in the order of first mention.
    package private(set) var accounts: [Address] = []
    /// Those whose balance has decided something.
    package private(set) var balances: [Address] = []
    /// The operand of a BLOCKHASH whose result the chain does not know.
    package internal(set) var unknownBlock: Height?
    /// An estimate of the bytes that these reads add to the block's witness.
    package private(set) var weight: Int = 0
    private let weightMax: Int
    private var seen: (accounts: Set<Address>, balances: Set<Address>, codes: Set<Hash32>) = ([], [], [])

    /// About five full trie nodes. An account counts twice, because a shard also looks it up in its directory.
    private static let slotWeight: Int = 2_560
    package static let accountWeight: Int = 2 * slotWeight

    /// - Parameter weightMax: Beyond this, every open call runs out of gas.
    package init(weightMax: Int) { self.weightMax = weightMax }

    package var isExhausted: Bool { weight > weightMax }

    mutating func note(account: Address) {
        guard seen.accounts.insert(account).inserted else { return }
        accounts.append(account)
        weight += Self.accountWeight
    }

    mutating func note(balance account: Address) {
        if seen.balances.insert(account).inserted { balances.append(account) }
    }

    mutating func note(code hash: Hash32, bytes: Int) { if seen.codes.insert(hash).inserted { weight += bytes } }

    mutating func noteColdSlot() { weight += Self.slotWeight }
}

// These are out of line, because the interpreter's loop is sensitive to its size.
extension Overlay {
    @inline(never)
    var hasExhaustedReads: Bool { reads?.isExhausted == true }

    @inline(never)
    mutating func logAccount(_ index: Int) {
        let address: Address = accounts[index].address
        reads?.note(account: address)
    }

    @inline(never)
    mutating func logBalance(of index: Int) {
        let address: Address = accounts[index].address
        reads?.note(balance: address)
    }

    @inline(never)
    mutating func logCode(of index: Int, bytes: Int) {
        if reads != nil, let hash = accounts[index].current?.codeHash { reads?.note(code: hash, bytes: bytes) }
    }
}

extension Journal {
    /// Continues with `log`, or without any, and returns the one that was kept until now.
    package mutating func replaceReadLog(with log: ReadLog?) -> ReadLog? {
        defer { overlay.reads = log }
        return overlay.reads
    }

    /// For code that a native contract has read. Returns whether the log has room for it.
    package mutating func logRead(ofCode hash: Hash32, bytes: Int) -> Bool {
        overlay.reads?.note(code: hash, bytes: bytes)
        return !overlay.hasExhaustedReads
    }
}
