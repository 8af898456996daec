package import Chain
package import ChainAccess
import ChildChainContracts
package import Primitives

/// Decides what a node of a child chain has to do because of its parent's registry.
package struct ParentFollower: Sendable {
    package enum Instruction: Sendable {
        /// The parent does not know the chain yet, so there is nothing to relay.
        case waitForRegistration
        case rollBack(Continuation)
        /// - Parameter published: The node's next block, if only the parent chain has it.
        case proceed(published: CertifiedBlock?)
    }

    private var gap = MissingBlockDetector()

    package init() {}

    /// - Parameters:
    ///   - identity: The hash that the node signs votes for in its current era.
    ///   - now: The time since any fixed moment.
    /// - Throws: Also if the chain or one of its ancestors is frozen.
    package mutating func step(
        on chains: ChainLineage<some ChainView>, inEra identity: Hash32, at now: Duration
    ) async throws(ChainError) -> Instruction {
        let (parent, id) = (chains.parent, chains.child.chainID)
        // A verdict in a block that is not final could itself be rolled back.
        let final = try await chains.finalHeights()[chains.ancestors.count - 1]
        if let judged = try await parent.registration(of: id, at: .height(final)), judged.identity != identity {
            guard let verdict = try await parent.verdict(on: id, ending: identity, through: final) else {
                throw .failed(
                    "the parent chain no longer accepts this chain's checkpoints",
                    reason: "this chain was rolled back without a decision by the parent chain")
            }
            return .rollBack(verdict.continuation)
        }
        guard let registration = try await parent.registration(of: id) else { return .waitForRegistration }
        guard !registration.isFrozen else {
            throw .failed(
                "this chain is frozen because its whole council sealed an invalid block or withheld blocks",
                reason: "users can withdraw their funds with `firetower leave` (forced exit)")
        }
        if let frozen = try await chains.ancestors.firstFrozenChain() {
            throw .failed("the ancestor chain \(frozen) is frozen", reason: "funds on this chain cannot be withdrawn")
        }
        guard let missing = try await gap.missingHeight(on: chains, at: now) else { return .proceed(published: nil) }
        return .proceed(published: try await parent.publishedBlock(missing, of: id))
    }
}

/// Notices that a node receives no blocks although its chain has checkpointed later ones.
struct MissingBlockDetector: Sendable {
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
        guard head < checkpoint, let lastProgress, lastProgress.head == head else {
            self.lastProgress = (head, now)
            return nil
        }
        return now - lastProgress.time >= Self.stallTime ? head + 1 : nil
    }
}
