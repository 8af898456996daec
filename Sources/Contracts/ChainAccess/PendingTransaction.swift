public import Chain
public import Primitives

/// A transaction that was submitted and whose result is not known yet.
public struct PendingTransaction: Sendable {
    /// Identifies it within its sender. Unlike the hash, it stays the same when the transaction is repriced.
    public struct ID: Hashable, Sendable {
        let number: UInt64
    }

    public let id: ID
    public let call: ContractCall
    /// The version with the highest fees.
    public private(set) var transaction: Transaction
    /// The hashes of all versions: a block may include any one of them.
    package private(set) var hashes: [Hash32]
    /// The era of the chain whose state it was made for.
    let era: UInt64
    /// The chain's height when it was first seen in the pool, or last offered to other nodes.
    var offeredAt: Height?
    /// The height since which it is the sender's first.
    var firstSince: Height?
    public internal(set) var waitReason = WaitReason.inPool

    public var nonce: UInt64 { transaction.nonce }
    var fees: FeeOffer {
        FeeOffer(
            tip: transaction.maxPriorityFeePerGas, cap: transaction.maxFeePerGas, isLegacy: transaction.kind == .legacy)
    }

    init(id: ID, call: ContractCall, transaction: Transaction, era: UInt64) {
        (self.id, self.call, self.transaction, self.era) = (id, call, transaction, era)
        hashes = [transaction.hash]
    }

    mutating func reprice(to replacement: Transaction) {
        precondition(replacement.nonce == nonce, "a replacement has the same nonce")
        transaction = replacement
        hashes.append(replacement.hash)
    }
}

/// Why a pending transaction is not in a block yet.
public enum WaitReason: Hashable, Sendable, CustomStringConvertible {
    /// It only needs a block.
    case inPool
    /// A transaction of the same account that this sender did not submit must be included first.
    case behind(nonce: UInt64, account: Address)
    /// The node did not accept it when it was sent again, or with higher fees.
    case notAccepted(ChainError)

    public var description: String {
        switch self {
        case .inPool: "no block has included it"
        case .behind(let nonce, let account):
            "it is queued behind the transaction of \(account) with nonce \(nonce), which is stuck. Replace that "
                + "transaction with one that pays a higher fee"
        case .notAccepted(let error): error.description
        }
    }
}

/// What became of a transaction.
public enum TransactionResult: Hashable, Sendable {
    /// A block includes it. It may have reverted.
    case included(ChainReceipt)
    /// Another transaction used its nonce. It can never be included, so it is safe to submit the call again.
    case replaced
    /// The chain was rolled back, and the node no longer has the transaction.
    case rolledBack
    /// The node lost the transaction and does not accept it again.
    case dropped(NodeRejection)

    /// Why the call did not take effect. Nil if it did.
    public var failure: String? {
        switch self {
        case .included(let receipt): receipt.succeeded ? nil : "transaction \(receipt.transaction) reverted"
        case .replaced: "it was replaced by another transaction with the same nonce"
        case .rolledBack: "the chain was rolled back before a block included it"
        case .dropped(let rejection): "the node dropped the transaction from its pool: \(rejection.message)"
        }
    }
}
