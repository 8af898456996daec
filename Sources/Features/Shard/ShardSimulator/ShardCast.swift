package import Chain
import ChainAccess
package import Crypto
import NativeCalls
package import Primitives
import ShardContracts
package import Simulator

/// The accounts and the genesis of a simulated root and its shards.
package struct ShardCast: Sendable {
    package let rules: ShardRules
    package let root: Genesis

    package static let operatorKey: AccountKey = SimulatedNetwork.rangerAccount(140)
    package static let wallets: [AccountKey] = (150..<158).map(SimulatedNetwork.rangerAccount)
    /// By machine, from the first ranger on. Each shard has its own.
    package static let rangerKeys: [[AccountKey]] = (0..<4).map { shard in
        (0..<3).map { SimulatedNetwork.rangerAccount(160 + 3 * shard + $0) }
    }
    package static let (validators, rangers): (Range<Int>, Range<Int>) = (0..<4, 4..<7)
    /// The machines of the reserve committee, on the shard that has one.
    static let reserve: Range<Int> = 7..<11
    /// The first wallet creates it with its first transaction.
    package static let counter: Address = createAddress(sender: wallets[0].address, nonce: 0)

    /// The root also gets these features and accounts.
    package init(shards count: UInt8, rootCouncil: Int, features: [SimulatedFeature], extra: [GenesisAccount] = []) {
        rules = ShardRules(
            count: count, chainID: SimulatedNetwork.chainID + 1_000, operatorAccount: Self.operatorKey.address,
            supply: TreeAccounts.fortune * UInt256(UInt64(Self.wallets.count)))
        let funded: [GenesisAccount] = ([Self.operatorKey] + Self.rangerKeys.joined() + Self.wallets).map {
            GenesisAccount(address: $0.address, balance: TreeAccounts.balance)
        }
        let plain: Genesis = SimulatedNetwork.rootGenesis(council: rootCouncil, features: features)
        var rootRules: ChainRules = plain.rules
        rootRules.features.append(rules.entry)
        root = Self.genesis(
            plain.council.members, rootRules, SimulatedNetwork.rootAccounts(under: rootRules) + funded + extra)
    }

    package func genesis(ofShard number: UInt8) -> Genesis {
        let plain: Genesis = SimulatedNetwork.childGenesis(council: Self.validators.count, below: [root])
        var own: ChainRules = plain.rules
        (own.chainID, own.canHaveChildren) = (rules.chainID(ofShard: number), false)
        own.features.append(rules.entry)
        let residents = Self.wallets.map(\.address).filter { rules.defaultHome(of: $0) == number }
        return Self.genesis(
            plain.council.members, own, residents.map { GenesisAccount(address: $0, balance: TreeAccounts.fortune) })
    }

    static var reserveCouncil: Council {
        guard let council = try? Council(reserve.map(SimulatedNetwork.member)) else {
            preconditionFailure("the reserve's keys differ")
        }
        return council
    }

    private static func genesis(_ members: [CouncilMember], _ rules: ChainRules, _ accounts: [GenesisAccount])
        -> Genesis
    {
        guard let own = try? [ChainFeature.shards].genesisAccounts(under: rules) else {
            preconditionFailure("the rules suit shards")
        }
        return SimulatedNetwork.genesis(members: members, rules, accounts + own)
    }
}
