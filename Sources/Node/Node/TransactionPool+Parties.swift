import Chain
import EVM
import Primitives
import Validation

// What Klaytn's transactions add to a pool: a second balance, and a validity that others can end.
extension TransactionPool {
    /// Checks keys and recipient of `new`, and that its fee payer can keep all its promises.
    func checkParties(of new: PooledTransaction, _ entry: OfferedTransaction) throws(PoolRefusal) {
        let sender = senders[new.sender] ?? PoolSender(entry)
        // What is in a block already is told so, whichever key has signed it.
        guard new.nonce >= sender.nonce else { return }
        var forecast = PoolForecast(for: new.sender, sender, parties, offered: entry.others)
        if sender.hasPrepared {
            for earlier in sender.waiting where earlier.isPreparation && earlier.nonce < new.nonce {
                forecast.pass(earlier, removesRoles: removesRoles)
            }
        }
        if let breach = forecast.breach(by: new.transaction, from: new.sender) { throw .breach(breach) }
        if new.purpose == .accountUpdate {
            let updates = sender.waiting.count { $0.purpose == .accountUpdate && $0.nonce != new.nonce }
            guard updates < limits.updatesPerSenderMax else { throw .tooManyUpdates(limit: limits.updatesPerSenderMax) }
        }
        guard let payer = new.transaction.feePayer, payer != new.sender else { return }
        let (balance, share) = (forecast.state(of: payer).balance, new.promise(of: payer))
        let replaced: PooledTransaction? = sender.wouldBePending(new.nonce) ? sender.transaction(at: new.nonce) : nil
        let others = reserved(of: payer) - (replaced?.promise(of: payer) ?? 0)
        guard others <= balance, share <= balance - others, parties.canAdd(share, of: payer) else {
            throw .feePayerOverdraft(payer, balance: balance, waiting: others, cost: share)
        }
    }

    /// What an account's pending transactions and the fees that it has signed for may take from it, in peb.
    private func reserved(of account: Address) -> UInt256 {
        let promised: UInt256 = parties.promised(by: account)
        return promised + min(senders[account]?.pendingCost ?? 0, .max - promised)
    }

    /// Takes over what a block has done to keys, fee payers and recipients, and drops what cannot run for it.
    mutating func settleParties(_ accounts: [(address: Address, after: Account?)], keys: [StateChanges.StorageChange]) {
        var (suspects, concernsAll): (Set<Address>, Bool) = ([], false)
        for change in keys {
            guard let owner = StoredKey.owner(of: change.slot) else { continue }
            senders[owner]?.key.note(change.after, in: change.slot)
            suspects.insert(owner)
            if parties.settle(owner, change) { concernsAll = true }
        }
        for (address, after) in accounts {
            if let sender = senders[address], sender.hasPrepared || sender.hasBeenDelegated { suspects.insert(address) }
            if parties.settle(address, after) { concernsAll = true }
        }
        for address in concernsAll ? senders.keys.sorted() : suspects.sorted() {
            for hash in withSuccessors(hopeless(of: address).map(\.transaction.hash)).reversed() { remove(hash: hash) }
        }
    }

    private func hopeless(of address: Address) -> [PooledTransaction] {
        guard let sender = senders[address] else { return [] }
        var forecast = PoolForecast(for: address, sender, parties)
        return sender.waiting.filter { pooled in
            let transaction = pooled.transaction
            let isCovered =
                transaction.feePayer.map { pooled.promise(of: $0) <= forecast.state(of: $0).balance } ?? true
            guard isCovered, forecast.breach(by: transaction, from: address) == nil else { return true }
            forecast.pass(pooled, removesRoles: removesRoles)
            return false
        }
    }
}
