import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Primitives
import ShardContracts

/// Plans a ranger's checkpoints and votes. A ranger stores a block only after executing it, so it votes for what it has.
struct Attestor: Sendable {
    /// Since when the next checkpoint to be endorsed names another block than this ranger has.
    private(set) var foreignCheckpointSince: Duration?
    /// False while the registry has yet to learn of a rollback of the shard.
    private(set) var isInEraOfRegistry: Bool = true
    /// The blocks up to `height` were looked at. `busy` is the last one that users wait for.
    private var scanned: (height: Height, busy: Height) = (0, 0)
    private var registry: ShardRegistration?
    private var voted: (blocks: Set<Hash32>, rootHeight: Height, time: Duration) = ([], 0, .zero)

    /// A shard without transactions submits a checkpoint after this many blocks, or as many seconds.
    static let idleBlocks: Height = 8
    /// A vote that has not led to an endorsement after this many blocks of the root is repeated.
    private static let repeatBlocks: Height = 8
    /// Covers a checkpoint with 100 seals, and votes for a full ring.
    private static let gas: Gas = 3_000_000

    mutating func plan(
        _ duty: Relayer.Duty, on chains: ChainLineage<some ChainView>, heads: (root: Height, own: Height),
        rootEra: UInt64, at now: Duration
    ) async throws(ChainError) -> RelayAction? {
        let (root, own, id) = (chains.root, chains.child, chains.child.chainID)
        let era: UInt64 = try await own.latestRecovery()?.era ?? 0
        if registry?.rootEra != rootEra || registry?.rootHeight != heads.root {
            registry = try await ShardRegistration(of: id, on: root, era: rootEra, height: heads.root)
        }
        isInEraOfRegistry = registry?.era == era
        guard isInEraOfRegistry, let registry else { return nil }
        var blocks: [Hash32] = try await verified(among: registry.unendorsed, on: own, at: now)
        var checkpoint: (header: Bytes, extension: Bytes, council: Bytes) = ([], [], [])
        let last: Height = registry.checkpointHeight
        if heads.own > last, try await isCheckpointDue(after: last, head: heads.own, on: own, at: now) {
            let height: Height = try await own.lastBlock(sealedByCouncilOf: last + 1, through: heads.own)
            let (sealed, council) = try await (own.sealedBlock(at: height), own.council(sealing: .height(height)))
            let header = CertifiedHeader(header: sealed.block.header, certificate: sealed.certificate)
            checkpoint = (header.rlp, sealed.block.extension.rlp, council.rlp)
            // Another ranger's checkpoint for the block before may be pending.
            blocks += [sealed.block.header.parentHash, sealed.block.hash]
        }
        let isRepeated: Bool = heads.root >= voted.rootHeight + Self.repeatBlocks || heads.root < voted.rootHeight
        guard !blocks.isEmpty, isRepeated || !voted.blocks.isSuperset(of: blocks) else { return nil }
        voted = (Set(blocks), heads.root, now)
        let data: Bytes = ShardRegistryABI.attest.data(
            (id, rootEra, blocks, checkpoint.header, checkpoint.extension, checkpoint.council))
        return RelayAction(duty: duty, position: last, call: .registry(data), gasLimit: Self.gas, logLine: nil)
    }

    /// Those of the waiting checkpoints that this ranger has executed.
    private mutating func verified(
        among waiting: [(Height, Hash32)], on shard: some ChainView, at now: Duration
    ) async throws(ChainError) -> [Hash32] {
        var blocks: [Hash32] = []
        // Room is left for the two blocks of a new checkpoint.
        for (height, hash) in waiting.prefix(60) {
            guard try await shard.summary(of: .height(height))?.hash == hash else { break }
            blocks.append(hash)
        }
        foreignCheckpointSince = blocks.isEmpty && !waiting.isEmpty ? foreignCheckpointSince ?? now : nil
        return blocks
    }

    private mutating func isCheckpointDue(
        after last: Height, head: Height, on shard: some ChainView, at now: Duration
    ) async throws(ChainError) -> Bool {
        if head - last >= Self.idleBlocks || now - voted.time >= .seconds(Self.idleBlocks) { return true }
        if scanned.height > head { scanned = (last, 0) }
        for height in stride(from: head, to: max(last, scanned.height), by: -1) {
            let transactions: [Transaction] = try await shard.sealedBlock(at: height).block.transactions
            guard transactions.contains(where: { !$0.isRootUpdate }) else {
                continue
            }
            scanned.busy = height
            break
        }
        scanned.height = head
        return scanned.busy > last
    }
}

/// What the registry says about a shard. It is read once per block of the root.
private struct ShardRegistration {
    let rootEra: UInt64
    let rootHeight: Height
    let era: UInt64
    let unendorsed: [(Height, Hash32)]
    let checkpointHeight: Height

    /// Nil if the shard is not registered.
    init?(of id: UInt64, on root: some ChainView, era rootEra: UInt64, height: Height) async throws(ChainError) {
        guard let era = try await root.registration(of: id)?.era else { return nil }
        let (heights, hashes) = try await root.read(RegistryABI.unendorsed, id, of: SystemAddress.chainRegistry)
        checkpointHeight = try await root.checkpointHeight(of: id)
        (self.rootEra, rootHeight, self.era, unendorsed) = (rootEra, height, era, Array(zip(heights, hashes)))
    }
}
