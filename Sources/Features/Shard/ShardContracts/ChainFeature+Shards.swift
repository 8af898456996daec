import Chain
import ChildChainContracts
package import NativeCalls
import Primitives

extension ChainFeature {
    package static let shards = ChainFeature(
        name: ShardRules.featureName, problem: problem,
        accounts: { rules in
            var account = GenesisAccount.native(SystemAddress.shards)
            if rules.parent == nil { account.balance = rules.shards?.supply ?? 0 }
            return [account]
        },
        contracts: { chain in
            if let shard = chain.rules.shard {
                return [FeatureContract(ShardContract(shard: shard, lanes: ShardLanes(chain)))]
            }
            return chain.rules.shards.map { [FeatureContract(ShardOrders(rules: $0, lanes: ShardLanes(chain)))] } ?? []
        })

    @Sendable private static func problem(under rules: ChainRules) -> String? {
        guard let shards = rules.shards else { return "its parameters are invalid" }
        guard rules.hasTreeRules else { return "it needs the chainTree amendment" }
        guard let parent = rules.parent else {
            guard rules.canHaveChildren else { return "the root of shards must allow child chains" }
            let isTaken: Bool = rules.chainID == shards.chainID || shards.number(ofChain: rules.chainID) != nil
            return isTaken ? "the root has a chain id of the shards" : nil
        }
        guard parent.line.isEmpty, rules.shard != nil else { return "only a root chain can have shards" }
        // None of these could follow an account to another shard.
        let hasLocalState: Bool =
            rules.canHaveChildren || rules.hasKlaytnTransactions || rules.hasCourt || rules.economy != nil
            || rules.isForDevelopment
        return hasLocalState ? "a shard has no child chains, account keys, court, economy or cheat codes" : nil
    }
}
