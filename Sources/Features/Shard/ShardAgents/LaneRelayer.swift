import ABI
import Chain
package import ChainAccess
import ChildChainAgents
import ChildChainContracts
package import Primitives
import ShardContracts

/// Plans the deliveries from one shard to the ranger's own.
struct LaneRelayer: Sendable {
    let duty: Relayer.Duty
    private let source: UInt8
    private let target: ShardIdentity
    /// The root's height at which there was nothing to do.
    private var idleAt: Height?
    /// The source's final block whose messages had all arrived. If a rollback undoes that, the source's next checkpoint
    /// shows it: even an idle shard submits one every few blocks.
    private var drainedAt: Height?
    /// The count of received messages while more were waiting, and the root's height since which it has not changed.
    private var backlog: (received: UInt64, since: Height)?

    /// Whether a final block of the source may have messages that have not arrived.
    private(set) var isBehind: Bool = false

    /// Blocks of the root without progress, after which the next ranger takes a lane over.
    static let takeoverBlocks: Height = 3
    /// Block hashes of the root that one delivery proves.
    private static let hashesMax: Int = 6

    init(from source: UInt8, to target: ShardIdentity, duty: Relayer.Duty) {
        (self.source, self.target, self.duty) = (source, target, duty)
    }

    /// - Parameter rank: How many rangers come before this one.
    mutating func plan(
        on chains: ChainLineage<some ChainView>, source view: (some ChainView)?, rootHeight: Height, rank: Int
    ) async throws(ChainError) -> RelayAction? {
        guard idleAt != rootHeight else { return nil }
        let isWatched: Bool =
            rank == 0 || backlog != nil || idleAt.map { rootHeight >= $0 + 2 || rootHeight < $0 } ?? true
        guard isWatched else { return nil }
        let (id, own) = (target.rules.chainID(ofShard: source), chains.child)
        guard let view else { throw .unavailable(reason: "no node of shard \(source) is known") }
        let final: Height = try await chains.root.finalShardBlock(of: id, at: rootHeight).height
        defer { isBehind = final > 0 && final != drainedAt }
        // Its node may lag behind the one that has endorsed.
        guard final > 0, final != drainedAt, try await view.height() >= final else {
            (idleAt, backlog) = (rootHeight, nil)
            return nil
        }
        let received: UInt64 = try await own.messageCounts(with: id).received
        guard try await view.messageCounts(with: own.chainID, at: .height(final)).sent > received else {
            (idleAt, backlog, drainedAt) = (rootHeight, nil, final)
            return nil
        }
        if backlog?.received != received { backlog = (received, rootHeight) }
        guard rootHeight >= (backlog?.since ?? 0) + Height(rank) * Self.takeoverBlocks else {
            idleAt = rootHeight
            return nil
        }
        return try await delivery(from: received + 1, of: view, at: final, on: chains, rootHeight: rootHeight)
    }

    private func delivery(
        from first: UInt64, of view: some ChainView, at final: Height, on chains: ChainLineage<some ChainView>,
        rootHeight: Height
    ) async throws(ChainError) -> RelayAction? {
        let waiting: [Letter] = try await view.messages(
            to: chains.child.chainID, from: first, countMax: MailboxCall.lettersMax, through: final)
        let (messages, gas): ([Letter], Gas) = try await BatchLimits(
            of: chains.child, isIsolated: target.hasIsolatedMessages
        ).batch(of: waiting, frameGas: ShardMessage.frameGas, on: chains.child)
        guard !messages.isEmpty else { return nil }
        let header: Header = try await view.sealedBlock(at: final).block.header
        let (top, council) = try await chains.root.certifiedHeader(at: rootHeight)
        let slot: UInt256 = Lane(to: chains.child.chainID).slot(ofLetter: first + UInt64(messages.count) - 1)
        let witness: [Bytes] =
            try await chains.root.checkpointWitness(for: header.hash, of: view.chainID, at: rootHeight)
            + view.witness(of: SystemAddress.mailbox, [slot], at: final)
            + (target.hasIsolatedMessages ? chains.missingRootHashes(below: rootHeight, countMax: Self.hashesMax) : [])
        let line: Bytes = HeaderLine(top: top, below: [header]).rlp
        let call = ContractCall(
            ShardABI.deliver, (source, first, line, council.rlp, witness, messages.map(\.rlp)), to: SystemAddress.shards
        )
        return RelayAction(duty: duty, position: first, call: call, gasLimit: gas + BatchLimits.proofGas, logLine: nil)
    }
}

extension ChainView {
    /// A shard's last block that is final after block `height` of its root. Block 0 while it is not registered.
    package func finalShardBlock(
        of id: UInt64, at height: Height
    ) async throws(ChainError) -> (height: Height, hash: Hash32) {
        do throws(ChainError) {
            let (final, hash, _) = try await read(
                RegistryABI.finalized, id, of: SystemAddress.chainRegistry, at: .height(height))
            return (final, hash)
        } catch {
            guard error.rejection == .reverted else { throw error }
            return (0, .zero)
        }
    }
}

extension ChainLineage {
    /// Proves the newest block hashes that the shard lacks, and that the root's header at `height` does not show.
    func missingRootHashes(below height: Height, countMax: Int) async throws(ChainError) -> [Bytes] {
        let stored: [Height] = try await child.storage(
            of: SystemAddress.shards, [RootSlots.firstMissingHash, DirectoryEntry.rootHeightSlot], at: .latest
        ).map(\.truncatedToUInt64)
        let first: Height = max(stored[0], height - min(height, RootSlots.hashesMax))
        guard first + 1 < height else { return [] }
        let old: [Height] = (first..<height - 1).filter { $0 <= stored[1] }
        let hashes: [UInt256] =
            old.isEmpty ? [] : try await child.storage(of: SystemAddress.shards, old.map(RootSlots.hash), at: .latest)
        let missing: [Height] =
            zip(old, hashes).filter { $1.isZero }.map(\.0) + (first..<height - 1).dropFirst(old.count)
        return try await root.witness(
            of: SystemAddress.history, missing.suffix(countMax).map(Predeploys.historySlot), at: height)
    }
}
