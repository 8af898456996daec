import ChainClient
import Configuration
import Health
import JSON
package import NodeHost
import RPCServer

/// Lets a chain node report on the channel nodes that run beside it: in its health, and to the dashboard.
package struct ChannelMonitor: Sendable {
    private let network: String

    private static let checkName = "channels"

    package static func nodeExtension(for node: NodeContext) -> NodeExtension {
        guard node.network != nil else { return NodeExtension() }
        let monitor = ChannelMonitor(network: "\(node.settings.dataDirectory)/../..")
        var result = NodeExtension(methods: { _ in [monitor.method] })
        result.healthChecks = { _ in await monitor.checks() }
        return result
    }

    /// Of the nodes that should be running.
    private func reports() async throws -> [ChannelNodeReport] {
        let folders = try ChannelNodeFolder.all(in: network).filter { !$0.isDisabled }
        return try await withThrowingTaskGroup { group in
            for folder in folders { group.addTask { try await ChannelNodeReport(of: folder) } }
            return try await group.reduce(into: []) { $0.append($1) }.sorted { $0.name < $1.name }
        }
    }

    private var method: RPCMethod {
        RPCMethod(
            "channel_nodes",
            "Returns the channel nodes that run beside this network: name, role, url, and the node's status, or null if it "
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
            return nodes.isEmpty ? [] : [HealthCheck(Self.checkName, nodes.flatMap(findings))]
        } catch {
            return [HealthCheck(Self.checkName, inconclusive: error.readableDescription)]
        }
    }

    private func findings(of node: ChannelNodeReport) -> [HealthFinding] {
        guard let status = node.status else {
            return [
                HealthFinding(
                    HealthFinding.Code("channel.down"), .warning, subject: node.name,
                    "the channel node is not responding", advice: "Run `firetower channel start \(node.name)`.")
            ]
        }
        return (status["findings"]?.items ?? []).map {
            HealthFinding(
                HealthFinding.Code($0["code"]?.text ?? ""), .warning, subject: node.name, $0["message"]?.text ?? "",
                advice: $0["advice"]?.text)
        }
    }
}
