import ChainClient
import Configuration
import Coordination
import Health
import JSON
package import NodeAPI
package import NodeHost
package import RPCServer

/// Lets a chain node look after the services that run beside it: in its health, for the dashboard, and in a rollback.
package struct ServiceMonitor: Sendable {
    private let kind: ServiceKind
    private let checkName: String
    private let network: String

    /// - Parameters:
    ///   - listing: The method that lists the services.
    ///   - methods: Further JSON-RPC methods. They get the network's directory.
    package static func nodeExtension(
        for kind: ServiceKind, checkName: String, listing: NetworkMethod, in node: NodeContext,
        methods: (String) -> [RPCMethod] = { _ in [] },
        terms: @escaping @Sendable (ServiceFolder) throws -> RollbackGuard.Terms
    ) -> NodeExtension {
        guard node.network != nil else { return NodeExtension() }
        let monitor = ServiceMonitor(kind: kind, checkName: checkName, network: node.networkDirectory)
        let (all, rollbackGuard) = (
            [monitor.method(listing)] + methods(monitor.network), RollbackGuard(kind, in: node, terms: terms)
        )
        var result = NodeExtension(methods: { _ in all })
        result.healthChecks = { _ in await monitor.checks() }
        result.blockWaits = { _ in
            try await monitor.reports().compactMap { report in
                try report.status.map(ServiceHealth.blocksNeeded.read).map {
                    BlockWait(subject: "\(kind.noun) \(report.name)", "its payout", blocks: $0)
                }
            }
        }
        result.rollbackObjection = { await rollbackGuard.objection(to: $0) }
        result.custody = { try rollbackGuard.custody() }
        result.dependents = { purpose in
            var contacts: [Contact] = try monitor.contacts(in: monitor.network, stage: 1, suffix: "")
            if purpose == .rollback, !contacts.isEmpty { contacts.append(rollbackGuard.contact(watching: contacts)) }
            for chain in purpose == .timeJump ? [] : node.network?.descendants ?? [] {
                guard let directory = chain.directory else { continue }
                contacts += try monitor.contacts(
                    in: directory, stage: chain.depth + 1, suffix: " of \(chain.name)")
            }
            return contacts
        }
        return result
    }

    private func contacts(in directory: String, stage: Int, suffix: String) throws -> [Contact] {
        try kind.folders(in: directory).filter { !$0.isDisabled }.map { folder in
            var contact: Contact = .init(
                "\(kind.noun) \(folder.name)\(suffix)", .dependent(stage: stage, pausesForRollback: true),
                process: folder.process
            ) {
                await ServiceClient(folder, timeout: Contact.timeout).report(on: $0)
            }
            // Health reports a damaged file.
            contact.endpoint = (try? folder.endpoints())?.api
            return contact
        }
    }

    /// Of the services that should be running.
    private func reports() async throws -> [ServiceReport] {
        try await ServiceReport.all(of: kind.folders(in: network).filter { !$0.isDisabled })
    }

    private func method(_ listing: NetworkMethod) -> RPCMethod {
        let nodes: MethodDeclaration<Void, [ServiceReport]> = .init(
            listing,
            "Returns the \(kind.noun)s that run beside this network: name, role, url, and the node's status, or null if it "
                + "does not respond.", result: "array of objects", .array(ServiceReport.format))
        return .asking(nodes) { _ throws(RPCError) in
            do { return try await reports() } catch { throw .server(error.readableDescription) }
        }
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
        guard let health = node.health else {
            return [
                HealthFinding(
                    HealthFinding.Code("\(kind.name).down"), .warning, subject: node.name,
                    "the \(kind.noun) is not responding", advice: "Run `firetower \(kind.name) start \(node.name)`.")
            ]
        }
        // A report has one finding for each code and subject, and a node can have the same problem several times.
        return Dictionary(grouping: health.findings, by: \.code).sorted { $0.key < $1.key }.map { code, findings in
            let messages: [String] = findings.map(\.message)
            return HealthFinding(
                HealthFinding.Code(code), .warning, subject: node.name, messages.joined(separator: "; "),
                advice: Set(findings.map(\.advice)).sorted().joined(separator: " "))
        }
    }
}

extension NodeContext {
    /// Where the files of the services beside this node are.
    package var networkDirectory: String { network?.serviceDirectory ?? "\(settings.dataDirectory)/../.." }
}
