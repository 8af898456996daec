import ABI
import Chain
import EVM
package import NativeCalls
package import Validation

extension ChainFeature {
    /// The mailbox of a chain with a parent or children, and the registry of a chain that can have children.
    package static let childChains = ChainFeature(
        builtIn: "children", isEnabled: { $0.hasNeighbours },
        contracts: { chain in
            [FeatureContract(Mailbox(chain.rules, verifying: chain.scheme))]
                + (chain.rules.canHaveChildren ? [FeatureContract(ChainRegistry(chain))] : [])
        })
}

extension ChainSpec {
    /// Tells the mailbox of a child chain when an era follows a rollback of the root, and the registry of a root with
    /// shards when it begins one.
    package mutating func connectMailbox() {
        if rules.parent == nil, rules.shards != nil {
            eraOpening = { [.bySystem(to: ChainRegistry.address, ShardRegistryABI.beginEra.data($0.era))] }
        }
        guard rules.parent != nil, rules.hasTreeRules else { return }
        eraOpening = { record in
            record.rootEra.map { [.bySystem(to: Mailbox.address, MailboxABI.awaitRecovery.data($0))] } ?? []
        }
    }
}
