package import Chain
package import Crypto
package import EVM
package import Primitives
package import Validation

/// What a feature adds to the chains that have it. Everything in here is a chain rule: it must be deterministic, and once
/// released it can change only with a new version of the feature.
package struct ChainFeature: Sendable {
    package let name: String
    /// Whether a chain with these rules has the feature.
    package let isEnabled: @Sendable (ChainRules) -> Bool
    /// The native contracts of a chain that has the feature.
    package let contracts: @Sendable (ChainContext) -> [FeatureContract]
    /// The calls that the chain makes at the end of every block, or nil for none.
    package let closingCalls: @Sendable (ChainRules) -> ChainSpec.ClosingCalls?

    /// A feature of rules versions 2 to 10. It has a field in `ChainRules`, and `Genesis` adds its accounts.
    package init(
        builtIn name: String, isEnabled: @escaping @Sendable (ChainRules) -> Bool,
        contracts: @escaping @Sendable (ChainContext) -> [FeatureContract],
        closingCalls: @escaping @Sendable (ChainRules) -> ChainSpec.ClosingCalls? = { _ in nil }
    ) {
        self.name = name
        self.isEnabled = isEnabled
        self.contracts = contracts
        self.closingCalls = closingCalls
    }
}

/// A native contract and its address.
package struct FeatureContract: Sendable {
    package let address: Address
    package let contract: any NativeContract

    package init<Contract: SystemContract>(_ contract: Contract) {
        self.init(DeployedContract(contract), at: Contract.address)
    }

    /// A contract without an ABI, such as a precompile.
    package init(_ contract: any NativeContract, at address: Address) {
        self.address = address
        self.contract = contract
    }
}

/// What a feature needs to create the contracts of one chain.
package struct ChainContext: Sendable {
    package let genesis: Genesis
    /// The scheme of the nodes' signatures. Simulated networks use a faster one.
    package let scheme: any SignatureScheme
    /// Assembles a whole chain, for contracts that check proofs about this chain or another. It is passed in because only
    /// the module above all features knows them all.
    package let spec: @Sendable (Genesis, any SignatureScheme) -> ChainSpec

    package var rules: ChainRules { genesis.rules }

    package init(
        _ genesis: Genesis, scheme: any SignatureScheme,
        spec: @escaping @Sendable (Genesis, any SignatureScheme) -> ChainSpec
    ) {
        self.genesis = genesis
        self.scheme = scheme
        self.spec = spec
    }
}
