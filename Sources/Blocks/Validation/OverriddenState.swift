public import Chain
import Crypto
public import EVM
public import Primitives

/// What a sequence of overrides does to the state. Blocks, the transaction pool and JSON-RPC all read it from here.
public struct OverriddenState: Sendable {
    private struct Fields {
        var balance: UInt256?
        var addedBalance: UInt256 = 0
        var nonce: UInt64?
        var codeHash: Hash32?
        var words: [UInt256: UInt256] = [:]
    }

    private var accounts: [Address: Fields] = [:]
    private var codes: [Hash32: Bytes] = [:]

    public init(_ overrides: [Override] = []) {
        for entry in overrides { add(entry.change) }
    }

    public mutating func add(_ change: Override.Change) {
        switch change {
        case .balance(let address, let peb):
            accounts[address, default: Fields()].balance = peb
            accounts[address, default: Fields()].addedBalance = 0
        case .addedBalance(let address, let peb):
            let sum = Self.sum(accounts[address]?.addedBalance ?? 0, peb)
            accounts[address, default: Fields()].addedBalance = sum
        case .nonce(let address, let nonce): accounts[address, default: Fields()].nonce = nonce
        case .code(let address, let code):
            let hash = keccak256(code)
            (accounts[address, default: Fields()].codeHash, codes[hash]) = (hash, code)
        case .storage(let address, let slot, let value): accounts[address, default: Fields()].words[slot] = value
        case .miningMode(let mode):
            add(.storage(SystemAddress.development, slot: Override.miningModeSlot, value: UInt256(mode.number)))
        default: break
        }
    }

    public var isEmpty: Bool { accounts.isEmpty }

    /// In ascending order.
    public var addresses: [Address] { accounts.keys.sorted() }

    /// The storage slots of the account that are overridden, in ascending order.
    public func slots(of address: Address) -> [UInt256] { accounts[address]?.words.keys.sorted() ?? [] }

    /// Nil if the slot is not overridden.
    public func storage(_ address: Address, _ slot: UInt256) -> UInt256? { accounts[address]?.words[slot] }

    /// Whether any slot of the account is set to a value other than zero.
    public func writesStorage(of address: Address) -> Bool {
        accounts[address]?.words.values.contains { !$0.isZero } ?? false
    }

    /// Nil if no override sets this code.
    public func code(_ hash: Hash32) -> Bytes? { codes[hash] }

    /// The account after the overrides.
    ///
    /// An account with storage but neither code nor nonce gets the nonce 1. Otherwise EIP-161 could delete it and leave
    /// its storage behind.
    ///
    /// - Parameter hadStorage: Whether it had any storage before.
    public func account<Failure>(
        _ address: Address, before: Account?, hadStorage: () throws(Failure) -> Bool
    ) throws(Failure) -> Account? {
        guard let fields = accounts[address] else { return before }
        let old = before ?? Account()
        var account = Account(
            nonce: fields.nonce ?? old.nonce, balance: Self.sum(fields.balance ?? old.balance, fields.addedBalance),
            codeHash: fields.codeHash ?? old.codeHash)
        if account.nonce == 0, !account.hasCode {
            var hasStorage = writesStorage(of: address)
            if !hasStorage, old.nonce > 0 || old.hasCode { hasStorage = try hadStorage() }
            if hasStorage { account.nonce = 1 }
        }
        return account.isEmpty ? nil : account
    }

    private static func sum(_ one: UInt256, _ other: UInt256) -> UInt256 {
        let (sum, overflow) = one.addingReportingOverflow(other)
        return overflow ? .max : sum
    }
}

extension Journal {
    /// Applies the overrides of the block with `header`, and gives the history contract the hashes of the run before
    /// it. It must be the first thing that the journal does.
    mutating func apply(_ cheats: BlockCheats, of header: Header) throws(State.Failure) {
        try apply(cheats.overrides)
        // BLOCKHASH reaches 256 blocks back. The opening call stores the parent's hash.
        for distance in stride(from: 1, through: Int64(min(cheats.parentRun, 255)), by: 1) {
            try setStorage(
                SystemAddress.history, Predeploys.historySlot(of: header.number &- 1 &- UInt64(distance)),
                to: UInt256(EmptyRun.hash(header.parentHash, movedBy: -distance)))
        }
    }

    package mutating func apply(_ overrides: [Override]) throws(State.Failure) {
        let (overridden, base) = (OverriddenState(overrides), state)
        for address in overridden.addresses {
            let before = try account(address)
            let after = try overridden.account(address, before: before) { () throws(State.Failure) in
                try base.hasStorage(address)
            }
            if let hash = after?.codeHash, let code = overridden.code(hash) { try setCode(address, to: code) }
            try setAccount(address, to: after)
            for slot in overridden.slots(of: address) {
                if let value = overridden.storage(address, slot) { try setStorage(address, slot, to: value) }
            }
        }
    }
}
