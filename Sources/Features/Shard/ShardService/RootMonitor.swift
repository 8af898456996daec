import Chain
import ChainAccess
import ChainClient
import Configuration
import EthRPC
import Health
import JSON
import Logging
import NodeHost
import Primitives
import RPCServer
package import ServiceHost
import Validation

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

    static let nodesMethodName: String = "shard_nodes"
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
                    "the router", stage: 2, at: endpoint,
                    process: ServiceFolder(.shards, "router", in: node.networkDirectory).process)
            ]
        }
        return result
    }

    private var nodesMethod: RPCMethod {
        RPCMethod(
            Self.nodesMethodName, "Returns the JSON-RPC URLs of each shard's nodes, validators first.",
            result: "array of objects",
            .reading { _, writer in
                let shards: [JSONValue] = (node.network?.descendants ?? []).compactMap { chain in
                    chain.rules.shard.map {
                        [
                            "shard": .integer(Int64($0.number)),
                            "nodes": .array(chain.nodes.map { .string("http://\($0)") }),
                        ]
                    }
                }
                writer.value(.array(shards))
            })
    }

    private var statusMethod: RPCMethod {
        RPCMethod(
            ShardRouter.statusMethodName, ShardRouter.statusSummary, result: "object",
            .asking { _, writer throws(RPCError) in
                do { writer.value(try await router().call(ShardRouter.statusMethodName)) } catch {
                    throw .server("the router is not responding: \(error.readableDescription)")
                }
            })
    }

    private func router() throws -> RPCClient {
        guard let endpoint = node.network?.routerEndpoint else {
            throw ChainError.unavailable(reason: "this node does not know its address")
        }
        return RPCClient(endpoint, timeout: Self.timeout)
    }

    private func healthCheck() async -> HealthCheck {
        guard let status = try? await router().call(ShardRouter.statusMethodName) else {
            let finding = HealthFinding(
                .routerDown, .warning, subject: "router", "the router is not responding", advice: "Run `firetower up`.")
            return HealthCheck("shards", [finding])
        }
        return HealthCheck("shards", (status["findings"]?.array ?? []).map(HealthFinding.init(reported:)))
    }

}

extension HealthFinding {
    fileprivate init(reported json: JSONValue) {
        self.init(
            Code(json["code"]?.string ?? ""), .warning, subject: json["subject"]?.string ?? "",
            json["message"]?.string ?? "",
            advice: json["advice"]?.string)
    }
}
