public import Chain
public import Primitives
import Validation

/// The transactions and cheat codes that a rollback has kept, in their original order (rollback.md).
///
/// Proposers build from this queue instead of the pool until it is empty. Each discarded block becomes one new block.
public struct ReplayQueue: Sendable {
    /// What one block repeats.
    struct Batch: Sendable {
        var transactions: [SentTransaction]
        /// The pending overrides up to this id come before the transactions.
        let lastOverride: UInt64
        var isLast: Bool = false

        /// A request to mine waits for the last batch.
        func carries(_ entry: Override) -> Bool {
            if case .mine(_, run: 0) = entry.change, isLast { true } else { entry.id <= lastOverride }
        }

        fileprivate var gas: Gas { transactions.reduce(0) { $0 + min($1.transaction.gasLimit, .max >> 32) } }
        fileprivate var blobGas: Gas { transactions.reduce(0) { $0 + $1.transaction.blobGas } }
    }

    /// Later transactions are dropped.
    public static let transactionsMax: Int = 16_384
    /// A longer queue merges neighboring blocks, so that a long history does not take minutes.
    private static let separateBlocksMax: Int = 64
    private static let itemsMax: Int = 1 << 20

    private var batches: ArraySlice<Batch> = []
    /// Accounts that had code. A call to one is left out while it has none, because its KLAY would be lost.
    private(set) var contracts: Set<Address> = []
    /// They become pending when the replay begins. They are not encoded, because the host stores pending overrides.
    private(set) var overrides: [Override] = []
    /// The ids of requests to mine that the discarded branch has served. A halted node still has them as pending.
    private var servedRequests: Set<UInt64> = []

    public init() {}

    /// One block with these transactions, after all overrides that are pending by then.
    package init(block transactions: [SentTransaction]) {
        // `sealed` takes the highest id to mean that no override is pending.
        batches = [Batch(transactions: transactions, lastOverride: .max - 1)]
    }

    public var isEmpty: Bool { batches.isEmpty }

    var blobTransactions: [Hash32] {
        batches.flatMap(\.transactions).filter { $0.transaction.kind == .blob }.map(\.transaction.hash)
    }

    /// - Parameter sender: Nil for a transaction with an invalid signature.
    public init(_ discarded: [Block], contracts: Set<Address>, sender: (Transaction) -> Address?) {
        self.contracts = contracts
        // The request for the invalid block itself was pending when the chain halted, and is kept (rollback-rules.md).
        for block in discarded.dropFirst() {
            for entry in block.extension.cheats.overrides where entry.isMining { servedRequests.insert(entry.id) }
        }
        var (room, last): (Int, UInt64) = (Self.transactionsMax, 0)
        for block in discarded {
            let kept: [Override] = block.extension.cheats.overrides.filter { !$0.isMining }
            let sent: [SentTransaction] = block.transactions.prefix(room).compactMap { transaction in
                sender(transaction).map { SentTransaction(transaction, from: $0) }
            }
            overrides += kept
            (room, last) = (room - sent.count, kept.reduce(last) { max($0, $1.id) })
            // The lasting overrides of an empty block join the next one.
            guard !sent.isEmpty || kept.contains(where: { !$0.isLasting }) else { continue }
            batches.append(Batch(transactions: sent, lastOverride: last))
        }
    }

    /// Adds what was still pending at the rollback: the rest of an earlier replay, and overrides.
    public func followed(by earlier: ReplayQueue, _ pending: [Override]) -> ReplayQueue {
        var queue: ReplayQueue = self
        let unserved: [Override] = pending.filter { !servedRequests.contains($0.id) }
        (queue.batches, queue.overrides) = (batches + earlier.batches, overrides + unserved)
        if !earlier.isEmpty { queue.contracts.formUnion(earlier.contracts) }
        return queue
    }

    func next(gasLimit: Gas, blobGasLimit: Gas = .max, merging: Bool) -> Batch? {
        guard var batch = batches.first else { return nil }
        var (count, gas, blobGas): (Int, Gas, Gas) = (1, batch.gas, batch.blobGas)
        for later in merging || batches.count > Self.separateBlocksMax ? batches.dropFirst() : [] {
            (gas, blobGas) = (gas + later.gas, blobGas + later.blobGas)
            guard later.lastOverride == batch.lastOverride, gas <= gasLimit, blobGas <= blobGasLimit else { break }
            batch.transactions += later.transactions
            count += 1
        }
        batch.isLast = count == batches.count
        return batch
    }

    /// Every block ends at least one batch, so transactions that have become invalid cannot hold up the chain.
    mutating func sealed(_ block: Block, firstPendingOverride: UInt64?) {
        guard let first = batches.first else { return }
        let included: Set<Hash32> = Set(block.transactions.map(\.hash))
        let count: Int = batches.count
        skip { included.contains($0) }
        // A block may have had room for only a part of the overrides.
        let isContinued: Bool =
            !block.extension.cheats.overrides.isEmpty && firstPendingOverride ?? .max <= first.lastOverride
        if batches.count == count, !isContinued { batches.removeFirst() }
        if batches.isEmpty { self = ReplayQueue() }
    }

    /// Removes the batches up to the last one of which the chain has a transaction.
    public mutating func skip<Failure>(included isIncluded: (Hash32) throws(Failure) -> Bool) throws(Failure) {
        for index in batches.indices.reversed() {
            for entry in batches[index].transactions where try isIncluded(entry.transaction.hash) {
                return batches = batches[(index + 1)...]
            }
        }
    }

    mutating func drop(_ hashes: Set<Hash32>) {
        for index in batches.indices { batches[index].transactions.removeAll { hashes.contains($0.transaction.hash) } }
    }
}

extension ReplayQueue: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(list: contracts.sorted())
            for batch in batches {
                list.append(batch.lastOverride)
                list.append(list: batch.transactions.map(\.transaction.envelope))
                list.append(list: batch.transactions.map(\.sender))
            }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        contracts = Set(try list.array(of: Address.self, max: Self.itemsMax))
        while !list.isAtEnd {
            var batch: Batch = Batch(transactions: [], lastOverride: try list.uint64())
            let envelopes: [Bytes] = try list.array(of: Bytes.self, max: Self.transactionsMax)
            for (envelope, sender) in zip(envelopes, try list.array(of: Address.self, max: Self.transactionsMax)) {
                do {
                    batch.transactions.append(SentTransaction(try Transaction(envelope: envelope), from: sender))
                } catch {
                    throw .invalidValue(at: list.position, "\(error)")
                }
            }
            batches.append(batch)
        }
    }
}
