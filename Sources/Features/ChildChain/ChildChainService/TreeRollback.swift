import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import Configuration
import JSON
import Logging
package import NodeHost
import Primitives
import Validation

/// The part of a root chain's node in a rollback of the whole tree (docs/chain-trees.md).
package struct TreeRollback: Sendable {
    private let host: NodeContext
    private let network: any LaunchedNetwork

    /// A node that takes longer, such as a paused one, follows by itself later.
    private static let timeout = Duration.seconds(3)

    /// Nil if no launcher has started the node, so that it knows no nodes of child chains.
    package init?(in node: NodeContext) {
        guard let network = node.network, node.chain.rules.canHaveChildren else { return nil }
        (host, self.network) = (node, network)
    }

    /// Why a rollback would strand funds. Nil if every descendant that has any can follow.
    package func objection() async -> String? {
        let own = ChainClient([RPCAddress(host.settings.rpc)], chainID: host.chain.rules.chainID)
        for chain in network.descendants where chain.rules.tree?.recoveryKey == nil {
            let child = chain.rules.parent?.line.first ?? chain.rules.chainID
            do throws(ChainError) {
                guard try await !own.messageCounts(with: child).held.isZero else { continue }
            } catch {
                return "cannot read the deposits on the child chain \(chain.name): \(error)"
            }
            let cause =
                chain.rules.hasTreeRules
                ? "it was created without a recovery key" : "it has the rules of an older version"
            return "a rollback would strand the funds on the child chain \(chain.name), which cannot follow because "
                + "\(cause). Withdraw them and delete the chain first with `reset --child \(chain.name)`, or give them "
                + "up with `reset --child \(chain.name) --force`"
        }
        return nil
    }

    /// Returns when all running nodes of the descendants have followed. A chain can do that only after its parent.
    package func waitForDescendants() async {
        for chain in network.descendants where chain.rules.tree?.recoveryKey != nil {
            await withTaskGroup { group in
                for node in chain.nodes { group.addTask { await notify(node, of: chain) } }
            }
        }
    }

    private func notify(_ node: Endpoint, of chain: LaunchedChain) async {
        var options = ChainClient.Options()
        options.timeout = Self.timeout
        do throws(ChainError) {
            _ = try await ChainClient([RPCAddress(node)], chainID: chain.rules.chainID, options)
                .requestOnce(RPCRequest(followParentMethodName))
        } catch {
            host.log.info("the node of \(chain.name) at \(node) has not confirmed the rollback yet: \(error)")
        }
    }
}
