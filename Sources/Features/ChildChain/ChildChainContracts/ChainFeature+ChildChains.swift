import Chain
package import NativeCalls

extension ChainFeature {
    /// The mailbox of a chain with a parent or children, and the registry of a chain that can have children.
    package static let childChains = ChainFeature(
        builtIn: "children", isEnabled: { $0.hasNeighbours },
        contracts: { chain in
            [FeatureContract(Mailbox(chain.rules, verifying: chain.scheme))]
                + (chain.rules.canHaveChildren ? [FeatureContract(ChainRegistry(chain))] : [])
        })
}
