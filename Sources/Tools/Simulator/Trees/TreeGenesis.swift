package import Chain
package import ChainAccess
package import Crypto
import NativeCalls
package import Primitives

/// The accounts of a simulated chain tree, other than the users' wallets. Each has the same key on every chain.
package enum TreeAccounts {
    /// Registers the children, and pays their stakes.
    package static let founder = SimulatedNetwork.rangerAccount(100)
    /// Sends corrupted copies of the relayers' transactions ahead of them.
    package static let attacker = SimulatedNetwork.rangerAccount(101)
    /// Sends the transactions of large blocks.
    package static let bulkSender = SimulatedNetwork.rangerAccount(102)
    static let sponsor = SimulatedNetwork.rangerAccount(109)
    /// Pays for forced exits.
    package static let exitPayer: AccountKey = SimulatedNetwork.rangerAccount(110)
    /// For the test messages to a chain's parent and to its child.
    package static let probers = (103...104).map(SimulatedNetwork.rangerAccount)
    /// For each child: the relayer in its first ranger, and the careless one.
    package static let relayers = [105, 107].map { (0...1).map($0.advanced(by:)).map(SimulatedNetwork.rangerAccount) }
    /// By machine: the account that receives a validator's rewards, owns its stake, and casts its votes.
    package static let voters = (120..<127).map(SimulatedNetwork.rangerAccount)
    /// By machine: the account of its staking agent.
    static let agents = (0..<9).map(SimulatedNetwork.rangerAccount)

    package static let balance = SimulatedNetwork.klay(100_000)
    package static let childStake = SimulatedNetwork.klay(400)
    /// What each user's wallet has at first, all on the root.
    package static let fortune = SimulatedNetwork.klay(1_000)

    static var funded: [GenesisAccount] {
        let keys = [founder, attacker, bulkSender, sponsor, exitPayer] + probers + relayers.joined() + voters + agents
        let wallets = (0..<SimulatedNetwork.walletCount).map(SimulatedNetwork.wallet)
        return keys.map { GenesisAccount(address: $0.address, balance: balance) }
            + wallets.map { GenesisAccount(address: $0.address, balance: fortune) }
    }
}

// The genesis of each chain of a tree, with the rules that the launcher gives a new network.
extension SimulatedNetwork {
    package static let courtKeys: [AccountKey] = (0..<10).map { rangerAccount(200 + $0) }
    /// The court's accounts that have a balance. The first is the task owner's.
    package static let courtAccounts: [GenesisAccount] = courtKeys.prefix(6).map {
        GenesisAccount(address: $0.address, balance: klay(10_000))
    }

    /// Covers the highest base fee that a council votes for.
    private static let gasPriceMax: UInt256 = 100_000_000_000
    private static let tip: UInt256 = 1_000_000_000

    package static func rootGenesis(council count: Int, features: [SimulatedFeature], extra: [GenesisAccount] = [])
        -> Genesis
    {
        var rules = treeRules(chainID: chainID, root: nil, features: features)
        rules.hasCourt = features.contains(.court)
        if features.contains(.economy) {
            var economy = EconomyRules()
            economy.epochLength = features.contains(.partners) ? 10 : 20
            (rules.economy, rules.pocFund) = (economy, SystemAddress.contributions)
        }
        return genesis(members: votingMembers(count), rules, rootAccounts(under: rules) + extra)
    }

    package static func rootAccounts(under rules: ChainRules) -> [GenesisAccount] {
        TreeAccounts.funded + (rules.hasCourt ? courtAccounts : [])
    }

    /// - Parameter ancestors: From the root to the parent.
    package static func childGenesis(
        council count: Int, below ancestors: [Genesis], features: [SimulatedFeature] = [], extra: [GenesisAccount] = []
    )
        -> Genesis
    {
        let root = ancestors[0]
        var rules = treeRules(
            chainID: chainID + UInt64(ancestors.count),
            root: ChainTreeRules.Root(genesis: root.hash, era: 0, recoveryKey: World.decider), features: features)
        (rules.blockReward, rules.hasFixedBaseFee) = (0, true)
        rules.parent = ParentTerms(
            chainID: root.rules.chainID, identity: root.hash, council: root.council.hash,
            committeeSizeMax: UInt64(root.rules.committeeSizeMax), line: ancestors.dropFirst().map(\.rules.chainID))
        return genesis(members: votingMembers(count), rules, extra)
    }

    static func treeRules(chainID: UInt64, root: ChainTreeRules.Root?, features: [SimulatedFeature]) -> ChainRules {
        var rules = ChainRules(chainID: chainID, pocFund: address("poc"), kirFund: address("kir"))
        (rules.canHaveChildren, rules.hasCouncilVotes, rules.hasParameterVotes) = (true, true, true)
        rules.hasKlaytnTransactions = features.contains(.klaytnTransactions)
        rules.isForDevelopment = root == nil && features.contains(.cheatCodes)
        let tree = ChainTreeRules(recoveryKey: World.decider, root: root).entry
        rules.features = ChainFeature.amendments.filter {
            rules.isForDevelopment || $0.name != FeatureEntry.overrides.name
        }
        .filter { $0.name != FeatureEntry.servicePartners.name || root == nil && features.contains(.economy) }
        .filter { $0.name != BlobRules.featureName && $0.name != FeatureEntry.exactHeaders.name }
        // No simulated account has roles, and no simulated tree has a timestamp interval.
        .filter { $0.name != FeatureEntry.roleRemoval.name && $0.name != FeatureEntry.intervalIncreases.name }
        .map { $0.name == tree.name ? tree : FeatureEntry(name: $0.name) }
        return rules
    }

    /// The account that `creationCode` creates, without its storage, for a genesis that also has `others`.
    package static func contract(at address: Address, creationCode: Bytes, beside others: [GenesisAccount] = []) throws
        -> GenesisAccount
    {
        let origin: Origin = Origin(rootGenesis(council: 1, features: [], extra: others))
        let state: SimulatedCalls.State = SimulatedCalls.State(
            spec: origin.spec, block: origin.block, ledger: origin.ledger, isInNextBlock: false)
        let code: Bytes = try SimulatedCalls().output(of: ContractCall(to: nil, data: creationCode), on: state).get()
        return GenesisAccount(address: address, nonce: 1, code: code)
    }

    private static func votingMembers(_ count: Int) -> [CouncilMember] {
        (0..<count).map { CouncilMember(publicKey: nodeKey($0), rewardAddress: TreeAccounts.voters[$0].address) }
    }

    package static func content(of call: ContractCall, nonce: UInt64, gas: Gas, under rules: ChainRules)
        -> Transaction.Content
    {
        let (tip, cap) = rules.hasFixedBaseFee ? (0, 0) : (tip, gasPriceMax)
        return Transaction.Content(
            kind: rules.hardfork.defaultTransactionKind,
            chainID: rules.chainID, nonce: nonce, maxPriorityFeePerGas: tip, maxFeePerGas: cap, gasLimit: gas,
            to: call.to, value: call.value, data: call.data)
    }
}
