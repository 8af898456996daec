public import Chain
import Primitives

/// A transaction in the pool, with what is asked of it again and again.
public final class PooledTransaction: Sendable {
    public let sent: SentTransaction
    let nonce: UInt64
    /// Whether a client handed it to this very node.
    public let isLocal: Bool
    /// Time since the node's start when it came.
    public let arrival: Duration
    /// Whether clients had handed it in before that: nobody knows when.
    let isRecalled: Bool
    /// Whether it has only come as a copy, so that this node has not relayed it.
    let isCopy: Bool
    /// Arrival decides between equal fees; no two have the same.
    let order: UInt64
    /// What the sender must own for it, in peb.
    let cost: UInt256
    let slots: Int
    let blobCount: Int
    let authorities: [Address]
    /// The contract that it creates.
    let created: Address?
    /// Peb per gas that a replacement has to outbid. A cancellation keeps those of what it has replaced, which could
    /// otherwise come back from any peer.
    let bid: (cap: UInt256, tip: UInt256)
    /// What it has replaced without paying a fee, directly or not. Those could come back from any peer, too.
    let replacedForFree: [Hash32]

    init(
        _ entry: OfferedTransaction, in conditions: PoolConditions, order: UInt64, cost: UInt256, slots: Int,
        replacing old: PooledTransaction?
    ) {
        (sent, nonce) = (entry.sent, entry.sent.transaction.nonce)
        (isLocal, isCopy) = (conditions.isLocal, conditions.isCopy)
        (arrival, isRecalled) = (conditions.now, conditions.isRecalled)
        (self.order, self.cost, self.slots) = (order, cost, slots)
        authorities = entry.authorities
        let transaction = sent.transaction
        blobCount = transaction.blobVersionedHashes.count
        created = transaction.isCreation ? createAddress(sender: sent.sender, nonce: transaction.nonce) : nil
        replacedForFree =
            old.map { transaction.maxFeePerGas.isZero ? $0.replacedForFree + [$0.transaction.hash] : [] } ?? []
        bid = (
            max(transaction.maxFeePerGas, old?.bid.cap ?? 0), max(transaction.maxPriorityFeePerGas, old?.bid.tip ?? 0)
        )
    }

    /// The same, after it has come again: from a client, or from a peer that wants it relayed.
    init(again known: PooledTransaction, isLocal: Bool) {
        (self.isLocal, isCopy) = (isLocal, false)
        (sent, arrival, isRecalled, order) = (known.sent, known.arrival, known.isRecalled, known.order)
        (cost, slots, authorities) = (known.cost, known.slots, known.authorities)
        (created, bid, nonce) = (known.created, known.bid, known.nonce)
        (replacedForFree, blobCount) = (known.replacedForFree, known.blobCount)
    }

    public var transaction: Transaction { sent.transaction }
    var sender: Address { sent.sender }
    var purpose: KlaytnType.Purpose? { sent.transaction.klaytn?.fields.type.purpose }

    /// Whether later ones of its sender may be valid by it alone: by the key that it installs, or the code.
    var isPreparation: Bool { created != nil || purpose == .accountUpdate }

    /// What `payer` has promised for it, in peb.
    func promise(of payer: Address) -> UInt256 { transaction.feePayer == payer ? transaction.feePayerCostMax : 0 }

    /// Peb per gas that it pays at most beside a base fee of `baseFee`, whether or not that suffices.
    func price(baseFee: UInt256) -> UInt256 {
        let (sum, overflow) = baseFee.addingReportingOverflow(transaction.maxPriorityFeePerGas)
        return overflow ? transaction.maxFeePerGas : min(transaction.maxFeePerGas, sum)
    }
}
