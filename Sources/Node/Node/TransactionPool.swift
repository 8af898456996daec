public import Chain
public import EVM
public import Primitives
import Validation

/// Transactions that wait for a block, by sender and nonce. Those that could run one after the other from the
/// sender's next nonce on are pending; those behind a gap are queued.
///
/// Nonce and balance of a sender are what the last block left, whoever changed them: code can spend from an account
/// that lent it its name, and create contracts in that name (EIP-7702). So nothing is derived from what waits here.
///
/// Senders are kept in a dictionary, whose order differs from run to run: whatever walks through it either does not
/// depend on the order, or puts what it finds into one that has no ties.
public struct TransactionPool: Sendable {
    public let limits: PoolLimits
    var senders: [Address: PoolSender] = [:]
    var parties = PoolParties()
    private var byHash: [Hash32: PooledTransaction] = [:]
    /// How many waiting transactions carry an authorization of each account (EIP-7702).
    private var authorities: [Address: Int] = [:]
    private var arrivals: UInt64 = 0
    private let rules: TransactionRules
    /// Which to let go first; nil until somebody asks, and again after every block.
    var evictionOrder: EvictionOrder?

    /// Grows with every transaction that comes or goes.
    public private(set) var version: UInt64 = 0
    /// Transactions behind a gap.
    public private(set) var queuedCount = 0
    private(set) var slots = 0
    private(set) var blobTransactions: Set<Hash32> = []
    public private(set) var blobCount: Int = 0
    /// Of the next block, in peb per blob gas. A transaction with a lower cap waits, and so do its sender's later ones.
    public var blobBaseFee: UInt256 = 0
    /// How many of them are calls of the contract that changes time, on a chain for development: blocks come for those.
    private var orderCount = 0
    private let takesOrders: Bool
    private let takesKlaytn: Bool
    let removesRoles: Bool
    private let allowsSendersWithCode: Bool

    public init(rules: ChainRules, limits: PoolLimits = PoolLimits()) {
        self.rules = TransactionRules(rules)
        (takesOrders, takesKlaytn) = (rules.isForDevelopment, rules.hasKlaytnTransactions)
        removesRoles = rules.hasRoleRemoval
        (self.limits, allowsSendersWithCode) = (limits, rules.allowsSendersWithCode)
    }

    public var count: Int { byHash.count }
    /// Transactions that could run at once or one after the other.
    public var pendingCount: Int { count - queuedCount }
    public var isEmpty: Bool { byHash.isEmpty }

    public func contains(_ hash: Hash32) -> Bool { byHash[hash] != nil }

    func isCopy(_ hash: Hash32) -> Bool { byHash[hash]?.isCopy == true }

    /// The waiting transaction `hash`.
    public func transaction(_ hash: Hash32) -> SentTransaction? { byHash[hash]?.sent }

    /// The nonce after the sender's pending transactions; nil where nothing of it waits.
    public func nextNonce(of address: Address) -> UInt64? { senders[address]?.nextNonce }

    /// The nonce for a client's next transaction. A sender's own authorization (EIP-7702) uses one too. geth does not count
    /// that, and refuses a second transaction instead.
    func freeNonce(of address: Address, baseFee: UInt256, gasLimit: Gas) -> UInt64? {
        if let stuck = firstStuck(of: address, baseFee: baseFee, gasLimit: gasLimit) { return stuck.nonce }
        guard let sender = senders[address], !limits.isDefensive, authorities[address] != nil else {
            return nextNonce(of: address)
        }
        var nonce: UInt64 = sender.nonce
        while let pooled = sender.transaction(at: nonce) {
            nonce += 1
            guard pooled.authorities.contains(address) else { continue }
            for authorization in pooled.transaction.authorizations where authorization.nonce == nonce { nonce += 1 }
        }
        return nonce
    }

    /// The sender's first pending transaction that the next block would drop, and the funds that are left for its nonce.
    private func firstStuck(of address: Address, baseFee: UInt256, gasLimit: Gas) -> (nonce: UInt64, funds: UInt256)? {
        guard limits.dropsUnminable, let sender = senders[address] else { return nil }
        let feeCapMin: UInt256 = limits.dropsUnderpriced ? baseFee : 0
        let mayLackFunds: Bool = sender.cost > sender.balance && !mayReceiveFunds(address)
        guard mayLackFunds || sender.bounds.gasLimitMax > gasLimit || sender.bounds.feeCapMin < feeCapMin else {
            return nil
        }
        var funds: UInt256 = mayLackFunds ? sender.balance : .max
        for pooled in sender.pending {
            let transaction: Transaction = pooled.transaction
            guard pooled.cost <= funds, transaction.gasLimit <= gasLimit, transaction.maxFeePerGas >= feeCapMin else {
                return (pooled.nonce, funds)
            }
            funds = funds - min(transaction.value, funds)
        }
        return nil
    }

    /// Whether an affordable pending transaction pays the account, or calls a contract, which may do so.
    private func mayReceiveFunds(_ address: Address) -> Bool {
        senders.values.contains { sender in
            sender.pending.lazy.prefix { $0.cost <= sender.balance }.contains {
                $0.transaction.to == address || !$0.transaction.data.isEmpty
            }
        }
    }

    /// What the pool takes the account for; nil if no waiting transaction names it. A sender's code hash only tells
    /// whether it has code.
    func account(_ address: Address) -> Account? {
        if let party = parties[address] { return party.account ?? Account() }
        return senders[address].map {
            Account(nonce: $0.nonce, balance: $0.balance, codeHash: $0.isDelegated ? .zero : Account.emptyCodeHash)
        }
    }

    func isOrder(_ pooled: PooledTransaction) -> Bool {
        takesOrders && pooled.transaction.to == SystemAddress.development && pooled.blobCount == 0
    }

    /// Whether one of those could go into the next block.
    func hasOrder(baseFee: UInt256) -> Bool {
        orderCount > 0
            && senders.values.contains { sender in
                sender.pending.first.map { isOrder($0) && $0.transaction.maxFeePerGas >= baseFee } ?? false
            }
    }

    // MARK: In

    /// Takes `entry` or says why not; cheap checks first (faults.md R2).
    ///
    /// A full pool lets others go for it: first those behind a gap, then those that pay less; the cheapest first.
    ///
    /// - Returns: What has become pending by it, in the order of nonces: it and those that had waited for it; nothing
    ///   while it is queued.
    @discardableResult
    public mutating func add(
        _ entry: OfferedTransaction, in conditions: PoolConditions
    ) throws(PoolRefusal) -> [PooledTransaction] {
        let transaction = entry.sent.transaction
        if let known = byHash[transaction.hash] {
            // Others have told of it. From now on this node sees to it as well.
            if (conditions.isLocal && !known.isLocal) || (known.isCopy && !conditions.isCopy) {
                _ = insert(PooledTransaction(again: known, isLocal: conditions.isLocal), entry)
            }
            throw .alreadyKnown
        }
        let bytes = try check(entry.sent, in: conditions)
        guard entry.authorities.count <= limits.authorizationsMax,
            transaction.authorizations.count <= limits.authorizationsMax
        else {
            throw .tooManyAuthorizations(limit: limits.authorizationsMax, found: transaction.authorizations.count)
        }
        guard !entry.isFromContract || allowsSendersWithCode else { throw .senderIsContract(entry.sent.sender) }
        // A peer may have seen the sender arrive already, and so may this node before a rollback.
        if let home = entry.foreignHome, conditions.isLocal, !conditions.isRecalled {
            throw .foreignSender(entry.sent.sender, home)
        }
        guard let cost = transaction.costMax else {
            throw .insufficientFunds(balance: entry.account?.balance ?? .zero, need: .max)
        }
        let inherits: Bool = transaction.klaytn != nil || transaction.maxFeePerGas.isZero
        let pooled = PooledTransaction(
            entry, in: conditions, order: arrivals, cost: cost,
            slots: (bytes + limits.slotBytes - 1) / limits.slotBytes,
            replacing: inherits ? senders[entry.sent.sender]?.transaction(at: transaction.nonce) : nil)
        if takesKlaytn { try checkParties(of: pooled, entry) }
        let newcomer = try place(pooled, PoolSender(entry), baseFee: conditions.baseFee, gasLimit: conditions.gasLimit)
        let outbid: [PooledTransaction] = pooled.blobCount > 0 ? try blobVictims(for: newcomer) : []
        for victim in try victims(for: newcomer, baseFee: conditions.baseFee) { remove(victim) }
        for victim in outbid { remove(victim) }
        arrivals += 1
        return insert(pooled, entry)
    }

    /// What can be said without the sender's account. Returns the bytes of the envelope.
    private func check(_ sent: SentTransaction, in conditions: PoolConditions) throws(PoolRefusal) -> Int {
        let transaction: Transaction = sent.transaction
        // What it carries is counted first: encoding all of it is the greater work.
        let (data, limit) = (transaction.data.count, limits.envelopeBytesMax)
        let bytes = data <= limit ? transaction.envelope.count : data
        guard bytes <= limit else { throw .tooLarge(limit: limit, found: bytes) }
        do throws(TransactionError) {
            try rules.check(transaction, from: sent.sender)
        } catch {
            throw .impossible(error)
        }
        guard transaction.chainID != nil || limits.allowsUnprotected else { throw .unprotected }
        let gasLimit = conditions.gasLimit
        guard transaction.gasLimit <= gasLimit else { throw .exceedsBlockGasLimit(limit: gasLimit) }
        let tipMin: UInt256 = limits.tipMin ?? (transaction.maxFeePerGas.isZero ? 1 : 0)
        guard transaction.maxPriorityFeePerGas >= tipMin || conditions.waivesTip else {
            throw .tipTooLow(least: tipMin, found: transaction.maxPriorityFeePerGas)
        }
        return bytes
    }

    /// Checks `new` against what waits already, and tells what room it needs.
    private func place(
        _ new: PooledTransaction, _ unknown: PoolSender, baseFee: UInt256, gasLimit: Gas
    ) throws(PoolRefusal) -> Newcomer {
        let sender = senders[new.sender] ?? unknown
        guard new.nonce >= sender.nonce else { throw .nonceTooLow(expected: sender.nonce, found: new.nonce) }
        guard sender.balance >= new.cost || !limits.checksBalances && !isOrder(new) else {
            throw .insufficientFunds(balance: sender.balance, need: new.cost)
        }
        let old = sender.transaction(at: new.nonce)
        let isQueued = !sender.wouldBePending(new.nonce)
        // Without a budget, only the sum must not overflow.
        let hasBudget: Bool = limits.isDefensive && limits.checksBalances
        let all: UInt256 = sender.cost - (old?.cost ?? 0)
        let own: UInt256 = hasBudget ? sender.pendingCost - (isQueued ? 0 : old?.cost ?? 0) : all
        let others: UInt256 = own + min(parties.promised(by: new.sender), .max - own)
        let budget: UInt256 = hasBudget ? sender.balance : .max
        // The others' sum may be above a balance that has fallen since they came.
        guard others <= budget, new.cost <= budget - others, new.cost <= .max - all else {
            throw .overdraft(balance: sender.balance, waiting: others, cost: new.cost)
        }
        if let old {
            // The council may have lowered the gas limit below that of the old one.
            if !mayReplace(old, by: new), old.transaction.gasLimit <= gasLimit {
                guard let stuck = firstStuck(of: new.sender, baseFee: 0, gasLimit: gasLimit), stuck.nonce == new.nonce
                else { throw .replacementUnderpriced }
                // Otherwise two unaffordable transactions could replace each other without end.
                guard new.cost <= stuck.funds else { throw .insufficientFunds(balance: stuck.funds, need: new.cost) }
            }
        } else if sender.waiting.count >= limits.perSenderMax {
            throw .senderFull(limit: limits.perSenderMax)
        }
        if limits.isDefensive { try checkDelegation(of: sender, for: new) }
        let slotsLacking = slots + new.slots - (old?.slots ?? 0) - limits.slotsMax
        let lacksQueue = isQueued && old == nil && queuedCount >= limits.queuedMax
        // Where there is room nobody asks for the price.
        let price = slotsLacking > 0 || lacksQueue ? sender.leastPrice(with: new, baseFee: baseFee) : 0
        return Newcomer(
            transaction: new, isQueued: isQueued, price: price, slotsLacking: slotsLacking, lacksQueue: lacksQueue)
    }

    private func mayReplace(_ old: PooledTransaction, by new: PooledTransaction) -> Bool {
        let (cap, tip) = (new.transaction.maxFeePerGas, new.transaction.maxPriorityFeePerGas)
        // Two cancellations must not replace each other without end.
        if new.purpose == .cancel { return old.purpose != .cancel || cap > old.transaction.maxFeePerGas }
        // Where there are no fees, a tenth more is nothing more.
        if old.purpose == .cancel, cap <= old.bid.cap { return false }
        if !limits.isDefensive || limits.replacesAtAnyHigherPrice, cap > old.bid.cap { return true }
        guard new.replacedForFree.count <= PoolLimits.freeReplacementsMax,
            !old.replacedForFree.contains(new.transaction.hash)
        else { return false }
        let percent: UInt64 = old.blobCount > 0 ? limits.blobReplacementPercent : limits.replacementPercent
        return pays(cap, percent, moreThan: old.bid.cap) && pays(tip, percent, moreThan: old.bid.tip)
            && (new.blobCount == 0
                || pays(new.transaction.maxFeePerBlobGas, percent, moreThan: old.transaction.maxFeePerBlobGas))
    }

    private func pays(_ new: UInt256, _ percent: UInt64, moreThan old: UInt256) -> Bool {
        let (scaled, overflow) = old.multipliedReportingOverflow(by: UInt256(100 + percent))
        let (offered, overflowNew) = new.multipliedReportingOverflow(by: UInt256(100))
        return !overflow && !overflowNew && offered >= scaled
    }

    /// What an account has can be gone as soon as code may act in its name: so of such an account one transaction
    /// waits at a time, as in geth.
    private func checkDelegation(of sender: PoolSender, for new: PooledTransaction) throws(PoolRefusal) {
        if sender.isDelegated || authorities[new.sender] != nil {
            if sender.pendingCount == 0 {
                guard new.nonce == sender.nonce else { throw .delegatedOutOfOrder }
            } else if new.nonce >= sender.nonce + UInt64(sender.pendingCount) {
                throw .delegatedInFlight
            }
        }
        for authority in new.authorities where senders[authority].map({ $0.waiting.count > 1 }) ?? false {
            throw .authorityReserved(authority)
        }
    }

    private mutating func insert(_ new: PooledTransaction, _ entry: OfferedTransaction) -> [PooledTransaction] {
        let unknown = PoolSender(entry)
        parties.insert(new, known: entry.others)
        let next = senders[new.sender]?.nextNonce ?? unknown.nextNonce
        let ready = change(new.sender, orElse: unknown) { sender in sender.insert(new).map { [$0] } ?? [] }
        byHash[new.transaction.hash] = new
        slots += new.slots
        blobCount += new.blobCount
        if new.blobCount > 0 { blobTransactions.insert(new.transaction.hash) }
        if isOrder(new) { orderCount += 1 }
        for authority in new.authorities { authorities[authority, default: 0] += 1 }
        // In place of a pending one it is news itself.
        return new.nonce < next ? [new] : ready
    }

    // MARK: Out

    /// Drops what a new block has included or made impossible.
    ///
    /// - Parameters:
    ///   - accounts: The accounts that the block changed, as they are now; nil where one is gone.
    ///   - keys: What it changed in the storage of `SystemAddress.accountKeys`.
    /// - Returns: What has become pending by it.
    @discardableResult
    public mutating func update(
        accounts: [(address: Address, after: Account?)], keys: [StateChanges.StorageChange] = []
    ) -> [PooledTransaction] {
        evictionOrder = nil
        var ready: [PooledTransaction] = []
        // `unminable` then finds such a transaction together with its successors.
        let keepsUnaffordable: Bool = limits.dropsUnminable
        for (address, after) in accounts {
            ready += change(address) { sender in sender.settle(after, keepsUnaffordable: keepsUnaffordable) }
        }
        guard takesKlaytn else { return ready }
        settleParties(accounts, keys: keys)
        return ready.filter { $0.nonce < nextNonce(of: $0.sender) ?? 0 }
    }

    /// The pending transactions that their sender or such a block cannot afford, and those that need their nonces.
    func unminable(baseFee: UInt256, gasLimit: Gas) -> [Hash32] {
        senders.values.flatMap { sender in
            sender.pending.drop {
                $0.cost <= sender.balance && $0.transaction.maxFeePerGas >= baseFee
                    && $0.transaction.gasLimit <= gasLimit
            }
        }.sorted { $0.order < $1.order }.map(\.transaction.hash)
    }

    /// Adds the successors of these transactions, if the pool drops them too.
    func withSuccessors(_ hashes: [Hash32]) -> [Hash32] {
        guard limits.dropsUnminable else { return hashes }
        var seen: Set<Hash32> = []
        return hashes.flatMap { seen.contains($0) ? [] : sequence(from: $0).filter { seen.insert($0).inserted } }
    }

    /// The transactions that no block can include under these terms.
    func excluded(by terms: GasTerms) -> [Hash32] {
        senders.sorted { $0.key < $1.key }.flatMap { _, sender in
            sender.waiting.map(\.transaction)
                .filter { $0.gasLimit > terms.gasLimit ?? .max || $0.maxFeePerGas < terms.bounding(0) }.map(\.hash)
        }
    }

    /// Drops queued transactions whose time is over at `now`.
    public mutating func expire(at now: Duration) {
        guard queuedCount > 0 else { return }
        let lifetime = limits.queuedLifetime
        let late = senders.filter { $0.value.queued.contains { $0.arrival + lifetime <= now } }.map(\.key)
        for address in late {
            change(address) { sender in sender.dropQueued { $0.arrival + lifetime <= now } }
        }
    }

    /// Returns whether the pool had the transaction.
    @discardableResult
    mutating func remove(hash: Hash32) -> Bool {
        guard let transaction = byHash[hash] else { return false }
        remove(transaction)
        return true
    }

    mutating func remove(_ transaction: PooledTransaction) {
        change(transaction.sender) { sender in sender.remove(transaction) ? [transaction] : [] }
    }

    /// Changes a sender in place, and keeps all counts.
    ///
    /// - Parameters:
    ///   - unknown: The sender as it is where nothing of it waits yet; nil to do nothing then.
    ///   - body: Returns the transactions that it has taken out.
    /// - Returns: The transactions at and after what was the sender's next nonce that are pending now.
    @discardableResult
    private mutating func change(
        _ address: Address, orElse unknown: PoolSender? = nil, _ body: (inout PoolSender) -> [PooledTransaction]
    ) -> [PooledTransaction] {
        var place = senders.index(forKey: address)
        if place == nil, let unknown {
            senders[address] = unknown
            place = senders.index(forKey: address)
        }
        guard let place else { return [] }
        queuedCount -= senders.values[place].queuedCount
        let next = senders.values[place].nextNonce
        parties.count(senders.values[place].queued, asQueued: false)
        let gone = body(&senders.values[place])
        parties.count(senders.values[place].queued, asQueued: true)
        let ready = senders.values[place].pending(from: next)
        version += 1
        senders.values[place].revision = version
        queuedCount += senders.values[place].queuedCount
        if senders.values[place].waiting.isEmpty {
            senders.remove(at: place)
        } else {
            evictionOrder?.note(senders.values[place], of: address)
        }
        for transaction in gone { forget(transaction) }
        return ready
    }

    private mutating func forget(_ transaction: PooledTransaction) {
        byHash[transaction.transaction.hash] = nil
        slots -= transaction.slots
        blobCount -= transaction.blobCount
        if transaction.blobCount > 0 { blobTransactions.remove(transaction.transaction.hash) }
        parties.remove(transaction)
        if isOrder(transaction) { orderCount -= 1 }
        for authority in transaction.authorities {
            let left = (authorities[authority] ?? 0) - 1
            authorities[authority] = left > 0 ? left : nil
        }
    }
}
