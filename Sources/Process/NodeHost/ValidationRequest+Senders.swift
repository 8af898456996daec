import Chain
import Dispatch
import Node
import Primitives

// Recovering senders is most of validating a block that the pool has not seen, and needs no state. Transactions remember
// their senders, and validation asks them as ever: it is there that a signature which gives none is found.
extension ValidationRequest {
    /// Fewer are not worth waking a thread.
    static let signaturesMin: Int = 16

    /// Uses all cores for this block, and leaves one at work on the next.
    func recoverSenders(knowing memo: SignerMemo) {
        let unknown = block.transactions.filter { senders[$0.hash] == nil }
        guard unknown.count >= Self.signaturesMin else {
            for transaction in unknown { _ = try? memo.sender(of: transaction) }
            return
        }
        // From the end: the thread that was left at work comes from the start.
        DispatchQueue.concurrentPerform(iterations: unknown.count) {
            _ = try? memo.sender(of: unknown[unknown.count - 1 - $0])
        }
        DispatchQueue.global().async { [upcoming] in
            for transaction in upcoming { _ = try? transaction.recoverSender() }
        }
    }
}
