import Chain
import EVM
import Primitives
import Validation

/// The fee payers and recipients of waiting transactions of Klaytn, as the last block left them.
struct PoolParties: Sendable {
    private struct Entry {
        var state: PartyState
        /// By so many transactions.
        var mentions: Int = 0
        /// The pool refuses a transaction with which this would overflow.
        var promised: UInt256 = 0
        /// The part of that which is behind a nonce gap.
        var queued: UInt256 = 0
    }

    private var entries: [Address: Entry] = [:]

    subscript(address: Address) -> PartyState? { entries[address]?.state }

    /// The fees of others' pending transactions that `payer` has signed for, in peb.
    func promised(by payer: Address) -> UInt256 { entries[payer].map { $0.promised - $0.queued } ?? 0 }

    func canAdd(_ promise: UInt256, of payer: Address) -> Bool { promise <= .max - (entries[payer]?.promised ?? 0) }

    /// Notes that these transactions are behind a nonce gap, or takes that back.
    mutating func count(_ transactions: ArraySlice<PooledTransaction>, asQueued: Bool) {
        guard !entries.isEmpty else { return }
        for pooled in transactions {
            guard let payer = pooled.transaction.feePayer, payer != pooled.sender, let old = entries[payer]?.queued
            else { continue }
            entries[payer]?.queued = asQueued ? old + pooled.promise(of: payer) : old - pooled.promise(of: payer)
        }
    }

    /// - Parameter known: The states of those that nothing here names yet.
    mutating func insert(_ pooled: PooledTransaction, known: [Address: PartyState]) {
        for address in pooled.sent.otherParties {
            var entry = entries[address] ?? Entry(state: known[address] ?? PartyState())
            (entry.mentions, entry.promised) = (entry.mentions + 1, entry.promised &+ pooled.promise(of: address))
            entries[address] = entry
        }
    }

    mutating func remove(_ pooled: PooledTransaction) {
        for address in pooled.sent.otherParties {
            guard var entry = entries[address] else { preconditionFailure("whom a waiting transaction names is known") }
            (entry.mentions, entry.promised) = (entry.mentions - 1, entry.promised &- pooled.promise(of: address))
            entries[address] = entry.mentions > 0 ? entry : nil
        }
    }

    /// Takes over what a block has left of an account. True where that may be the end of a transaction that names it.
    mutating func settle(_ address: Address, _ account: Account?) -> Bool {
        guard let old = entries[address] else { return false }
        entries[address]?.state.account = account
        return old.promised > account?.balance ?? 0
            || (old.state.account?.hasCode == true) != (account?.hasCode == true)
    }

    /// The same of a word of its key.
    mutating func settle(_ address: Address, _ change: StateChanges.StorageChange) -> Bool {
        entries[address]?.state.key.note(change.after, in: change.slot)
        return entries[address] != nil
    }
}

/// The state as a waiting transaction will find it: that of the head, after the earlier ones of its sender.
struct PoolForecast: PartyReader {
    private let sender: Address
    private var key: StoredKey
    /// Of the sender and what it creates, those that have code.
    private var contracts: Set<Address>
    private let parties: PoolParties
    private let offered: [Address: PartyState]

    /// - Parameter offered: The states of accounts that `parties` may not know.
    init(for address: Address, _ sender: PoolSender, _ parties: PoolParties, offered: [Address: PartyState] = [:]) {
        (self.sender, key, self.parties, self.offered) = (address, sender.key, parties, offered)
        contracts = sender.isDelegated ? [address] : []
    }

    /// Goes on behind a transaction of the sender.
    mutating func pass(_ pooled: PooledTransaction, removesRoles: Bool) {
        key = key.after(pooled.transaction, removesRoles: removesRoles)
        if let created = pooled.created { contracts.insert(created) }
    }

    func state(of account: Address) -> PartyState { parties[account] ?? offered[account] ?? PartyState() }

    func key(of account: Address) throws(Never) -> StoredKey { account == sender ? key : state(of: account).key }

    func hasCode(_ account: Address) throws(Never) -> Bool {
        contracts.contains(account) || state(of: account).account?.hasCode == true
    }
}

extension SentTransaction {
    /// The accounts beside its sender on whose state its validity depends, each once.
    var otherParties: [Address] {
        guard let fields = transaction.klaytn?.fields else { return [] }
        return [fields.feePayer, fields.to == fields.feePayer ? nil : fields.to].compactMap { $0 == sender ? nil : $0 }
    }
}
