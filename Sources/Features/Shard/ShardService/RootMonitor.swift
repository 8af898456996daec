import Chain
import ChainAccess
import ChainClient
import Configuration
import EthRPC
import Health
import JSON
import Logging
import NodeAPI
import NodeHost
import Primitives
import RPCServer
package import ServiceHost

extension ServiceKind {
    package static let shards = ServiceKind("shards", noun: "router")
}

extension HealthFinding.Code {
    static let routerDown = Self("shard.routerDown")
    static let routerBehind = Self("shard.routerBehind")
    static let shardStalled = Self("shard.stalled")
    static let shardBacklog = Self("shard.backlog")
    static let shardMoveStuck = Self("shard.moveStuck")
    static let shardOperatorFailing = Self("shard.operatorFailing")
    static let shardAgentFailing = Self("shard.agentFailing")
}

/// Lets a node of the root tell of the shards: where their nodes are, and what the router knows about them.
struct RootMonitor: Sendable {
    private let node: NodeContext

    private static let timeout: Duration = .seconds(2)

    init(_ node: NodeContext) { self.node = node }

    var nodeExtension: NodeExtension {
        var result = NodeExtension(methods: { _ in [nodesMethod, statusMethod] })
        guard node.network != nil else { return result }
        result.healthChecks = { _ in [await healthCheck()] }
        // Shards drop their transactions in any rollback.
        result.rollbackObjection = {
            guard $0.keepsTransactions else { return nil }
            return
                "is refused: the shards cannot keep their transactions, because those would run in another order. Leave out --keep-transactions"
        }
        result.dependents = { purpose in
            guard purpose != .timeJump, let endpoint = node.network?.routerEndpoint else { return [] }
            return [
                Contact(
                    "the router", stage: 2, at: endpoint, token: node.settings.rpcToken,
                    process: ServiceFolder(.shards, "router", in: node.networkDirectory).process)
            ]
        }
        return result
    }

    private var nodesMethod: RPCMethod {
        .reading(ShardAPI.nodes) { _ in
            (node.network?.descendants ?? []).compactMap { chain in
                chain.rules.shard.map { ShardNodes(shard: $0.number, urls: chain.nodes.map { "http://\($0)" }) }
            }
        }
    }

    private var statusMethod: RPCMethod {
        .asking(ShardAPI.status) { _ throws(RPCError) in
            do { return try await router().call(ShardAPI.status()) } catch {
                throw .server("the router is not responding: \(error.readableDescription)")
            }
        }
    }

    private func router() throws -> RPCClient {
        guard let endpoint = node.network?.routerEndpoint else {
            throw ChainError.unavailable(reason: "this node does not know its address")
        }
        return RPCClient(endpoint, timeout: Self.timeout)
    }

    private func healthCheck() async -> HealthCheck {
        // The failure is the finding.
        guard let status = try? await router().call(ShardAPI.status()) else {
            let finding = HealthFinding(
                .routerDown, .warning, subject: "router", "the router is not responding", advice: "Run `firetower up`.")
            return HealthCheck("shards", [finding])
        }
        return HealthCheck("shards", status.findings)
    }
}
