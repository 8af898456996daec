import Chain
import Primitives

// Blobs have a budget of their own, because one is larger than any other transaction.
extension TransactionPool {
    /// The blob transactions that must go for `newcomer`: queued ones first, and then those with the lowest blob fee cap.
    ///
    /// Each is the last blob transaction of another sender, and is worth less than the newcomer.
    func blobVictims(for newcomer: Newcomer) throws(PoolRefusal) -> [PooledTransaction] {
        let new: PooledTransaction = newcomer.transaction
        let replaced: Int = senders[new.sender]?.transaction(at: new.nonce)?.blobCount ?? 0
        var excess: Int = blobCount + new.blobCount - replaced - limits.blobsMax
        guard excess > 0 else { return [] }
        var (ranked, own): ([(worth: BlobWorth, pooled: PooledTransaction)], UInt256) = ([], .max)
        for address in Set(blobTransactions.compactMap { transaction($0)?.sender }) {
            guard let sender = senders[address] else { continue }
            // A transaction is included no earlier than those before it, so it is worth no more.
            var cap: UInt256 = .max
            for pooled in sender.waiting where pooled.blobCount > 0 {
                cap = min(cap, pooled.transaction.maxFeePerBlobGas)
                if address != new.sender {
                    ranked.append(((pooled.nonce < sender.nextNonce ? 1 : 0, cap), pooled))
                } else if pooled.nonce < new.nonce {
                    own = cap
                }
            }
        }
        ranked.sort {
            $0.worth != $1.worth
                ? $0.worth < $1.worth : ($0.pooled.nonce, $0.pooled.order) > ($1.pooled.nonce, $1.pooled.order)
        }
        let worth: BlobWorth = (newcomer.isQueued ? 0 : 1, min(own, new.transaction.maxFeePerBlobGas))
        var victims: [PooledTransaction] = []
        for entry in ranked where excess > 0 && entry.worth < worth {
            victims.append(entry.pooled)
            excess -= entry.pooled.blobCount
        }
        guard excess <= 0 else { throw .blobsFull(limit: limits.blobsMax) }
        return victims
    }

    /// The first is 1 for a pending transaction, and 0 for a queued one.
    private typealias BlobWorth = (readiness: Int, feeCap: UInt256)
}

extension PooledTransaction {
    func paysBlobFee(_ baseFee: UInt256) -> Bool { blobCount == 0 || transaction.maxFeePerBlobGas >= baseFee }
}
