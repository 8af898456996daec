internal import ChainClient
internal import Configuration
internal import Incidents
internal import JSON
internal import NodeAPI
internal import Primitives
internal import Waiting

// Stopped nodes whose key runs in another process. Starting a validator's key a second time would get it convicted.
extension LocalNetwork {
    /// A file in the node's directory, with the address at which that process listened when its witnesses were stopped.
    static let movedMarker: String = "moved"
    /// Peers notice within this time that a process has ended.
    private static let disconnectionTime: Duration = .seconds(2)

    private func markerPath(of name: String) -> String { "\(folder.directory(of: name))/\(Self.movedMarker)" }

    /// By name, where the other processes of these nodes listen.
    private func otherProcesses(of nodes: [NodeRecord]) async -> [String: String] {
        let stopped: [String] = nodes.filter { process($0).state == .stopped }.map(\.name)
        var found: [String: String] = await connectedElsewhere(stopped)
        for name in stopped where found[name] == nil && System.exists(markerPath(of: name)) {
            found[name] = await recordedProcess(of: name)
            if found[name] == nil { System.removeFile(markerPath(of: name)) }
        }
        return found
    }

    private func connectedElsewhere(_ stopped: [String]) async -> [String: String] {
        let poll: Poll = .init(every: .milliseconds(20), atMost: Self.disconnectionTime)
        while !stopped.isEmpty, !runningNodes.isEmpty {
            var found: [String: String] = [:]
            for finding in Diagnosis(await surveyor().ask(.status).survey).findings
            where stopped.contains(finding.subject) {
                if case .elsewhere(let endpoint) = finding.kind, !twins.contains(where: { "\($0.listen)" == endpoint })
                {
                    found[finding.subject] = endpoint
                }
            }
            guard !found.isEmpty, await poll.next() else { return found }
        }
        return [:]
    }

    /// The address in the node's marker, unless it is certain that nothing listens there any more.
    private func recordedProcess(of name: String) async -> String? {
        guard let text = try? SettingsFile.read(markerPath(of: name)),
            let endpoint = try? Endpoint(parsing: String(decoding: text, as: UTF8.self))
        else { return nil }
        let client: RPCClient = .init(RPCAddress(endpoint), timeout: Self.disconnectionTime)
        defer { client.close() }
        // That port is for peers, so a node ends the connection without a response.
        do { _ = try await client.call(EthAPI.chainID()) } catch {
            if error.isConnectionRefused || error.isUnknownHost { return nil }
        }
        return "\(endpoint)"
    }

    /// Called before all nodes are stopped, because they are the only witnesses of a move.
    func recordMovedNodes() async throws(TestnetError) {
        let stopped: [String] = record.nodes.filter { process($0).state == .stopped && !isLost($0) }.map(\.name)
        for (name, endpoint) in await connectedElsewhere(stopped) {
            try configured { () throws(ConfigurationError) in
                try SettingsFile.write(Bytes(endpoint.utf8), to: markerPath(of: name))
            }
        }
    }

    /// For a command that would start these nodes. It calls this before it stops the others, which are the only witnesses.
    package func requireNoOtherProcess(of nodes: [NodeRecord], to doing: String) async throws(TestnetError) {
        guard let (name, endpoint) = await otherProcesses(of: nodes).min(by: <) else { return }
        throw .operation(
            "cannot \(doing)",
            reason: "the key of \(name) is in use by another process, which listens at \(endpoint); stop that one first"
        )
    }

    /// The stopped nodes, except for those that run in another process.
    func nodesToStart(_ report: (String) -> Void) async -> (stopped: [NodeRecord], moved: [String]) {
        let stopped: [NodeRecord] = record.nodes.filter { process($0).state == .stopped }
        let moved: [String: String] = await otherProcesses(of: stopped)
        for (name, endpoint) in moved.sorted(by: <) {
            report("not starting \(name): its key is in use by another process, which listens at \(endpoint)")
        }
        return (stopped.filter { moved[$0.name] == nil }, Array(moved.keys))
    }
}
