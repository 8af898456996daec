import Chain
import EVM
package import NativeCalls

extension ChainFeature {
    /// Stakes, rangers' bonds and fault reports, and the payments to contributors at the end of each epoch.
    package static let economy = ChainFeature(
        builtIn: "economy", isEnabled: { $0.economy != nil },
        contracts: { chain in
            guard let economy = chain.rules.economy else { return [] }
            let rangers = Rangers(chain, economy)
            return [
                FeatureContract(Staking(chain.rules, economy)), FeatureContract(rangers),
                FeatureContract(Contributions(rangers)),
            ]
        },
        closingCalls: { rules in
            guard let economy = rules.economy else { return nil }
            return { block, _ in economy.ends(with: block.number) ? Contributions.payday : [] }
        })
}
