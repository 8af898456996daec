import ABI
import Chain
package import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Configuration
import EthRPC
import JSON
import Logging
package import NodeHost
package import Primitives
import Validation

/// The part of a root chain's node in a rollback of the whole tree (rollback-rules.md).
package struct TreeRollback: Sendable {
    private let host: NodeContext
    private let network: any LaunchedNetwork
    private let own: ChainClient

    /// Nil if the node has no roster, so that it knows no nodes of child chains.
    package init?(in node: NodeContext) {
        guard let network = node.network, node.chain.rules.canHaveChildren else { return nil }
        (host, self.network) = (node, network)
        own = ChainClient([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID)
    }

    /// Why a rollback would strand funds. Nil if it would not.
    package func objection(to rollback: ProposedRollback) async -> String? {
        // Most networks have no child, and this costs far less than a call.
        guard (try? host.storage(of: SystemAddress.chainRegistry, RegistryABI.childCountSlot))?.isZero != true else {
            return nil
        }
        do throws(ChainError) {
            if let reason = try await strandedFunds(after: rollback.height) { return reason }
            return rollback.keepsTransactions ? try await repeatedFreeze(after: rollback.height) : nil
        } catch {
            return "cannot be checked for the child chains: \(error)"
        }
    }

    private func strandedFunds(after height: Height) async throws(ChainError) -> String? {
        let children = try await own.read(RegistryABI.children, 0, of: SystemAddress.chainRegistry)
        guard !children.isEmpty else { return nil }
        if let deleted = try await deletedChain(revivedAt: height) {
            return "would put funds back on the child chain \(deleted.name), which has been deleted since. "
                + "Restore a snapshot that includes that chain instead"
        }
        for id in children where !network.descendants.contains(where: { $0.rules.chainID == id }) {
            // Only a closed chain is frozen with nothing left.
            guard try await own.registration(of: id)?.isFrozen == true, try await funds(of: id, at: .latest).isZero,
                case let then = try await funds(of: id, at: .height(height)), !then.isZero
            else { continue }
            return "would put \(then.formattedKLAY) back on the child chain \(id), which has been closed since. "
                + "Restore a snapshot that includes that chain instead"
        }
        for chain in network.descendants where chain.rules.tree?.recoveryKey == nil {
            let id = chain.rules.parent?.line.first ?? chain.rules.chainID
            let (now, then) = try await (own.messageCounts(with: id), own.messageCounts(with: id, at: .height(height)))
            // With the amendment, a chain needs its key only to discard blocks.
            guard chain.rules.hasTreeRules ? then.sent < now.sent : !now.held.isZero || !then.held.isZero else {
                continue
            }
            let cause = chain.rules.hasTreeRules ? "has no recovery key" : "has the rules of an older version"
            return "would strand the funds on the child chain \(chain.name), which \(cause) and cannot follow. "
                + "Delete the chain first with `reset --child \(chain.name)`"
        }
        return nil
    }

    /// Kept transactions would freeze a child again at its last checkpoint, and exits need the state of that block.
    private func repeatedFreeze(after height: Height) async throws(ChainError) -> String? {
        for chain in network.descendants where chain.depth == 1 {
            let id: UInt64 = chain.rules.chainID
            guard try await own.registration(of: id)?.isFrozen == true,
                try await own.registration(of: id, at: .height(height))?.isFrozen != true,
                try await keptHeight(of: chain, ifRootKeeps: height) < own.checkpointHeight(of: id)
            else { continue }
            return "would freeze the child chain \(chain.name) again at a block that it discards, so that nobody could "
                + "withdraw. Roll back without keeping the transactions"
        }
        return nil
    }

    private func deletedChain(revivedAt height: Height) async throws(ChainError) -> DeletedChain? {
        for chain in try DeletedChain.all(in: network.deletedChainsPath) where chain.heights.contains(height) {
            // A snapshot has brought it back, or the deletion was interrupted.
            if network.descendants.contains(where: { $0.name == chain.name && $0.rules.chainID == chain.chainID }) {
                continue
            }
            if try await own.summary(of: .height(chain.heights.upperBound))?.hash == chain.endHash { return chain }
        }
        return nil
    }

    /// The deposits and the stake of a child.
    private func funds(of child: UInt64, at block: BlockID) async throws(ChainError) -> UInt256 {
        let bond = try await own.registration(of: child, at: block)?.bond ?? 0
        return try await bond + own.messageCounts(with: child, at: block).held
    }

    /// Predicts the block to which `ChainLineage.requiredRollback` would return a descendant.
    package func keptHeight(of chain: LaunchedChain, ifRootKeeps height: Height) async throws(ChainError) -> Height {
        let (id, child): (UInt64, ChainClient) = (chain.rules.chainID, chain.client())
        var (parent, parentHeight): (ChainClient, Height) = (own, height)
        if let above = network.descendants.first(where: { $0.rules.chainID == chain.rules.parent?.parentID }) {
            (parent, parentHeight) = (above.client(), try await keptHeight(of: above, ifRootKeeps: height))
        }
        let kept: BlockID = .height(parentHeight)
        if chain.rules.shard != nil {
            guard try await parent.registration(of: id, at: kept) != nil else { return 0 }
            return try await parent.read(ShardRegistryABI.shard, id, of: SystemAddress.chainRegistry, at: kept).0
        }
        let sent: UInt64 = try await parent.messageCounts(with: id, at: kept).sent
        func survives(_ block: Height) async throws(ChainError) -> Bool {
            try await child.messageCounts(with: parent.chainID, at: .height(block)).received <= sent
        }
        let head: Height = try await child.height()
        return try await survives(head) ? head : lastHeight(below: head, where: survives)
    }

    /// The nodes of the descendants. A chain can follow a rollback only after its parent.
    package func dependents(for purpose: BarrierPurpose) -> [Contact] {
        network.descendants.flatMap { chain -> [Contact] in
            // Only a child's relayers have deadlines here. A shard's also count seconds of real time.
            let nodes: [RosterEntry] =
                purpose != .timeJump || (chain.depth == 1 && chain.rules.shard == nil) ? chain.roster : []
            return nodes.map {
                Contact(
                    "\($0.name) of \(chain.name)", stage: chain.depth, at: $0.rpc, token: host.settings.rpcToken,
                    process: $0.process)
            }
        }
    }

}
