import Chain
import EVM
import Primitives

/// What waits of one sender, and what the last block left of its account.
struct PoolSender: Sendable {
    private(set) var nonce: UInt64
    private(set) var balance: UInt256
    /// Whether it has lent its name to other code (EIP-7702).
    private(set) var isDelegated: Bool
    /// Whether it had at any time since something of it waits.
    private(set) var hasBeenDelegated: Bool
    var key: StoredKey
    /// Whether a preparation has waited, on which others may have counted.
    private(set) var hasPrepared: Bool = false
    /// Sorted by nonce, each nonce once.
    private(set) var waiting: [PooledTransaction] = []
    /// So many from the first on have the nonces from `nonce` on, without a gap.
    private(set) var pendingCount = 0
    /// What all that wait cost. The pool refuses a transaction with which this would overflow.
    private(set) var cost: UInt256 = 0
    /// Bounds for all transactions that it has had, which usually spare a search for one that cannot run.
    private(set) var bounds: (gasLimitMax: Gas, feeCapMin: UInt256) = (0, .max)
    /// The pool's version when it was last changed.
    var revision: UInt64 = 0

    init(_ entry: OfferedTransaction) {
        nonce = entry.account?.nonce ?? 0
        balance = entry.account?.balance ?? .zero
        (isDelegated, hasBeenDelegated, key) = (entry.isFromDelegated, entry.isFromDelegated, entry.key)
    }

    var pending: ArraySlice<PooledTransaction> { waiting.prefix(pendingCount) }
    var queued: ArraySlice<PooledTransaction> { waiting.dropFirst(pendingCount) }
    var queuedCount: Int { waiting.count - pendingCount }
    /// Only a transaction that can run holds funds.
    var pendingCost: UInt256 { queued.reduce(cost) { $0 - $1.cost } }
    var nextNonce: UInt64 { nonce + UInt64(pendingCount) }

    /// The pending transactions whose nonce is `nonce` or a higher one.
    func pending(from nonce: UInt64) -> [PooledTransaction] {
        nonce < nextNonce ? Array(pending.dropFirst(place(of: nonce))) : []
    }

    func transaction(at nonce: UInt64) -> PooledTransaction? {
        let place = place(of: nonce)
        return place < waiting.count && waiting[place].nonce == nonce ? waiting[place] : nil
    }

    func wouldBePending(_ nonce: UInt64) -> Bool { nonce <= nextNonce }

    /// What `new` and those that must run before it pay at least for a unit of gas: it comes no earlier than they.
    func leastPrice(with new: PooledTransaction, baseFee: UInt256) -> UInt256 {
        waiting.prefix(place(of: new.nonce)).reduce(new.price(baseFee: baseFee)) { min($0, $1.price(baseFee: baseFee)) }
    }

    /// The position of the first transaction with this nonce or a higher one.
    private func place(of nonce: UInt64) -> Int {
        // Nearly all are pending or come next, and are placed without a look at the others.
        if nonce <= nextNonce { return Int(max(nonce, self.nonce) - self.nonce) }
        var (low, high) = (pendingCount, waiting.count)
        while low < high {
            let middle = (low + high) / 2
            if waiting[middle].nonce < nonce { low = middle + 1 } else { high = middle }
        }
        return low
    }

    /// Puts the transaction where its nonce belongs. Returns the one that it replaces.
    mutating func insert(_ new: PooledTransaction) -> PooledTransaction? {
        let place = place(of: new.nonce)
        if new.isPreparation { hasPrepared = true }
        bounds = (
            max(bounds.gasLimitMax, new.transaction.gasLimit), min(bounds.feeCapMin, new.transaction.maxFeePerGas)
        )
        if place < waiting.count, waiting[place].nonce == new.nonce {
            let old = waiting[place]
            waiting[place] = new
            cost = cost - old.cost + new.cost
            return old
        }
        waiting.insert(new, at: place)
        cost = cost + new.cost
        extendPending()
        return nil
    }

    /// Whether it was there.
    mutating func remove(_ transaction: PooledTransaction) -> Bool {
        let place = place(of: transaction.nonce)
        guard place < waiting.count, waiting[place] === transaction else { return false }
        waiting.remove(at: place)
        cost = cost - transaction.cost
        pendingCount = min(pendingCount, place)
        return true
    }

    mutating func dropQueued(where isGone: (PooledTransaction) -> Bool) -> [PooledTransaction] {
        let gone = queued.filter(isGone)
        waiting = pending + queued.filter { !isGone($0) }
        for transaction in gone { cost = cost - transaction.cost }
        return gone
    }

    /// Takes over what a block has left of the account, and drops what cannot run any more.
    mutating func settle(_ account: Account?, keepsUnaffordable: Bool) -> [PooledTransaction] {
        let included = place(of: account?.nonce ?? 0)
        nonce = account?.nonce ?? 0
        balance = account?.balance ?? .zero
        isDelegated = account?.hasCode ?? false
        if isDelegated { hasBeenDelegated = true }
        var gone = Array(waiting.prefix(included))
        waiting.removeFirst(included)
        pendingCount = max(0, pendingCount - included)
        for transaction in gone { cost = cost - transaction.cost }
        // What all cost together is a bound of what each costs.
        if cost > balance, !keepsUnaffordable {
            let dear = waiting.filter { $0.cost > balance }
            if !dear.isEmpty {
                waiting.removeAll { $0.cost > balance }
                for transaction in dear { cost = cost - transaction.cost }
                gone += dear
                pendingCount = 0
            }
        }
        if pendingCount > 0, waiting[0].nonce != nonce { pendingCount = 0 }
        extendPending()
        return gone
    }

    private mutating func extendPending() {
        while pendingCount < waiting.count, waiting[pendingCount].nonce == nextNonce { pendingCount += 1 }
    }
}
