import Chain
import EVM
import Primitives
import Validation

/// The transaction pool together with its traffic: gossip to send, gossip received but postponed, and periodic upkeep.
struct Mempool: Sendable {
    /// Transactions are gossiped in batches, at most one in this time.
    static let gossipDelay = Duration.milliseconds(3)
    /// Transactions in one batch. Further ones are left to the other nodes that have them.
    static let gossipMax = 16_384
    /// Clients' transactions that no block has included are gossiped again this often.
    static let reminderPeriod = Duration.seconds(30)
    /// Transactions in one such reminder.
    static let reminderMax = 256
    /// Expired transactions are removed this often.
    static let expiryPeriod = Duration.seconds(60)

    private(set) var pool: TransactionPool
    /// See `Event.coalescing`.
    var isCoalescing: Bool = false
    private var lateChanges = LateChanges()
    private var expiryDue = Self.expiryPeriod
    private var reminderDue = Self.reminderPeriod
    /// The next batch. The peer is nil for a client's transaction.
    private var gossip: [(envelope: Bytes, from: PeerNumber?)] = []
    private var gossipDue: Duration = .zero
    private var copies = CopyLimiter()
    /// Nil unless a large block has precedence.
    private var postponed: PostponedGossip?

    init(rules: ChainRules, limits: PoolLimits) {
        pool = TransactionPool(rules: rules, limits: limits)
    }

    // MARK: The pool

    /// Returns the transactions that have become executable.
    mutating func add(
        _ entry: OfferedTransaction, in conditions: PoolConditions, overridden state: OverriddenState
    ) throws(PoolRefusal) -> [PooledTransaction] {
        try pool.add(lateChanges.current(entry).overridden(by: state), in: conditions)
    }

    /// Applies a sealed block's changes and returns the transactions that have become executable.
    ///
    /// - Parameter state: What the overrides do that are still pending.
    mutating func update(after changes: StateChanges, overridden state: OverriddenState) -> [PooledTransaction] {
        let keys = changes.storage.filter { $0.address == SystemAddress.accountKeys }
        lateChanges.add(changes.accounts, keys: keys)
        let accounts = changes.accounts.map { ($0.address, state.poolAccount($0.address, before: $0.after)) }
        return pool.update(accounts: accounts, keys: keys)
    }

    /// The same for overrides that have just become pending.
    mutating func update(after new: OverriddenState) -> [PooledTransaction] {
        let accounts = new.addresses.compactMap { address in
            pool.account(address).map { (address, new.poolAccount(address, before: $0)) }
        }
        return accounts.isEmpty ? [] : pool.update(accounts: accounts)
    }

    /// Returns whether the pool had the transaction.
    mutating func drop(_ hash: Hash32) -> Bool { pool.remove(hash: hash) }

    mutating func setBlobBaseFee(_ fee: UInt256) { pool.blobBaseFee = fee }

    mutating func expireIfDue(at now: Duration) {
        guard now >= expiryDue else { return }
        expiryDue = now + Self.expiryPeriod
        pool.expire(at: now)
    }

    // MARK: Outgoing gossip

    /// Adds a transaction to the next batch.
    ///
    /// - Returns: The time until the batch is due, if this transaction is its first.
    mutating func queueGossip(of transaction: Transaction, from peer: PeerNumber?, at now: Duration) -> Duration? {
        guard gossip.count < Self.gossipMax else { return nil }
        gossip.append((transaction.envelope, peer))
        return gossip.count == 1 ? max(gossipDue - now, .zero) : nil
    }

    var hasGossip: Bool { !gossip.isEmpty }

    mutating func takeGossip(at now: Duration) -> [(envelope: Bytes, from: PeerNumber?)] {
        defer { (gossip, gossipDue) = ([], now + Self.gossipDelay) }
        return gossip
    }

    /// Those of the clients' transactions that rangers get a copy of.
    mutating func admitCopies(_ envelopes: [Bytes], at now: Duration) -> [Bytes] { copies.admit(envelopes, at: now) }

    /// The envelopes to gossip again, once in each period. A batch is lost if its receiver is down or has a full pool.
    mutating func takeReminders(at now: Duration) -> [Bytes] {
        guard now >= reminderDue else { return [] }
        reminderDue = now + Self.reminderPeriod
        return pool.localTransactions(arrivedBefore: now - Self.reminderPeriod).prefix(Self.reminderMax).map(\.envelope)
    }

    // MARK: Incoming gossip

    var isPostponing: Bool { postponed != nil }

    mutating func beginPostponing() {
        precondition(!isPostponing, "postponed gossip would be lost")
        postponed = PostponedGossip()
    }

    /// Returns whether the limit is reached, so that postponing has to end now.
    mutating func postpone(_ envelopes: [Bytes], from peer: PeerNumber) -> Bool {
        precondition(postponed?.isFull == false, "gossip is not being postponed, or its limit was ignored")
        postponed?.append(envelopes, from: peer)
        return postponed?.isFull == true
    }

    /// Returns what was postponed; nil if gossip was not being postponed.
    mutating func endPostponing() -> PostponedGossip? { postponed.take() }

    mutating func dropPostponed() {
        postponed = nil
    }
}
