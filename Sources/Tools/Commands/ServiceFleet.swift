import Chain
import ChainAccess
import ChainClient
import Configuration
import Incidents
package import JSON
package import Launcher
package import Primitives
package import ServiceHost
import Waiting

/// The services of one feature in a local network: starts and stops them, and waits for what they were asked to do.
package protocol ServiceFleet: Sendable {
    static var kind: ServiceKind { get }
    var network: LocalNetwork { get }
    var executable: String { get }
    /// The running network, if a supervisor has its processes.
    var supervised: (any NetworkView)? { get }

    init(network: LocalNetwork, executable: String, supervised: (any NetworkView)?)

    /// Whether a service with this status has completed its start.
    func isReady(_ node: ServiceFolder, status: JSONValue) async throws -> Bool
}

extension ServiceFleet {
    /// For a transaction on a chain that is live, on a machine that has much to do.
    package static var timeout: Duration { .seconds(60) }
    private static var resumeTimeout: Duration { .seconds(10) }

    package var nodes: [ServiceFolder] {
        get throws {
            // If this process reaches the chain's nodes on loopback, it is outside the containers.
            let isForwarded: Bool =
                supervised.map { $0.address(of: $0.record.nodes[0]).endpoint.host == ServiceFolder.host } ?? false
            var all: [ServiceFolder] = try Self.kind.folders(in: network.folder.path)
            for index in all.indices { all[index].isForwarded = isForwarded }
            return all
        }
    }

    /// For all requests to the chain.
    package var view: any NetworkView { supervised ?? network }

    package func requireRunningNetwork() throws {
        guard view.record.nodes.contains(where: { [.running, .paused].contains(view.presence(of: $0)) }) else {
            throw view.unavailable()
        }
    }

    /// - Parameter arguments: Those of a command that acts on processes, such as "kill channel-alice".
    package func requireLauncher(to arguments: String) throws {
        _ = try view.requireLauncher(to: arguments, instead: arguments)
    }

    /// A supervisor's service counts as running unless it is known to have stopped, so that a request reports why.
    package func state(of node: ServiceFolder) -> ProcessState {
        guard let supervised else { return process(node).state }
        let listed: ChainRoster? = try? supervised.currentRoster()[supervised.location.child]
        return node.isDisabled || listed?.presence[node.directoryName] == .stopped ? .stopped : .running
    }

    /// One of the feature's commands, as the user can paste it.
    package func command(_ words: String) -> String { view.command("\(Self.kind.name) \(words)") }

    package func node(_ name: String) throws -> ServiceFolder {
        let all = try nodes
        guard let node = all.first(where: { $0.name == name.lowercased() }) else {
            throw TestnetError.operation(
                "there is no \(Self.kind.noun) \(name)",
                reason: all.isEmpty
                    ? "run \(command("up"))" : "the nodes are \(all.map(\.name).joined(separator: ", "))")
        }
        return node
    }

    package func process(_ node: ServiceFolder) -> NodeProcess { NodeProcess(node.directoryName, in: network.folder) }

    /// - Throws: Unless the service is running.
    package func client(_ name: String) throws -> ServiceClient {
        let node = try node(name)
        guard state(of: node) != .stopped else {
            throw TestnetError.operation(
                "the \(Self.kind.noun) \(node.name) is not running", reason: "run \(command("start \(node.name)"))")
        }
        return ServiceClient(node)
    }

    package func reports() async throws -> [ServiceReport] {
        var reports: [ServiceReport] = []
        for node in try nodes {
            reports.append(try await ServiceReport(of: node, isRunning: state(of: node) == .running))
        }
        return reports
    }

    /// Refuses the reset of a child chain while the feature's contract holds KLAY there or on a descendant. The reset
    /// would withdraw what the services need for gas, and could not withdraw what the contract holds.
    ///
    /// - Parameter contract: Nil if the chain has no services.
    package static func requireEmpty(
        _ folder: NetworkFolder, holder: String, advice: String, contract: (Self) throws -> Address?
    ) async throws {
        for folder in folder.descendants.map(\.folder) + [folder] {
            let fleet = Self(network: try LocalNetwork(folder), executable: try ThisProgram.path(), supervised: nil)
            guard let address = try contract(fleet), !fleet.network.runningNodes.isEmpty else { continue }
            let held: UInt256 = try await fleet.view.chainClient().balance(of: address)
            guard held.isZero else {
                let isHalted: Bool = await ChainClient.hasHalted(at: fleet.view.chainClient().addresses)
                let remedy: String =
                    isHalted
                    ? "it cannot be withdrawn while the chain has a proven fault"
                    : "run \(fleet.command(advice)) for each"
                throw TestnetError.operation(
                    "the child chain was not deleted, because \(holder) hold \(held.formattedKLAY)",
                    reason:
                        "\(remedy). To delete it anyway, with this and whatever its other contracts hold, add --force")
            }
        }
    }

    // MARK: Processes

    /// For `Feature.services`.
    package static func processes(of network: LocalNetwork) throws -> [NetworkProcess] {
        try kind.folders(in: network.folder.path).map { node in
            // Health reports a damaged file, which must not keep anybody from reading the log or stopping the service.
            NetworkProcess(
                NodeProcess(node.directoryName, in: network.folder), url: (try? node.endpoints())?.url,
                isDisabled: node.isDisabled
            ) {
                try await Self(network: network, executable: $0, supervised: nil).start([node])
            }
        }
    }

    /// Returns when they are ready.
    package func start(_ starting: [ServiceFolder]) async throws {
        try requireRunningNetwork()
        for node in starting { try node.setDisabled(false) }
        if supervised == nil { try await launch(starting) } else { try await deploy(starting) }
        try await waitUntilReady(starting, within: Self.timeout)
    }

    /// Starts the services that ran before the network was stopped. The chain may have halted, so it waits only briefly.
    package func resume() async throws {
        let enabled = try nodes.filter { !$0.isDisabled }
        try await launch(enabled)
        do { try await waitUntilReady(enabled, within: Self.resumeTimeout) } catch {
            Console.complain("warning: \(error)\n")
        }
    }

    /// Writes the supervisor's files, and throws with the command that starts the services unless they respond.
    private func deploy(_ nodes: [ServiceFolder]) async throws {
        let deployment: Deployment = .init(network.folder)
        let hasNew: Bool = try nodes.contains { try $0.endpoints() == nil }
        try deployment.update()
        var silent: [String] = []
        let poll: Poll = .init(every: .milliseconds(200), atMost: hasNew ? .zero : Self.resumeTimeout)
        repeat {
            silent = []
            for node in nodes where try await ServiceReport(of: node).status == nil {
                silent.append(node.directoryName)
            }
            if silent.isEmpty { return try await view.refresh() }
        } while await poll.next()
        let forwards: [String] = try deployment.forwardCommands(for: silent, of: network.folder)
        throw TestnetError.operation(
            "the supervisor has to start \(silent.enumeration)",
            reason: "\(try deployment.advice(toStart: silent, of: network.folder)), and then \(command("up"))"
                + (forwards.isEmpty ? "" : ". That needs these ports:\n" + forwards.joined(separator: "\n")))
    }

    /// Two commands at once would start a service twice, and keep the id of the process that fails.
    private func launch(_ nodes: [ServiceFolder]) async throws {
        guard !nodes.isEmpty else { return }
        try await network.folder.exclusively("\(Self.kind.name)-start") {
            for node in nodes { _ = try process(node).start(executable: executable, command: [Self.kind.name]) }
        }
    }

    /// Runs `body` while no other command creates services, which could take the same account, and funds the new ones.
    package func creating(_ body: () async throws -> Void) async throws {
        try network.genesis().rules.requireShippedContracts()
        // Only containers have host names for services.
        if try !network.chain(at: nil).isForContainers {
            _ = try view.requireLauncher(to: "start \(Self.kind.noun)s", instead: "up")
        }
        try await network.folder.exclusively("service-create") {
            try await body()
            try requireRunningNetwork()
            try await fundMissingAccounts()
        }
    }

    /// A forced exit from a frozen child chain does not pay the users what the feature's contracts hold.
    package func requireRootChain(unless isForced: Bool) throws {
        guard !isForced, try nodes.isEmpty, try network.genesis().rules.parent != nil else { return }
        throw TestnetError.operation(
            "if this child chain is ever frozen, users cannot withdraw their KLAY from the \(Self.kind.name) contracts",
            reason: "add --force to accept that")
    }

    /// One line for each health finding, with commands that select this network.
    package func findingLines(of reports: [ServiceReport]) -> [String] {
        reports.flatMap { report -> [String] in
            (report.health?.findings ?? []).map { finding -> String in
                let advice: String = Invocation.pastable(finding.advice, in: network.location)
                return "\(report.name): \(finding.message). \(advice)"
            }
        }
    }

    private func waitUntilReady(_ nodes: [ServiceFolder], within timeout: Duration) async throws {
        for node in nodes {
            try await wait(for: "\(node.name) to start", at: node, within: timeout) {
                try await isReady(node, status: $0)
            }
        }
    }

    // MARK: Waiting

    /// - Parameters:
    ///   - path: What to request instead of the status.
    ///   - period: How much longer it may take because a period of blocks has to pass. With automine, they are mined.
    /// - Returns: The first response of the service that satisfies the condition.
    @discardableResult
    package func wait(
        for what: String, at node: ServiceFolder, path: String? = nil, within timeout: Duration = Self.timeout,
        through period: Duration? = nil, until condition: (JSONValue) async throws -> Bool
    ) async throws -> JSONValue {
        if let period {
            return try await view.chainClient().mining {
                try await wait(for: what, at: node, path: path, within: timeout + period, until: condition)
            }
        }
        let (end, client) = (ContinuousClock.now + timeout, ServiceClient(node, timeout: .seconds(5)))
        var notice = WaitNotice(view.chainClient(), senders: try ([node] + nodes).map { try $0.account() }.distinct)
        // A service sends no event when it begins to listen, changes its status or ends.
        let poll: Poll = Poll(every: .milliseconds(40))
        while true {
            guard state(of: node) != .stopped else {
                throw TestnetError.died(node: node.name, log: process(node).log)
            }
            do {
                let response = if let path { try await client.request(path) } else { try await client.status() }
                if try await condition(response) { return response }
            } catch let error as ChainError where error.isUnavailable {
                // It may still be starting. The timeout reports a service that stays silent.
            }
            guard .now < end else {
                let cause: String =
                    notice.obstacle.map { Invocation.pastable($0.message, in: view.location) + ", and " } ?? ""
                throw TestnetError.operation(
                    "timed out after \(timeout.text) waiting for \(what)",
                    reason: "\(cause)the node keeps trying. See \(command("status")) and "
                        + (supervised?.command("logs \(node.directoryName)") ?? node.path("log")))
            }
            if notice.isDue {
                // A service that is censored says so itself.
                let reason: String? = try await blockage(of: node)
                await notice.reportIfDue(reason, isUnsent: reason != nil)
            }
            guard await poll.nextCheck() else { throw TestnetError.waitGivenUp }
        }
    }

    /// The service's own account of a transaction that it cannot submit, which therefore is in no pool.
    private func blockage(of node: ServiceFolder) async throws -> String? {
        let findings: [ServiceFinding] = try await ServiceReport(of: node).health?.findings ?? []
        return findings.first { $0.code == "\(Self.kind.name).blocked" }.map {
            "\(node.name): \($0.message). \($0.advice)"
        }
    }
}
