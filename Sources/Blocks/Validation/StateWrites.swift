public import EVM
public import Primitives

/// New values for accounts and slots. Unlike `StateChanges`, they do not say what they replace.
public struct StateWrites: Sendable {
    /// The value is nil for an account that is deleted.
    public private(set) var accounts: [Address: Account?] = [:]
    public private(set) var words: [Address: [UInt256: UInt256]] = [:]
    /// Accounts whose slots are zero unless `words` has them.
    public private(set) var cleared: Set<Address> = []

    public init() {}

    public init(_ changes: StateChanges) { append(changes) }

    public mutating func set(_ account: Account?, at address: Address) { accounts[address] = .some(account) }

    public mutating func set(_ word: UInt256, in slot: UInt256, of address: Address) {
        words[address, default: [:]][slot] = word
    }

    public mutating func clearStorage(of address: Address) {
        cleared.insert(address)
        words[address] = nil
    }

    public mutating func append(_ changes: StateChanges) {
        for address in changes.destroyed { clearStorage(of: address) }
        for change in changes.accounts { set(change.after, at: change.address) }
        for change in changes.storage { set(change.after, in: change.slot, of: change.address) }
    }

    /// These writes, and then `later`.
    public func followed(by later: StateWrites) -> StateWrites {
        var all: StateWrites = self
        all.cleared.formUnion(later.cleared)
        for address in later.cleared.sorted() { all.words[address] = nil }
        all.accounts.merge(later.accounts) { $1 }
        all.words.merge(later.words) { $0.merging($1) { $1 } }
        return all
    }

    /// Nil if the slot keeps the value that it had.
    public func word(in slot: UInt256, of address: Address) -> UInt256? {
        words[address]?[slot] ?? (cleared.contains(address) ? 0 : nil)
    }

    /// The difference that the writes make to `state`. An account that does not exist afterwards has no storage, as in
    /// the tries. `destroyed` lists the accounts whose slots change from zero.
    public func changes<State: StateReader>(to state: State) throws(State.Failure) -> StateChanges {
        var (accountChanges, storage): ([StateChanges.AccountChange], [StateChanges.StorageChange]) = ([], [])
        var destroyed: Set<Address> = cleared
        for address in accounts.keys.sorted() {
            let (before, after): (Account?, Account?) = (try state.account(address), accounts[address] ?? nil)
            guard before != after else { continue }
            accountChanges.append(.init(address: address, before: before, after: after))
            if after == nil { destroyed.insert(address) }
        }
        for (address, slots) in words.sorted(by: { $0.key < $1.key }) {
            let owner: Account? = if let written = accounts[address] { written } else { try state.account(address) }
            guard owner != nil else { continue }
            for (slot, after) in slots.sorted(by: { $0.key < $1.key }) {
                let before: UInt256 = cleared.contains(address) ? 0 : try state.storage(address, slot)
                if before != after { storage.append(.init(address: address, slot: slot, before: before, after: after)) }
            }
        }
        return StateChanges(accounts: accountChanges, storage: storage, destroyed: destroyed.sorted())
    }
}
