import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainService
import Configuration
import Coordination
import Crypto
import EthRPC
import Health
import JSON
import Logging
import NodeAPI
package import NodeHost
import Primitives
import RPCServer
import ShardAgents
import ShardContracts
import Synchronization
import Validation

/// What the shards add to a node: nothing, unless it belongs to a shard or to their root.
package func shardExtension(in node: NodeContext) throws -> NodeExtension {
    guard node.chain.rules.shards != nil else { return NodeExtension() }
    guard let shard = node.chain.rules.shard else { return RootMonitor(node).nodeExtension }
    var result = NodeExtension(methods: { _ in [slotCountMethod(of: node)] })
    guard node.settings.role == .ranger, let secret = node.settings.relayKey, let url = node.settings.parentNode else {
        return result
    }
    let ranger = ShardRanger(
        node, shard: shard, key: try AccountKey(secret.revealed), root: try RPCAddress(parsing: url))
    result.agents = [{ await ranger.run() }]
    result.healthChecks = { _ in [ranger.healthCheck] }
    return result
}

private func slotCountMethod(of node: NodeContext) -> RPCMethod {
    .reading(ShardAPI.slotCount) { contract throws(RPCError) in
        do throws(ChainError) { return UInt64(try node.usedSlots(of: contract).count) } catch {
            throw .server(error.description)
        }
    }
}

extension NodeContext {
    /// The most slots that a contract may ever have had, so that it can move.
    private static let slotsMax: Int = 100 * ShardABI.groupSlotsMax

    fileprivate func usedSlots(of contract: Address) throws(ChainError) -> [UInt256] {
        do {
            return try slots(of: contract, countMax: Self.slotsMax).filter { try !storage(of: contract, $0).isZero }
                .sorted()
        } catch {
            throw .failed("cannot read the storage of \(contract)", reason: error.readableDescription)
        }
    }
}

/// Runs a `ShardAgent` in a ranger.
private final class ShardRanger: Sendable {
    private let node: NodeContext
    private let shard: ShardIdentity
    private let key: AccountKey
    private let root: RPCAddress
    private let problems = Mutex<[(text: String, since: ContinuousClock.Instant)]>([])

    private static let stepIntervalMax: Duration = .milliseconds(1_500)
    private static let idleInterval: Duration = .seconds(4)
    /// Between two searches for nodes, with and without a problem. The root's node reads files for each.
    private static let discoveryInterval: (failing: Duration, working: Duration) = (.seconds(5), .seconds(30))
    private static let failurePause: Duration = .milliseconds(500)
    /// A shorter problem is part of a restart or a rollback.
    private static let problemTimeMin: Duration = .seconds(10)
    /// A node that takes longer is replaced by another. It must not hold up the other lanes.
    private static let requestTimeout: Duration = .seconds(3)

    init(_ node: NodeContext, shard: ShardIdentity, key: AccountKey, root: RPCAddress) {
        (self.node, self.shard, self.key, self.root) = (node, shard, key, root)
    }

    var healthCheck: HealthCheck {
        let lasting = problems.withLock { $0.filter { .now - $0.since >= Self.problemTimeMin }.map(\.text) }
        let subject: String = HealthFinding.subject(chain: node.chain.rules.chainID)
        return HealthCheck("shard", lasting.map { HealthFinding(.shardAgentFailing, .warning, subject: subject, $0) })
    }

    func run() async {
        var (agent, parent): (ShardAgent?, ChainClient?) = (nil, nil)
        var shards: [ChainClient?] = shard.rules.numbers.map { _ in nil }
        let (start, own) = (ContinuousClock.now, client([RPCAddress(node.settings.rpc)], of: shard.number))
        var discoveredAt: ContinuousClock.Instant?
        let follower: ChainFollower = ChainFollower()
        await follower.run { _ in
            do throws(ChainError) {
                let root: ChainClient = if let parent { parent } else { try await connect() }
                let chains = ChainLineage(ancestors: [root], child: own)
                if parent == nil { follower.follow([root, own]) }
                parent = root
                if agent == nil { agent = ShardAgent(key: key, genesis: try await LineageGenesis(of: chains)) }
                let interval: Duration =
                    problems.withLock(\.isEmpty) ? Self.discoveryInterval.working : Self.discoveryInterval.failing
                if discoveredAt.map({ .now - $0 >= interval }) ?? true {
                    try await root.discoverNodes()
                    shards = try await discover(through: root, known: shards, own: own)
                    discoveredAt = .now
                }
                let world = ShardSurroundings(chains: chains, shards: shards) { [node] contract throws(ChainError) in
                    try node.usedSlots(of: contract)
                }
                for line in await agent?.step(in: world, at: .now - start) ?? [] { node.log.info("\(line)") }
                report(agent?.problems ?? [])
                guard agent?.isBusy == false else {
                    return StepOutcome(wakingOn: .block, orAfter: Self.stepIntervalMax)
                }
                return StepOutcome(wakingOn: .state, orAfter: Self.idleInterval)
            } catch {
                report([error])
                return StepOutcome(error, retryAfter: Self.failurePause)
            }
        }
    }

    private var options: ChainClient.Options {
        var options = ChainClient.Options()
        options.timeout = Self.requestTimeout
        return options
    }

    private func connect() async throws(ChainError) -> ChainClient {
        try await .ofNetwork(at: knownParentNodes(of: node, configured: root), options)
    }

    private func client(_ addresses: [RPCAddress], of number: UInt8) -> ChainClient {
        ChainClient(addresses, chainID: shard.rules.chainID(ofShard: number), options)
    }

    /// What other shards say is proven on chain, so any of their nodes will do. Rangers come first.
    private func discover(
        through root: ChainClient, known: [ChainClient?], own: ChainClient
    ) async throws(ChainError) -> [ChainClient?] {
        let path: String = node.settings.genesisPath.dropLast("genesis.json".count) + ShardRules.nodesFileName
        // Only a shard on several machines has the file.
        let listed: [ShardNodes] =
            if let own = try? JSONValue(file: path) { try ShardAPI.nodes().result(from: own) } else {
                try await root.request(ShardAPI.nodes())
            }
        return zip(shard.rules.numbers, known).map { number, known in
            guard number != shard.number else { return own }
            let urls: [String] = listed.first { $0.shard == number }?.urls ?? []
            let addresses: [RPCAddress] = urls.reversed().compactMap { try? RPCAddress(parsing: $0) }
            return addresses.isEmpty || addresses == known?.addresses ? known : client(addresses, of: number)
        }
    }

    /// Logs each problem once.
    private func report(_ errors: [ChainError]) {
        problems.withLock { known in
            known = errors.map(\.description).map { text in
                if let earlier = known.first(where: { $0.text == text }) { return earlier }
                if !Task.isCancelled { node.log.info("shard agent: \(text)") }
                return (text, .now)
            }
        }
    }
}
