import Chain
import Dispatch
import Node
import Primitives
import Synchronization

// Recovering senders is most of validating a block that the pool has not seen, and needs no state. Validation recovers
// those that it is not given, and so finds the signatures that have no sender.
extension ValidationRequest {
    /// Fewer are not worth waking a thread.
    static let signaturesMin: Int = 16

    /// The outcome with all senders recovered beforehand. A rejection stands only if libsecp256k1 confirms them.
    func outcome(knowing memo: SignerMemo, _ validate: (ValidationRequest) -> ValidationOutcome) -> ValidationOutcome {
        var request: ValidationRequest = self
        request.senders.merge(presumedSenders(knowing: memo)) { known, _ in known }
        let outcome: ValidationOutcome = validate(request)
        switch outcome {
        case .valid, .stale: return outcome
        case .invalid, .unreadable:
            let isConfirmed: Bool = block.transactions.allSatisfy { transaction in
                request.senders[transaction.hash].map { memo.confirms(SentTransaction(transaction, from: $0)) } ?? true
            }
            request.senders = [:]
            return isConfirmed ? outcome : validate(request)
        }
    }

    /// Uses all cores for this block, and leaves one at work on the next.
    private func presumedSenders(knowing memo: SignerMemo) -> [(Hash32, Address)] {
        let unknown: [Transaction] = block.transactions.filter { senders[$0.hash] == nil }
        guard unknown.count >= Self.signaturesMin else { return Self.recover(unknown, with: memo) }
        let batches: [[Transaction]] = Self.batches(of: unknown)
        let found: Mutex<[(Hash32, Address)]> = Mutex([])
        // From the end: the thread that was left at work comes from the start.
        DispatchQueue.concurrentPerform(iterations: batches.count) { index in
            let senders = Self.recover(batches[batches.count - 1 - index], with: memo)
            found.withLock { $0 += senders }
        }
        DispatchQueue.global().async { [upcoming] in
            for batch in Self.batches(of: upcoming) { _ = Self.recover(batch, with: memo) }
        }
        return found.withLock { $0 }
    }

    /// The lanes are faster with more signatures at a time, but a small block should still use several cores.
    private static func batches(of transactions: [Transaction]) -> [[Transaction]] {
        let size: Int = transactions.count < 128 ? 8 : 32
        return stride(from: 0, to: transactions.count, by: size).map { Array(transactions[$0...].prefix(size)) }
    }

    /// Returns the presumed senders. The other transactions remember theirs.
    private static func recover(_ transactions: [Transaction], with memo: SignerMemo) -> [(Hash32, Address)] {
        zip(transactions, memo.presumedSenders(of: transactions)).compactMap { transaction, presumed in
            if presumed == nil { _ = try? memo.sender(of: transaction) }
            return presumed.map { (transaction.hash, $0) }
        }
    }
}
