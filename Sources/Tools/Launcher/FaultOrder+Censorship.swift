import Chain
import Configuration
import Misconduct
package import Primitives

extension FaultOrder {
    /// The development account that is censored by default. It also sends a scenario's traffic.
    package static let censoredAccount: Int = 1

    /// - Parameter names: Empty for all running validators.
    package mutating func censor(_ account: Address?, by names: [String], in network: any NetworkView)
        throws(TestnetError)
    {
        guard let account = account ?? network.record.accounts.dropFirst(Self.censoredAccount).first?.address else {
            throw .operation(
                "cannot inject censorship",
                reason: "there is no development account \(Self.censoredAccount), so name an account")
        }
        var censors: [Address] = []
        for name in names {
            let node: NodeRecord = try network.record.node(name)
            try network.requireReachable(node)
            censors.append(node.address)
        }
        (censorship, node) = (CensorshipTarget(account: account, censors: censors), nil)
    }

    /// Nil unless it censors the root of shards, whose blocks lack the transactions that are sent to the router.
    package func shardWarning(in network: any NetworkView) throws(TestnetError) -> String? {
        guard let account = censorship?.account, !network.hasParent, let shards = try network.rules().shards else {
            return nil
        }
        let home: String = NetworkFolder.name(ofShard: shards.defaultHome(of: account))
        return
            "only the root chain is censored, and transactions through the router go to a shard. To censor those, add "
            + "--child \(home), or the shard that the account has moved to"
    }
}
