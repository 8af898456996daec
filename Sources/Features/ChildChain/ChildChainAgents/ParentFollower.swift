package import Chain
package import ChainAccess
import ChildChainContracts
import Primitives

/// Decides what a node of a child chain has to do because of its parent's registry.
package struct ParentFollower: Sendable {
    package enum Instruction: Sendable {
        /// The parent does not know the chain yet, so there is nothing to relay.
        case waitForRegistration
        case rollBack(RecoveryRecord)
        /// - Parameter published: The node's next block, if only the parent chain has it.
        case proceed(published: CertifiedBlock?)
        /// The parent accepts no more checkpoints, but the withdrawals in the last good one are still due.
        case frozen
    }

    private var gap = MissingBlockDetector()

    package init() {}

    /// Whether the parent has a checkpoint of a block that the node lacks.
    package var isBehindCheckpoint: Bool { gap.isBehind }

    /// - Parameters:
    ///   - chains: Their child is the node itself.
    ///   - now: The time since any fixed moment.
    /// - Throws: Also if an ancestor is frozen.
    package mutating func step(
        on chains: ChainLineage<some ChainView>, _ genesis: LineageGenesis, at now: Duration
    ) async throws(ChainError) -> Instruction {
        let (parent, id) = (chains.parent, chains.child.chainID)
        if let next = try await Self.rollbackWithRoot(on: chains, genesis) { return .rollBack(next) }
        if let next = try await Self.rollbackByVerdict(on: chains, genesis) { return .rollBack(next) }
        guard let registration = try await parent.registration(of: id) else { return .waitForRegistration }
        guard !registration.isFrozen else { return .frozen }
        if let frozen = try await chains.ancestors.firstFrozenChain() {
            throw .failed(
                "the ancestor chain \(frozen) is frozen",
                reason: genesis.tree == nil
                    ? "funds on this chain cannot be withdrawn"
                    : "users can withdraw their funds with a forced exit: see `exit --help`")
        }
        guard let missing = try await gap.missingHeight(on: chains, at: now) else { return .proceed(published: nil) }
        return .proceed(published: try await parent.publishedBlock(missing, of: id))
    }

    /// The rollback with which the node follows one of the root. Nil if it needs none.
    ///
    /// - Throws: If it needs one, and the parent's registry would not accept it.
    package static func rollbackWithRoot(
        on chains: ChainLineage<some ChainView>, _ genesis: LineageGenesis
    ) async throws(ChainError) -> RecoveryRecord? {
        guard let next = try await chains.requiredRollback(genesis) else { return nil }
        guard genesis.tree?.recoveryKey != nil else {
            throw .failed(
                "block \(next.height + 1) has received a message that a rollback of chain \(chains.root.chainID) has "
                    + "discarded", reason: "this chain has no recovery key with which it could follow. Recreate it")
        }
        return next
    }

    private static func rollbackByVerdict(
        on chains: ChainLineage<some ChainView>, _ genesis: LineageGenesis
    ) async throws(ChainError) -> RecoveryRecord? {
        let (parent, id) = (chains.parent, chains.child.chainID)
        let own = try await chains.child.latestRecovery()
        let identity = genesis.childIdentity(in: own)
        // A verdict in a block that is not final could itself be rolled back.
        let final = try await chains.finalHeights()[chains.ancestors.count - 1]
        guard let judged = try await parent.registration(of: id, at: .height(final)), judged.identity != identity
        else { return nil }
        if let own, genesis.tree?.recoveryKey != nil, judged.era < own.era {
            // Usually a relayer is about to report this era.
            let verdict = try await parent.verdict(on: id, through: final) {
                genesis.childIdentity(in: $0) == judged.identity
            }?.recovery
            guard let verdict, verdict.height < own.height,
                case let next = try await chains.child.recoveryRecord(at: .height(verdict.height + 1))?.recovery,
                next != verdict, next?.era ?? 0 <= verdict.era
            else { return nil }
            // A rollback of the root has replaced the verdict that this chain followed, so the registry rejects the
            // seals of every block since.
            return try await chains.recoveryRecord(
                after: own, era: own.era + 1, keeping: verdict.height, council: verdict.council,
                decidedAt: verdict.decidedAt, rootEra: own.rootEra, genesis)
        }
        if let verdict = try await parent.verdict(on: id, ending: identity, through: final) {
            return verdict.recovery
        }
        // The chain followed its root while the registry gave a verdict. A further era keeps only what both keep.
        if let own, genesis.tree?.recoveryKey != nil, judged.era == own.era,
            let verdict = try await parent.verdict(
                on: id, through: final, where: { genesis.childIdentity(in: $0) == judged.identity })?.recovery
        {
            let lower = verdict.height <= own.height ? verdict : own
            return try await chains.recoveryRecord(
                after: own, era: own.era + 1, keeping: lower.height, council: lower.council,
                decidedAt: verdict.decidedAt, rootEra: own.rootEra, genesis)
        }
        throw .failed(
            "the parent chain does not accept this node's checkpoints",
            reason: "its registry knows another era of this chain than this node")
    }
}

/// Notices that a node receives no blocks although its chain has checkpointed later ones.
struct MissingBlockDetector: Sendable {
    private(set) var isBehind: Bool = false
    private var lastProgress: (head: Height, time: Duration)?

    /// A syncing node makes progress more often than this. It is well below the shortest challenge period.
    private static let stallTime = Duration.milliseconds(500)
    /// How long a node may need to find its peers.
    private static let peerSearchTime = Duration.seconds(10)

    /// Whether the node has had time to get the block from a peer.
    func hasWaitedForPeers(at now: Duration) -> Bool {
        lastProgress.map { now - $0.time >= Self.peerSearchTime } ?? false
    }

    /// The height of the node's next block, if that is overdue.
    mutating func missingHeight(
        on chains: ChainLineage<some ChainView>, at now: Duration
    ) async throws(ChainError) -> Height? {
        let head = try await chains.child.height()
        let checkpoint = try await chains.parent.checkpointHeight(of: chains.child.chainID)
        isBehind = head < checkpoint
        guard isBehind, let lastProgress, lastProgress.head == head else {
            self.lastProgress = (head, now)
            return nil
        }
        return now - lastProgress.time >= Self.stallTime ? head + 1 : nil
    }
}
