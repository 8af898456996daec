package import Chain
package import ChainAccess
import ChildChainContracts
import NativeCalls
package import Primitives

/// Views of a child chain and of all its ancestors.
package struct ChainLineage<View: ChainView>: Sendable {
    /// From the root to the parent.
    package let ancestors: [View]
    package let child: View

    package var root: View { ancestors[0] }
    package var parent: View { ancestors[ancestors.count - 1] }

    package init(ancestors: [View], child: View) {
        precondition(!ancestors.isEmpty, "a child chain has a parent")
        (self.ancestors, self.child) = (ancestors, child)
    }

    /// Whether a message between the child and its parent is undelivered. Empty blocks can make it final.
    package func hasMessagesInFlight() async throws(ChainError) -> Bool {
        let (down, up) = try await (
            parent.messageCounts(with: child.chainID), child.messageCounts(with: parent.chainID)
        )
        return down.sent > up.received || up.sent > down.received
    }

    /// The last final block of each ancestor. Only the root's head is final: the others can be rolled back.
    func finalHeights() async throws(ChainError) -> [Height] {
        var heights = [try await root.height()]
        for (upper, lower) in zip(ancestors, ancestors.dropFirst()) {
            let block = BlockID.height(heights[heights.count - 1])
            do throws(ChainError) {
                heights.append(try await upper.finalizedHeight(of: lower.chainID, at: block))
            } catch {
                guard error.rejection == .reverted else { throw error }
                throw .failed(
                    "the ancestor chain \(lower.chainID) is not registered on its parent chain",
                    reason: "a rollback may have discarded that. `firetower up` registers it again")
            }
        }
        return heights
    }
}

extension Array where Element: ChainView {
    /// The id of the first chain that its parent has frozen, if each chain is the parent of the next.
    package func firstFrozenChain() async throws(ChainError) -> UInt64? {
        for (upper, lower) in zip(self, dropFirst())
        where try await upper.registration(of: lower.chainID)?.isFrozen == true {
            return lower.chainID
        }
        return nil
    }

    /// The lowest block to which the first chain can roll back while the last one keeps its block `height`.
    package func rootHeight(keeping height: Height) async throws(ChainError) -> Height {
        var height = height
        for (upper, lower) in zip(self, dropFirst()).reversed() {
            let received = try await lower.messageCounts(with: upper.chainID, at: .height(height)).received
            height = try await upper.firstBlock(sending: received, to: lower.chainID, through: upper.height())
        }
        return height
    }
}

/// What never changes about a lineage, so that agents read it only once.
package struct LineageGenesis: Sendable {
    let child: Genesis
    let childIdentity: ChainIdentity
    /// What the child's genesis says about the root.
    let terms: ParentTerms
    let rootIdentity: ChainIdentity
    /// Nil if the child was created without the `chainTree` amendment.
    let tree: ChainTreeRules?
    let parentHasTreeRules: Bool
    let parentHasStagedProofs: Bool
    let parentHasIsolatedMessages: Bool
    package let shard: ShardIdentity?

    var isShard: Bool { shard != nil }

    /// - Throws: If the child's genesis names another parent.
    package init(of chains: ChainLineage<some ChainView>) async throws(ChainError) {
        let child = try await chains.child.genesis()
        guard let terms = child.rules.parent, terms.parentID == chains.parent.chainID else {
            let isSwapped = try await chains.parent.genesis().rules.parent?.parentID == chains.child.chainID
            throw .failed(
                "chain \(chains.child.chainID) is not a child chain of chain \(chains.parent.chainID)",
                reason: isSwapped
                    ? "parent and child are swapped" : "its genesis names a different parent chain, or none")
        }
        (self.child, childIdentity, self.terms) = (child, child.identity, terms)
        rootIdentity = try await chains.root.genesis().identity
        let parentRules = try await chains.parent.genesis().rules
        (tree, parentHasTreeRules) = (child.rules.tree, parentRules.hasTreeRules)
        parentHasIsolatedMessages = parentRules.hasIsolatedMessages
        (parentHasStagedProofs, shard) = (parentRules.hasStagedProofs, child.rules.shard)
    }

    /// The hash that the child's votes are signed for in the era of `recovery`.
    func childIdentity(in recovery: RecoveryRecord?) -> Hash32 {
        (recovery?.identity(of: childIdentity) ?? childIdentity).genesis
    }
}
