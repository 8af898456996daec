package import Chain
import EVM
import Node
import Primitives
import RPCServer
package import Storage
import Synchronization
package import Validation

/// A few read-only connections to the chain's file, for threads that must not wait for each other.
package final class StoreReaderPool: Sendable {
    private let readers: [StoreReader]
    private let cache: HeadCache
    private let rules: ChainRules?
    private let signers: SignerMemo?
    private let fork: ForkedState?
    private let report: @Sendable (StorageError) -> Void
    private let turn = Atomic<Int>(0)

    /// - Parameters:
    ///   - rules: Say whose word counts for the sender of a transaction; nil: only its signature does.
    ///   - report: Told what went wrong where the answer has no room for it.
    package init(
        readers: [StoreReader], rules: ChainRules? = nil, signers: SignerMemo? = nil, fork: ForkedState? = nil,
        report: @escaping @Sendable (StorageError) -> Void
    ) {
        (self.rules, self.signers, self.fork, self.report) = (rules, signers, fork, report)
        precondition(!readers.isEmpty, "a pool has at least one reader")
        (self.readers, cache) = (readers, HeadCache(of: readers[0]))
    }

    /// The past states that the node offers.
    var history: HistoryWindow { readers[0].history }

    func read<Answer: Sendable>(
        _ body: @Sendable (StoreView) throws(StorageError) -> Answer
    ) throws(StorageError) -> Answer {
        try nextReader().read(body)
    }

    func nextReader() -> StoreReader { readers[abs(turn.add(1, ordering: .relaxed).newValue % readers.count)] }

    func session() -> StateSession { StateSession(nextReader(), cache: cache) }

    /// Sealed blocks as one message, at most `count` and of no more than `servedBytesMax` bytes.
    func sealedBlocks(from: Height, count: UInt64) -> Bytes {
        let blocks = readOrReport { (view) throws(StorageError) in
            var blocks: [Bytes] = []
            var bytes = 0
            // Both numbers come from a peer: no sum of them may overflow.
            guard from <= view.headHeight else { return blocks }
            var height = from
            while blocks.count < count, bytes < Self.servedBytesMax {
                if let block = try view.encodedCertifiedBlock(at: height) {
                    blocks.append(block)
                    (bytes, height) = (bytes + block.count, height + 1)
                } else if let run = try view.run(containing: height) {
                    height = run.height + 1
                } else {
                    break
                }
            }
            return blocks
        }
        return Message.encodedBlocks(blocks ?? [])
    }

    /// Nil for each height that the chain lacks, and for all if it cannot be read.
    func certifiedHeaders(at heights: [Height]) -> [CertifiedHeader?] {
        readOrReport { view throws(StorageError) in
            try heights.map { height throws(StorageError) -> CertifiedHeader? in
                guard let head = try view.head(including: height), let certificate = head.certificate else {
                    return nil
                }
                return CertifiedHeader(header: head.header, certificate: certificate)
            }
        } ?? heights.map { _ in nil }
    }

    /// Nil for each height that the chain lacks, and for all if it cannot be read.
    func hashes(at heights: [Height]) -> [Hash32?] {
        readOrReport { view throws(StorageError) in
            try heights.map { height throws(StorageError) in try view.hash(at: height) }
        } ?? heights.map { _ in nil }
    }

    /// A quarter of a frame: the last block that is added may be a large one, of 8 MiB and its seals.
    static let servedBytesMax = 4 << 20

    /// Decodes transactions, recovers their senders and reads these accounts; nil for each where one of these fails.
    func entries(for envelopes: [Bytes]) -> [OfferedTransaction?] {
        let decoded: [Transaction?] = envelopes.map { try? Transaction(envelope: $0) }
        guard let signers else { return entries(for: decoded.map { $0.flatMap(recovered) }) }
        var presumed = signers.presumedSenders(of: decoded.compactMap(\.self))[...]
        let sent: [SentTransaction?] = decoded.map { transaction in
            guard let transaction else { return nil }
            return presumed.removeFirst().map { SentTransaction(transaction, from: $0) } ?? recovered(transaction)
        }
        let found: [OfferedTransaction?] = entries(for: sent)
        // The pool would drop a transaction whose sender is wrong, because that account has no balance.
        let isConfirmed: Bool = zip(sent, found).allSatisfy { sent, entry in
            guard let sent, entry?.account?.balance.isZero ?? true else { return true }
            return signers.confirms(sent)
        }
        return isConfirmed ? found : entries(for: decoded.map { $0.flatMap(recovered) })
    }

    private func recovered(_ transaction: Transaction) -> SentTransaction? {
        let sender: Address? =
            try? rules.map({ try transaction.sender(under: $0, knowing: signers) }) ?? transaction.recoverSender()
        return sender.map { SentTransaction(transaction, from: $0) }
    }

    /// Nil for each transaction whose accounts cannot be read.
    func entries(for transactions: [SentTransaction?]) -> [OfferedTransaction?] {
        let found: [OfferedTransaction?]? =
            cachedEntries(for: transactions)
            ?? readOrReport { view throws(StorageError) in try entries(for: transactions, in: state(of: view)) }
        return transactions.indices.map { index in
            guard var entry = found?[index] else { return nil }
            entry.authorities = Self.authorities(of: entry.sent.transaction, paidBy: entry.account)
            return entry
        }
    }

    /// Nil for a batch, which is faster in one view, and if a rollback has discarded the head meanwhile.
    private func cachedEntries(for transactions: [SentTransaction?]) -> [OfferedTransaction?]? {
        guard transactions.count == 1 else { return nil }
        let head: StoredOverlay = .init(readers: self, height: readers[0].headHeight)
        do throws(StorageError) {
            return try entries(
                for: transactions, in: BlockState(before: head.height + 1, parentHash: .zero, on: head, of: fork))
        } catch {
            if case .unknownHeight = error { return nil }
            report(error)
            return [nil]
        }
    }

    private func entries<Base>(for transactions: [SentTransaction?], in state: BlockState<Base>) throws(StorageError)
        -> [OfferedTransaction?] where Base.Failure == StorageError
    {
        try transactions.map { (sent) throws(StorageError) -> OfferedTransaction? in
            guard let sent else { return nil }
            do throws(StorageError) { return try entry(for: sent, in: state) } catch {
                guard error.isOfOrigin else { throw error }
                return nil
            }
        }
    }

    /// The latest state. Nobody asks it for the hash of a block.
    private func state(of view: StoreView) -> BlockState<PastState> {
        BlockState(
            before: view.stateHeight + 1, parentHash: .zero, on: PastState(view, after: view.stateHeight), of: fork)
    }

    private func entry<Base>(for sent: SentTransaction, in state: BlockState<Base>) throws(StorageError)
        -> OfferedTransaction where Base.Failure == StorageError
    {
        let account = try state.account(sent.sender)
        let code = try state.code(account?.codeHash ?? Account.emptyCodeHash)
        var entry = OfferedTransaction(
            sent, account: account,
            isFromContract: !code.isEmpty && !isDelegation(code) && !sent.transaction.claimsSender)
        entry.foreignHome = try rules?.shard?.foreignSender(sent.sender, of: sent.transaction) {
            (slot) throws(StorageError) in try state.storage(SystemAddress.shards, slot)
        }
        guard rules?.hasKlaytnTransactions == true else { return entry }
        try entry.readParties(
            account: { (address) throws(StorageError) in try state.account(address) },
            storage: { (address, slot) throws(StorageError) in try state.storage(address, slot) })
        return entry
    }

    private func readOrReport<Answer: Sendable>(
        _ body: @Sendable (StoreView) throws(StorageError) -> Answer
    ) -> Answer? {
        do throws(StorageError) {
            return try read(body)
        } catch {
            report(error)
            return nil
        }
    }

    /// Who signed the transaction's authorizations (EIP-7702): not asked where the pool refuses it anyway, since each
    /// costs as much as the transaction's own signature.
    private static func authorities(of transaction: Transaction, paidBy account: Account?) -> [Address] {
        guard !transaction.authorizations.isEmpty, transaction.nonce >= account?.nonce ?? 0,
            let cost = transaction.costMax, cost <= account?.balance ?? .zero,
            transaction.authorizations.count <= PoolLimits().authorizationsMax
        else { return [] }
        return transaction.authorizations.compactMap { $0.recoverAuthority() }
    }
}
