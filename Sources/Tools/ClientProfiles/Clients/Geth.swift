import EVM
import EthereumChain
import Follower
import JSON
import Primitives
import Seals

/// go-ethereum: Clique, or Ethereum's own consensus.
enum Geth: ClientRules {
    static let keys = GenesisKeys(config: ForkKeys.shared + "enableVerkleAtGenesis", consensus: "period epoch")
    static let olderVersions = [ClientVersion(1, 9)]

    static func canRun(_ config: JSONReader) -> Bool {
        hasForksInOrder(config) && isNeutral(config) && config.section("clique")?.has("blockPeriodSeconds") != true
    }

    /// Whether nothing in the configuration is meant for GoQuorum or Besu.
    static func isNeutral(_ config: JSONReader) -> Bool {
        !["istanbul", "ibft", "qbft", "transitions"].contains(where: config.has) && !config.isTrue("isQuorum")
            && !GenesisKeys.hasKey(onlyFor: .besu, in: config)
    }

    /// geth and GoQuorum refuse a genesis that skips a fork. Some old GoQuorum files skip Homestead and EIP-155.
    static func hasForksInOrder(_ config: JSONReader) -> Bool {
        let order = ["eip150", "eip158", "byzantium", "constantinople", "istanbul", "berlin", "london"]
        let present = order.map { config.has($0 + "Block") }
        let implied = ["petersburgBlock": 3, "muirGlacierBlock": 4, "shanghaiTime": 6]
        return !zip(present, present.dropFirst()).contains { !$0 && $1 }
            && implied.allSatisfy { key, needed in !config.has(key) || present[needed] }
    }

    static func configuration(of genesis: GenesisFields, version: ClientVersion?) throws(JSONMismatch)
        -> ChainConfiguration
    {
        let config = genesis.config
        let latest: Fork? = version.isBefore(1, 10) ? .istanbul : version.isBefore(1, 10, 4) ? .berlin : nil
        var chain = try forks(of: config, upTo: latest).configuration(of: genesis)
        let rules = chain.rules
        if rules.phases[0].activation == 0 || rules.earlyForks[0].fork >= .london {
            chain.baseFee = try genesis.document.optional("baseFeePerGas", .uint256) ?? EthereumRules.initialBaseFee
        }
        if config.isTrue("enableVerkleAtGenesis") {
            chain.caveats.append(RuleCaveat(.everything, "Firetower does not support Verkle trees"))
        }
        guard let seals = try clique(in: config) else { return chain }
        var permissioned = PermissionedRules()
        permissioned.allowsSendersWithCode = version.isBefore(1, 10, 8)
        (chain.seals, chain.rules.permissioned) = (seals, Schedule(permissioned))
        return chain
    }

    /// Without `petersburgBlock`, Constantinople activates as Petersburg.
    static func forks(of config: JSONReader, upTo latest: Fork?) -> ForkKeys {
        var forks = ForkKeys(latest: latest)
        if !config.has("petersburgBlock"), let index = forks.byHeight.firstIndex(where: { $0.fork == .constantinople })
        {
            forks.byHeight[index].fork = .petersburg
        }
        return forks
    }

    /// Nil without a `clique` section, and for a chain that is past the merge from its first block.
    static func clique(in config: JSONReader) throws(JSONMismatch) -> SealSettings? {
        let terminal = try config.optional("terminalTotalDifficulty", .uint256)
        guard let section = try config.object("clique"), terminal != 0 else { return nil }
        var seals = SealSettings(.clique)
        seals.endsAtMerge = terminal != nil
        seals.blockPeriod = Schedule(try section.optional("period", .uint64) ?? 0)
        if let epoch = try section.positive("epoch") { seals.epochLength = Schedule(epoch) }
        return seals
    }
}
