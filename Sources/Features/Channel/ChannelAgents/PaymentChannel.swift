import OffChain
package import Primitives

/// A lock in a channel, with what its holder has done about it.
package struct HeldLock: Hashable, Sendable {
    enum State: UInt64, CodedChoice {
        /// A sent lock that stands, or a received one about which nothing is decided.
        case open
        /// Its receiver has neither forwarded it nor asked for its secret, so the sender may remove it at once.
        case refused
        case forwarded, requested
        /// The target has counted the payment as received.
        case credited
    }

    let transfer: LockedTransfer
    /// Of the balance proof that has added it.
    let nonce: UInt64
    var state = State.open
    /// For a sent lock, this means that it must be paid.
    var secret: Hash32?
    /// At a hub: the channel that has the other lock of the same payment.
    var counterpart: ChannelID?
    var refusal: FailureReason?
    /// Retry intervals since the node started or the lock last changed. Not stored.
    var age = 0

    package var lock: HashLock { transfer.lock }
    package var hasSecret: Bool { secret != nil }
    var known: KnownSecret? { secret.map { KnownSecret(secret: $0, expiration: lock.expiration) } }
    /// An unhindered payment takes milliseconds, so this one has been held up.
    var isOverdue: Bool { age >= 2 }
}

extension HeldLock: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(transfer, nonce, state, CodedList(secret), CodedList(counterpart), CodedList(refusal))
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let optional: (CodedList<Hash32>, CodedList<ChannelID>, CodedList<FailureReason>)
        (transfer, nonce, state, optional.0, optional.1, optional.2) = try decoder.fields()
        (secret, counterpart) = (optional.0.elements.first, optional.1.elements.first)
        refusal = optional.2.elements.first
    }
}

/// One direction of a channel.
package struct ChannelSide: Hashable, Sendable {
    package var proof = BalanceProof()
    /// In the order of their nonces.
    package var locks: [HeldLock] = []
    /// The highest deposit that the chain has ever shown. After a rollback it may show less.
    package var deposit: UInt256 = 0
    package var withdrawal: ChannelWithdrawal?

    func position(of secrethash: Hash32) -> Int? { locks.firstIndex { $0.lock.secrethash == secrethash } }

    /// Takes the next nonce. The locksroot and the signature are outdated until the caller replaces them.
    ///
    /// - Returns: The entry for the channel's history, and the lock that the change removes.
    mutating func apply(_ change: BalanceChange) throws(MessageRejection) -> (
        entry: ProofHistoryEntry, removed: HeldLock?
    ) {
        var (transferred, locked) = (proof.balance.transferred, proof.balance.locked)
        var (added, removed): (HashLock?, HeldLock?)
        switch change {
        case .direct(_, let amount):
            guard !amount.isZero, amount <= ChannelLimits.amountMax else { throw .invalidAmount }
            transferred += amount
        case .lock(let transfer):
            guard !transfer.lock.amount.isZero, transfer.lock.amount <= ChannelLimits.amountMax else {
                throw .invalidAmount
            }
            guard locks.count < ChannelLimits.locksMax else { throw .tooManyLocks }
            guard position(of: transfer.lock.secrethash) == nil else { throw .duplicateLock }
            locks.append(HeldLock(transfer: transfer, nonce: proof.nonce + 1))
            added = transfer.lock
        case .unlock(_, let secret):
            guard let position = position(of: HashLock.secrethash(of: secret)) else { throw .unknownLock }
            transferred += locks[position].lock.amount
            removed = locks.remove(at: position)
        case .expire(let secrethash):
            guard let position = position(of: secrethash) else { throw .unknownLock }
            removed = locks.remove(at: position)
        }
        locked = locked + (added?.amount ?? 0) - (removed?.lock.amount ?? 0)
        proof.nonce += 1
        proof.balance = ChannelBalance(transferred: transferred, locked: locked, locksroot: .zero)
        let entry = ProofHistoryEntry(
            transferred: transferred, since: locks.first?.nonce ?? proof.nonce, added: added,
            removed: removed?.nonce ?? 0)
        return (entry, removed)
    }

    /// The deposit that covers what the participant has sent or locked.
    func debt(to other: ChannelSide) -> UInt256 { proof.balance.total.reduced(by: other.proof.balance.transferred) }

    /// What the participant has withdrawn, or still could with the signatures that exist.
    func reserved(withdrawn: UInt256, at now: ChainInstant) -> UInt256 {
        guard let withdrawal, !now.hasReached(withdrawal.expiration) else { return withdrawn }
        return max(withdrawn, withdrawal.total)
    }
}

extension ChannelSide: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(proof, CodedList(locks), deposit, CodedList(withdrawal))
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let lists: (CodedList<HeldLock>, CodedList<ChannelWithdrawal>)
        (proof, lists.0, deposit, lists.1) = try decoder.fields()
        (locks, withdrawal) = (lists.0.elements, lists.1.elements.first)
    }
}

/// A node's record of one of its channels. It is kept after settlement, which a rollback can undo.
package struct PaymentChannel: Sendable {
    package enum Closure: UInt64, CodedChoice, Sendable {
        case none
        /// The owner wants to close it. It starts no payments, and finishes those in progress.
        case draining
        /// The balances are final: a settlement is signed, or the channel is or was closed on chain.
        case final
        /// It is closed on chain whether or not the partner is online, but not while a rollback has removed a deposit.
        case forced
        /// The chain has shown that. After a rollback it is forced again, once the deposits are back.
        case wasForced
        /// The owner has forced it while a deposit was missing, and so gives up what the partner cannot pay.
        case abandoned

        var isFinal: Bool { self == .final || self == .wasForced }
    }

    /// What is not stored.
    struct Session: Sendable {
        /// Whether the partner has sent its view over the current link.
        var isSynced = false
        var partnerHasLostLog = false
        var owesAcknowledgement = false
        /// The latest changes of `sent`. They are signed before the channel is stored or anything is sent.
        var unsigned: [BalanceChange] = []
        /// The first unacknowledged nonce at the last retry.
        var stalledNonce: UInt64?
        /// When the current stage of closing began.
        var closingSince: UInt64?
        var wantsPartnerToClose = false
        /// Whether this node has proposed the settlement. The other one submits it only if that takes too long.
        var submitsSettlement = false
    }

    package let id: ChannelID
    package let partner: Address
    package var sent = ChannelSide()
    package var received = ChannelSide()
    /// Sent and not yet acknowledged.
    package var outbox: [BalanceUpdate] = []
    /// The total deposit that the owner has asked for.
    package var wantedDeposit: UInt256 = 0
    package var closure = Closure.none
    /// Whether the two withdrawals are a cooperative settlement.
    var hasSettlement = false
    /// Whether the node may have signed or received proofs that are missing from its log.
    package var hasLostLog = false
    /// Payments that the node had counted as received, and whose locks have expired before it could register the secret.
    package var forfeited: UInt256 = 0
    var session = Session()

    var acceptsUpdates: Bool { (closure == .none || closure == .draining) && !hasLostLog }
    var acknowledgedNonce: UInt64 { outbox.first?.previousNonce ?? sent.proof.nonce - UInt64(session.unsigned.count) }
    var unacknowledgedCount: Int { Int(sent.proof.nonce - acknowledgedNonce) }
    var isIdle: Bool { unacknowledgedCount == 0 && sent.locks.isEmpty && received.locks.isEmpty }
    /// What the node must have deposited, as far as it knows.
    package var dueDeposit: UInt256 { acceptsUpdates ? max(wantedDeposit, sent.deposit) : sent.deposit }
}

extension PaymentChannel: RLPCodable {
    /// A forfeited amount is a further last item, which earlier releases have not written.
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(
            id, partner, sent, received, CodedList(outbox), wantedDeposit, closure, hasSettlement, hasLostLog,
            TrailingField(forfeited.isZero ? nil : forfeited))
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let updates: CodedList<BalanceUpdate>
        let loss: TrailingField<UInt256>
        (id, partner, sent, received, updates, wantedDeposit, closure, hasSettlement, hasLostLog, loss) =
            try decoder.fields()
        forfeited = loss.value ?? 0
        outbox = updates.elements
    }
}
