public import Crypto
public import Primitives
import Synchronization

/// Who has signed the latest transactions of a node. One comes from a client, from several peers and in a block, each time as
/// bytes, and recovering its sender costs more than all else that is done with it.
///
/// A sender from `RecoveryLanes` is only presumed. It never becomes the result of `Transaction.recoverSender`, so proofs
/// do not see it, and a node asks `confirms` before it refuses a transaction or a block.
public final class SignerMemo: Sendable {
    public typealias BatchRecovery = @Sendable ([SignedDigest]) -> [Address?]

    private struct Entry {
        let sender: Address
        let isPresumed: Bool
    }

    private let senders: Memo<Hash32, Entry> = Memo(generationMax: 12_288)
    private let klaytnSigners: Memo<Hash32, KlaytnSigners> = Memo(generationMax: 6_144)
    private let lanes: BatchRecovery?
    private let haveLanesFailed: Atomic<Bool> = Atomic(false)
    private let report: @Sendable (SentTransaction) -> Void

    /// - Parameter report: Called with the first wrong sender from the lanes, which are not used afterwards.
    public init(lanes: BatchRecovery? = nil, report: @escaping @Sendable (SentTransaction) -> Void = { _ in }) {
        self.lanes = lanes
        self.report = report
    }

    /// `Transaction.recoverSender`, which answers at once afterwards.
    @discardableResult
    public func sender(of transaction: Transaction) throws(TransactionError) -> Address {
        if let klaytn = transaction.klaytn {
            klaytn.remember(try klaytnSigners.value(for: transaction.hash, klaytn.signers))
            return klaytn.fields.from
        }
        if let entry = senders[transaction.hash], !entry.isPresumed {
            transaction.remember(entry.sender)
            return entry.sender
        }
        let sender: Address = try transaction.recoverSender()
        senders.keep(Entry(sender: sender, isPresumed: false), for: transaction.hash)
        return sender
    }

    /// The senders that the lanes find now or have found before. For each nil, the caller asks `sender(of:)`.
    public func presumedSenders(of transactions: [Transaction]) -> [Address?] {
        var found = [Address?](repeating: nil, count: transactions.count)
        guard let lanes, !haveLanesFailed.load(ordering: .relaxed) else { return found }
        var unknown: [Int] = []
        for (index, transaction) in transactions.enumerated() where Self.suitsLanes(transaction) {
            if let entry = senders[transaction.hash] {
                if entry.isPresumed { found[index] = entry.sender }
            } else if transaction.recoveredSender == nil {
                unknown.append(index)
            }
        }
        guard unknown.count >= RecoveryLanes.batchMin else { return found }
        let batch = unknown.map { SignedDigest(transactions[$0].signature, digest: transactions[$0].signingHash) }
        for case (let index, let sender?) in zip(unknown, lanes(batch)) {
            senders.keep(Entry(sender: sender, isPresumed: true), for: transactions[index].hash)
            found[index] = sender
        }
        return found
    }

    /// False if the sender may have come from the lanes, and libsecp256k1 finds another or none.
    public func confirms(_ sent: SentTransaction) -> Bool {
        guard lanes != nil, Self.suitsLanes(sent.transaction) else { return true }
        if (try? sender(of: sent.transaction)) == sent.sender { return true }
        if !haveLanesFailed.exchange(true, ordering: .relaxed) { report(sent) }
        return false
    }

    /// A wrong sender has no balance, so a transaction with a fee is refused and then confirmed. A free one would run.
    private static func suitsLanes(_ transaction: Transaction) -> Bool {
        transaction.klaytn == nil && !transaction.maxFeePerGas.isZero && transaction.signature.isLowS
            && !transaction.signature.s.isZero
    }
}
