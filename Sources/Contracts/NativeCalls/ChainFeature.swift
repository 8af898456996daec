package import Chain
package import Crypto
package import EVM
package import Primitives
package import Validation

/// What a feature adds to the chains that have it. Everything in here is a chain rule: it must be deterministic, and
/// once released it can change only with a new version of the feature.
package struct ChainFeature: Sendable {
    package let name: String
    /// Whether a chain with these rules has the feature.
    package let isEnabled: @Sendable (ChainRules) -> Bool
    /// The native contracts of a chain that has the feature.
    package let contracts: @Sendable (ChainContext) -> [FeatureContract]
    /// The calls that the chain makes at the end of every block, or nil for none.
    package let closingCalls: @Sendable (ChainRules) -> ChainSpec.ClosingCalls?

    let versions: ClosedRange<UInt64>
    let problem: @Sendable (ChainRules) -> String?
    let accounts: @Sendable (ChainRules) -> [GenesisAccount]

    /// A feature that a chain has if `ChainRules.features` names it. The closures find its version and parameters with
    /// `ChainRules.feature(named:)`.
    ///
    /// - Parameters:
    ///   - problem: Why the feature cannot run under these rules, or nil if it can. The other closures see only rules
    ///     that passed. Rules can come from a transaction, so it must not trap on any.
    ///   - accounts: What a genesis must contain, including a `GenesisAccount.native` for each contract.
    package init(
        name: String, versions: ClosedRange<UInt64> = 1...1,
        problem: @escaping @Sendable (ChainRules) -> String? = { _ in nil },
        accounts: @escaping @Sendable (ChainRules) -> [GenesisAccount],
        contracts: @escaping @Sendable (ChainContext) -> [FeatureContract],
        closingCalls: @escaping @Sendable (ChainRules) -> ChainSpec.ClosingCalls? = { _ in nil }
    ) {
        precondition(FeatureEntry.isName(name), "a feature's name consists of ASCII letters and digits")
        self.name = name
        self.versions = versions
        self.problem = problem
        self.accounts = accounts
        self.contracts = contracts
        self.closingCalls = closingCalls
        isEnabled = { $0.feature(named: name) != nil }
    }

    /// A feature of rules versions 2 to 10. It has a field in `ChainRules`, and `Genesis` checks it and adds its
    /// accounts.
    package init(
        builtIn name: String, isEnabled: @escaping @Sendable (ChainRules) -> Bool,
        contracts: @escaping @Sendable (ChainContext) -> [FeatureContract],
        closingCalls: @escaping @Sendable (ChainRules) -> ChainSpec.ClosingCalls? = { _ in nil }
    ) {
        self.name = name
        self.isEnabled = isEnabled
        self.contracts = contracts
        self.closingCalls = closingCalls
        versions = 1...1
        problem = { _ in nil }
        accounts = { _ in [] }
    }
}

extension [ChainFeature] {
    /// The feature for `entry`, if it is an amendment or this list has it in that version.
    package func feature(for entry: FeatureEntry) throws(FeatureError) -> ChainFeature {
        let all: [ChainFeature] = self + ChainFeature.amendments + ChainFeature.options
        guard let feature = all.first(where: { $0.name == entry.name }) else {
            throw .unknown(entry.name, known: map(\.name))
        }
        guard feature.versions.contains(entry.version) else {
            throw .unsupportedVersion(entry.name, supported: feature.versions, found: entry.version)
        }
        return feature
    }

    /// The accounts to put into a new genesis for the features that `rules` name.
    package func genesisAccounts(under rules: ChainRules) throws(FeatureError) -> [GenesisAccount] {
        try named(by: rules).flatMap { $0.accounts(rules) }
    }

    /// The features that the rules of `genesis` name, after checking that it has their accounts.
    package func enabled(in genesis: Genesis) throws(FeatureError) -> [ChainFeature] {
        let features = try named(by: genesis.rules)
        guard !features.isEmpty else { return [] }
        try RewardContracts.check(genesis)
        var taken = Set(
            (Predeploys.accounts + Genesis.accounts(impliedBy: genesis.rules, genesis.council)).map(\.address))
        for feature in features {
            for account in feature.accounts(genesis.rules) {
                guard taken.insert(account.address).inserted else { throw .addressTaken(feature.name, account.address) }
                guard genesis.accounts.contains(where: { $0.address == account.address && $0.code == account.code })
                else { throw .missingAccount(feature.name, account.address) }
            }
        }
        return features
    }

    /// In the order of the rules, so that the order of the program's list cannot affect a chain.
    private func named(by rules: ChainRules) throws(FeatureError) -> [ChainFeature] {
        var features: [ChainFeature] = []
        for entry in rules.features {
            let feature = try feature(for: entry)
            if let reason = feature.problem(rules) { throw .rejected(entry.name, reason: reason) }
            features.append(feature)
        }
        return features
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
    /// The features that `rules.features` names.
    package let features: [ChainFeature]
    /// Nil unless a contract has assembled this chain to replay its transactions.
    private(set) var replay: ReplayMonitor?
    private let assemble: @Sendable (ChainContext) -> ChainSpec

    package var rules: ChainRules { genesis.rules }

    /// - Parameters:
    ///   - features: The result of `enabled(in: genesis)`.
    ///   - assemble: Passed in because only the module above all features knows them all.
    package init(
        _ genesis: Genesis, features: [ChainFeature], scheme: any SignatureScheme,
        assemble: @escaping @Sendable (ChainContext) -> ChainSpec
    ) {
        self.genesis = genesis
        self.features = features
        self.scheme = scheme
        self.assemble = assemble
    }

    /// Assembles a whole chain, for contracts that check proofs.
    ///
    /// - Precondition: `other` is this chain's genesis or a result of `SystemCall.genesis(_:on:)`.
    package func replayedChain(of other: Genesis, verifying scheme: any SignatureScheme) -> ReplayedChain {
        replayedChain(of: other, verifying: scheme, assuming: nil)
    }

    /// - Parameter assumption: The outcome of the staged proof that the replayed block verifies.
    func replayedChain(
        of other: Genesis, verifying scheme: any SignatureScheme, assuming assumption: StagedOutcome?
    ) -> ReplayedChain {
        let shared = features.filter { $0.isEnabled(other.rules) }
        precondition(shared.count == other.rules.features.count, "a chain judges only chains whose features it has")
        let monitor = ReplayMonitor(assuming: assumption)
        var context = ChainContext(other, features: shared, scheme: scheme, assemble: assemble)
        context.replay = monitor
        var spec: ChainSpec = assemble(context)
        spec.isReplayedByContract = true
        return ReplayedChain(spec: spec, monitor: monitor)
    }
}
