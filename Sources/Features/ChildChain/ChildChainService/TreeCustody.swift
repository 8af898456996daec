import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Configuration
package import NodeAPI
package import NodeHost
import Primitives
import Validation

/// What backs the money on the parent and the children of this node's chain. Nil if it has neither.
package func chainTreeCustody(in node: NodeContext) async throws -> Custody? {
    let isChild: Bool = node.chain.rules.parent != nil
    if !isChild, try await !hasOpenChild(node) { return nil }
    return Custody(
        of: isChild ? "the parent chain" : "the child chains",
        transfers: [
            LogQuery(contract: SystemAddress.mailbox, topics: [MailboxABI.transferTopics]),
            LogQuery(contract: SystemAddress.chainRegistry, topics: [RegistryABI.transferTopics]),
        ])
}

/// The registry also knows the children that run from other directories.
private func hasOpenChild(_ node: NodeContext) async throws -> Bool {
    guard node.chain.rules.canHaveChildren,
        try !node.storage(of: SystemAddress.chainRegistry, RegistryABI.childCountSlot).isZero
    else { return false }
    let chain: ChainClient = .init([RPCAddress(node.settings.rpc)], chainID: node.chain.rules.chainID)
    for id in try await chain.read(RegistryABI.children, 0, of: SystemAddress.chainRegistry) {
        // Only a closed chain is frozen and has neither a bond nor deposits.
        guard let child = try await chain.registration(of: id), child.isFrozen, child.bond.isZero,
            try await chain.messageCounts(with: id).held.isZero
        else { return true }
    }
    return false
}
