import ABI
import Chain
package import ChainAccess
import ChildChainContracts
import Primitives

/// The work that is due between a child chain and its parent at one moment.
package struct LinkProgress: Sendable {
    package enum Work: CaseIterable, Sendable {
        case checkpoint, endorsement, deliveryToChild, deliveryToParent
    }

    /// The next item of each kind of work that is due: a block height or a message number.
    package var due: [Work: UInt64] = [:]
    /// Whether checkpoints become final without a ranger's endorsement.
    package var lacksEndorsers = false
    /// The heads of the parent and the child.
    package var heads: (parent: UInt64, child: UInt64) = (0, 0)
    /// The time between the parent's latest blocks. It is read only if work is due.
    package var parentBlockTime = Duration.zero

    /// The most blocks that the parent needs until the child's messages are final. Zero if they all are.
    package var blocksUntilFinal: UInt64 = 0

    package init() {}

    /// Nil if the child is not registered or is frozen, so that no progress is expected.
    ///
    /// - Parameter checkpointInterval: Child blocks between checkpoints while no message is waiting.
    package init?(of chains: ChainLineage<some ChainView>, checkpointInterval: UInt64) async throws(ChainError) {
        let (parent, child, id) = (chains.parent, chains.child, chains.child.chainID)
        guard try await parent.registration(of: id)?.isFrozen == false else { return nil }
        heads = (try await parent.height(), try await child.height())

        func sentByChild(through height: Height) async throws(ChainError) -> UInt64 {
            try await child.messageCounts(with: parent.chainID, at: .height(min(height, heads.child))).sent
        }
        let checkpoint = try await parent.checkpointHeight(of: id)
        if heads.child >= checkpoint + checkpointInterval { due[.checkpoint] = checkpoint + 1 }
        if case let all = try await sentByChild(through: heads.child), all > 0 {
            if try await all > sentByChild(through: checkpoint) { due[.checkpoint] = checkpoint + 1 }
            let finalMessages = try await sentByChild(through: parent.finalizedHeight(of: id))
            let atParent = try await parent.messageCounts(with: id).received
            if finalMessages > atParent { due[.deliveryToParent] = atParent + 1 }
            if all > finalMessages {
                blocksUntilFinal = try await parent.read(RegistryABI.child, id, of: SystemAddress.chainRegistry).2 + 1
            }
        }

        // Only the root's head is final.
        var final = try await chains.root.height()
        for (upper, lower) in zip(chains.ancestors, chains.ancestors.dropFirst()) {
            final = try await upper.finalizedHeight(of: lower.chainID, at: .height(final))
        }
        let sent = try await parent.messageCounts(with: id, at: .height(final)).sent
        let atChild = try await child.messageCounts(with: parent.chainID).received
        if sent > atChild { due[.deliveryToChild] = atChild + 1 }

        do throws(ChainError) {
            lacksEndorsers = try await parent.rangers(of: id).isEmpty
            due[.endorsement] = try await parent.read(RegistryABI.unendorsed, id, of: SystemAddress.chainRegistry).0
                .first
        } catch {
            // The registry of an older chain has no endorsements.
            guard error.rejection == .reverted else { throw error }
            lacksEndorsers = true
        }
        if !due.isEmpty { parentBlockTime = try await Self.blockTime(of: parent, head: heads.parent) }
    }

    /// The shorter of the last two intervals, because a single one may include an outage or a time jump.
    private static func blockTime(of chain: some ChainView, head: Height) async throws(ChainError) -> Duration {
        var times: [UInt64] = []
        for height in head - min(head, 2)...head {
            if let block = try await chain.summary(of: .height(height)) { times.append(block.timestamp) }
        }
        return .seconds(zip(times, times.dropFirst()).map { $1 - min($0, $1) }.min() ?? 0)
    }
}
