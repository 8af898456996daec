public import Chain
public import Primitives
import Ranger
public import Replays
import Validation

/// The overrides and privileged transactions that this node had received before a block included them.
///
/// They have no signature, so the signers of a block can invent them.
struct ClientRequests: Sendable {
    /// At least this many of the latest are remembered, and at most twice as many.
    private static let countMax: Int = 16_384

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
        .map(\.requestDigest)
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

    /// What the replay queue needs from this node's memory. Call it for `Action.rollBack`.
    public func keptWork(for eras: Eras) -> KeptWork {
        var kept: KeptWork = .init()
        guard eras.latest?.keepsTransactions == true else { return kept }
        let pooled: [Transaction] = pool.content.flatMap { $0.pending + $0.queued }
        kept.pending = pooled.filter { !replay.previewed.contains($0.hash) }
        kept.requested = Set(clientRequests.all + overrides.all.map(\.requestDigest) + pooled.map(\.hash))
        kept.miningRequests = Set(overrides.all.filter(\.isMining).map(\.id))
        kept.unrequestedOverrides = unrequestedOverrideIDs
        kept.isChildChain = genesis.rules.parent != nil
        return kept
    }
}
