public import Chain
import Crypto
public import Primitives
import Ranger
import Validation

/// The overrides and privileged transactions that this node had received before a block included them.
///
/// They have no signature, so the signers of a block can invent them.
struct ClientRequests: Sendable {
    /// At least this many of the latest are remembered, and at most twice as many.
    private static let countMax: Int = ReplayQueue.transactionsMax

    private var latest: Set<Hash32> = []
    private var earlier: Set<Hash32> = []

    /// Only the signers of an invalid block store them. They alone know what clients send once the others have halted.
    var isStored: Bool = false

    init() {}

    init(stored: [Hash32]) {
        isStored = true
        for hash in stored { remember(hash) }
    }

    /// The earlier ones first.
    var all: [Hash32] { earlier.sorted() + latest.sorted() }

    mutating func remember(_ hash: Hash32) {
        if latest.count >= Self.countMax { (earlier, latest) = (latest, []) }
        latest.insert(hash)
    }
}

/// Removes from discarded blocks what only the signers of an invalid block have asserted (rollback-rules.md).
///
/// Nodes may know of different requests. Each passes on what it repeats, so a request survives if one node knows it.
public struct ReplayFilter: Sendable {
    private let invalidHeight: Height
    private let requested: Set<Hash32>

    /// For a rollback that discards only valid blocks.
    public static let none: ReplayFilter = .init(from: .max, requested: [])

    fileprivate init(from invalidHeight: Height, requested: Set<Hash32>) {
        (self.invalidHeight, self.requested) = (invalidHeight, requested)
    }

    /// The header stays as it is, so the result is only good for a replay.
    ///
    /// - Parameter sender: Nil for a transaction with an invalid signature.
    public func repeatable(of block: Block, sender: (Transaction) -> Address?) -> Block {
        guard block.number >= invalidHeight else { return block }
        let transactions: [Transaction] = block.transactions.filter { transaction in
            requested.contains(transaction.hash)
                || sender(transaction).map { SentTransaction(transaction, from: $0).privilege == nil } == true
        }
        return block.without(
            block.extension.cheats.overrides.filter { !$0.isMining && !requested.contains($0.digest) },
            keeping: transactions)
    }
}

extension Override {
    /// It covers the change too, because signers can use the id of a real request.
    fileprivate var digest: Hash32 { keccak256(rlp) }
}

extension Block {
    /// The same header with less content.
    package func without(_ overrides: [Override], keeping transactions: [Transaction]) -> Block {
        var (rest, omitted): (BlockExtension, Set<Override>) = (self.extension, Set(overrides))
        rest.cheats.overrides.removeAll(where: omitted.contains)
        return Block(header: header, transactions: transactions, extension: rest)
    }
}

extension Node {
    /// Call this before the pool and the pending overrides learn that the block is sealed.
    mutating func rememberRequests(in validated: ValidatedBlock) {
        guard genesis.rules.isForDevelopment else { return }
        var hashes: [Hash32] = validated.block.extension.cheats.overrides.filter {
            !$0.isMining && overrides.contains($0)
        }
        .map(\.digest)
        for (transaction, sender) in zip(validated.block.transactions, validated.senders)
        where SentTransaction(transaction, from: sender).privilege != nil && pool.contains(transaction.hash) {
            hashes.append(transaction.hash)
        }
        for hash in hashes { clientRequests.remember(hash) }
        if clientRequests.isStored, !hashes.isEmpty { emit(.storeRequests(clientRequests.all)) }
    }

    /// For a node that is about to append a block that may be invalid. Nil if it stores its requests already.
    package mutating func beginStoringRequests() -> Action? {
        guard genesis.rules.isForDevelopment, !clientRequests.isStored else { return nil }
        clientRequests.isStored = true
        return .storeRequests(clientRequests.all)
    }

    /// What a recovery record that keeps the blocks up to `height` must name as the first invalid one.
    ///
    /// - Parameter isRecovery: Whether another node has halted. This one may have signed the block, and not know which.
    public func invalidHeight(above height: Height, isRecovery: Bool) -> Height? {
        guard let stop = ranger.frozen else { return isRecovery ? height + 1 : nil }
        return stop.cause == .invalidBlock ? stop.height : nil
    }

    /// For the rollback by these records.
    public func replayFilter(for eras: Eras) -> ReplayFilter {
        guard let record = eras.latest, record.keepsTransactions,
            // A parent chain writes such a record only after it has convicted the child's validators.
            let height = genesis.rules.parent == nil ? record.invalidHeight : record.height + 1
        else { return .none }
        let pending: [Hash32] =
            overrides.all.map(\.digest) + pool.content.flatMap { $0.pending + $0.queued }.map(\.hash)
        return ReplayFilter(from: height, requested: Set(clientRequests.all + pending))
    }
}
