package import Calls
package import Chain
import EthereumChain
package import Health
package import JSON
package import NodeAPI
package import Primitives
package import RPCServer
import Validation
import Waiting

/// What method bodies work with. A class, since each of some hundred holds on to it.
package final class RPCContext: ChainQueries {
    package let clientVersion: String
    /// What blocks of the chain mean that go by the rules of its genesis.
    package let profile: ChainProfile
    package let chain: any ChainReader
    package let node: any NodeService
    package let events: EventHub
    package let blocks: BlockCache
    package let limits: RPCLimits
    let tips: TipOracle
    package let filters: Filters
    package let accounts: DevelopmentAccounts
    package let identity: NodeIdentity?
    package let network: (any NetworkService)?
    package let rhythm: BlockRhythm?
    package let eras: (any RollbackService)?
    package let impersonation: Impersonation
    private let demand: BlocksOnDemand
    private let configuration: RPCConfiguration
    let latestAccounts: LatestAccounts
    package var signers: SignerMemo { configuration.signers }
    package var cheatCodes: CheatCodeSettings { configuration.cheatCodes }
    let pending: PendingBlocks
    let blockTips: BlockTipCache = BlockTipCache()
    package let subscriptions: Subscriptions<Topic>
    package let largeAnswers: LargeAnswers
    /// Whether there are verdicts about blocks of a network that others run.
    package let checksOthers: Bool

    /// - Parameter base: Shares all that does not depend on the chain.
    package init(
        configuration: RPCConfiguration, chain: any ChainReader, node: any NodeService, events: EventHub,
        base: RPCContext? = nil
    ) {
        (self.configuration, latestAccounts) = (configuration, LatestAccounts(chain))
        (impersonation, demand) = (
            base?.impersonation ?? Impersonation(configuration.cheatCodes), base?.demand ?? BlocksOnDemand()
        )
        (clientVersion, profile, limits) = (configuration.clientVersion, configuration.profile, configuration.limits)
        (self.chain, self.node, self.events) = (chain, node, events)
        blocks = BlockCache(chain: chain, profile: configuration.profile, limits: configuration.limits)
        tips = base?.tips ?? TipOracle(usualTip: configuration.limits.usualTip)
        filters = base?.filters ?? Filters(limits: configuration.limits, events: events) { chain.rollbacks }
        accounts =
            base?.accounts
            ?? DevelopmentAccounts(
                configuration.developmentAccounts, rewardKey: configuration.rewardKey,
                serviceKey: configuration.serviceKey)
        checksOthers = configuration.checksOthers
        (identity, network, rhythm) = (configuration.identity, configuration.network, configuration.rhythm)
        eras = configuration.eras
        pending = base?.pending ?? PendingBlocks()
        subscriptions =
            base?.subscriptions ?? configuration.subscriptions ?? Subscriptions(limits: configuration.limits)
        largeAnswers = base?.largeAnswers ?? LargeAnswers(limits: configuration.limits)
    }

    package var consistentReads: ConsistentReads {
        ConsistentReads(changes: events.heads) { [chain] in chain.rollbacks }
    }

    /// Reports an eth_call that has run or failed.
    package func observe(_ call: CallRun, gas: Gas) {
        if origin?.isPrefetching != true { configuration.callObserver?(call, gas) }
    }

    /// The methods that features add to the table.
    package var featureMethods: [RPCMethod] { configuration.featureMethods.flatMap { $0(self) } }

    /// The table with the rows that features replace.
    package func adapted(_ table: [RPCMethod]) -> [RPCMethod] {
        configuration.methodAdapters.reduce(table) { $1($0, self) }
    }

    /// Nil unless the chain is a fork.
    package var origin: (any OriginService)? { configuration.origin }

    /// Runs the health checks that features add.
    package func featureHealthChecks() async -> [HealthCheck] {
        var checks: [HealthCheck] = []
        for run in configuration.featureHealthChecks { checks += await run(self) }
        return checks
    }

    package var networkHealth: (@Sendable (VerdictAge) async -> NetworkVerdict?)? { configuration.networkHealth }

    /// The same over another chain.
    func over(_ chain: PendingChain) -> RPCContext {
        RPCContext(configuration: configuration, chain: chain, node: node, events: events, base: self)
    }
}

extension RPCContext {
    /// Where blocks come on demand, returns once these transactions are in one: clients of such chains count on it.
    package func settle(_ transactions: [Hash32]) async {
        guard case .own(let chain) = profile.rules, chain.rules.isForDevelopment else { return }
        await demand.settle(transactions, in: self)
    }

    /// Waits for transactions that other nodes have just accepted, so that their nonces are not used again. With
    /// automine there is no need: the call that sent such a transaction has waited for its block.
    func awaitGossip() async {
        guard case .own(let chain) = profile.rules, chain.rules.isForDevelopment, !demand.isOnDemand(self) else {
            return
        }
        await node.awaitGossip()
    }
}
