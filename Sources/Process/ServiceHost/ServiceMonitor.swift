import ChainClient
import Configuration
import Health
import JSON
package import NodeHost
package import RPCServer

/// Lets a chain node look after the services that run beside it: in its health, for the dashboard, and in a rollback.
package struct ServiceMonitor: Sendable {
    private let kind: ServiceKind
    private let checkName: String
    private let network: String

    /// - Parameter methods: Further JSON-RPC methods. They get the network's directory.
    package static func nodeExtension(
        for kind: ServiceKind, checkName: String, in node: NodeContext, methods: (String) -> [RPCMethod] = { _ in [] },
        terms: @escaping @Sendable (ServiceFolder) throws -> RollbackGuard.Terms
    ) -> NodeExtension {
        guard node.network != nil else { return NodeExtension() }
        let monitor = ServiceMonitor(kind: kind, checkName: checkName, network: node.networkDirectory)
        let (all, rollbackGuard) = (
            [monitor.method] + methods(monitor.network), RollbackGuard(kind, in: node, terms: terms)
        )
        var result = NodeExtension(methods: { _ in all })
        result.healthChecks = { _ in await monitor.checks() }
        result.rollbackObjection = { await rollbackGuard.objection(toKeeping: $0, keepsTransactions: $1) }
        result.afterRollback = { await rollbackGuard.waitUntilRestored() }
        return result
    }

    /// Of the services that should be running.
    private func reports() async throws -> [ServiceReport] {
        try await ServiceReport.all(of: kind.folders(in: network).filter { !$0.isDisabled })
    }

    private var method: RPCMethod {
        RPCMethod(
            "\(kind.name)_nodes",
            "Returns the \(kind.noun)s that run beside this network: name, role, url, and the node's status, or null if it "
                + "does not respond.", result: "array of objects",
            .asking { _, writer throws(RPCError) in
                do {
                    writer.value(JSONValue(.array(try await reports().map(\.json))))
                } catch {
                    throw .server(error.readableDescription)
                }
            })
    }

    private func checks() async -> [HealthCheck] {
        do {
            let nodes = try await reports()
            return nodes.isEmpty ? [] : [HealthCheck(checkName, nodes.flatMap(findings))]
        } catch {
            return [HealthCheck(checkName, inconclusive: error.readableDescription)]
        }
    }

    private func findings(of node: ServiceReport) -> [HealthFinding] {
        guard let status = node.status else {
            return [
                HealthFinding(
                    HealthFinding.Code("\(kind.name).down"), .warning, subject: node.name,
                    "the \(kind.noun) is not responding", advice: "Run `firetower \(kind.name) start \(node.name)`.")
            ]
        }
        return (status["findings"]?.items ?? []).map {
            HealthFinding(
                HealthFinding.Code($0["code"]?.text ?? ""), .warning, subject: node.name, $0["message"]?.text ?? "",
                advice: $0["advice"]?.text)
        }
    }
}

extension NodeContext {
    /// Of a node that a launcher has started.
    package var networkDirectory: String { "\(settings.dataDirectory)/../.." }
}
