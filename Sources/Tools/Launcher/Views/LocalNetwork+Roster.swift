internal import ChainClient
internal import Configuration
internal import JSON
internal import Primitives
internal import Synchronization

extension ServiceRecord {
    package typealias Source = @Sendable (LocalNetwork) throws -> [ServiceRecord]

    fileprivate static let source: Mutex<Source> = .init { _ in [] }

    /// The program tells the launcher how to list the services of its features.
    package static func install(_ list: @escaping Source) { source.withLock { $0 = list } }
}

extension LocalNetwork {
    /// The roster of this chain's tree, for nodes that another supervisor runs.
    package func roster() throws(TestnetError) -> NetworkRoster {
        let root: LocalNetwork = try chain(at: nil)
        let chains: [LocalNetwork] = try [root] + root.descendantNames.map(root.descendant)
        return NetworkRoster(
            supervisor: root.record.supervisor ?? root.preparedSupervisor ?? Supervisor(.other),
            ownChain: location.child,
            chains: try chains.map { chain throws(TestnetError) in try chain.chainRoster() })
    }

    /// The same with the states of the launcher's processes, and the links.
    package func currentRoster() throws(TestnetError) -> NetworkRoster {
        var roster: NetworkRoster = try roster()
        roster.supervisor = Supervisor(.launcher)
        for (index, listed) in roster.chains.enumerated() {
            let chain: LocalNetwork = try chain(at: listed.path)
            roster.chains[index].links = LinkState(try chain.linkFaults())
            for name in listed.record.nodes.map(\.name) + listed.services.map(\.name) {
                roster.chains[index].presence[name] = NodeProcess(name, in: chain.folder).presence
            }
        }
        return roster
    }

    private func chainRoster() throws(TestnetError) -> ChainRoster {
        let services: [ServiceRecord]
        do { services = try ServiceRecord.source.withLock { $0 }(self) } catch {
            throw .operation("cannot list the network's services", reason: error.readableDescription)
        }
        return ChainRoster(
            path: location.child, record: record, rules: try rules(), idlePeriod: try blockIntervalMax(),
            hasParent: hasParent, services: services, relayers: hasParent ? relayers.map(\.node.name) : [])
    }

    /// Gives each node of the tree its copy of the roster, so that it needs no other node's files.
    package func writeRosters() throws(TestnetError) {
        var roster: NetworkRoster = try roster()
        for listed in roster.chains {
            roster.ownChain = listed.path
            let (folder, text): (NetworkFolder, Bytes) = (
                try chain(at: listed.path).folder, roster.json.json(pretty: true)
            )
            for node in listed.record.nodes where System.exists(folder.directory(of: node.name)) {
                try configured { () throws(ConfigurationError) in
                    try SettingsFile.write(text, to: "\(folder.directory(of: node.name))/\(NetworkRoster.fileName)")
                }
            }
        }
    }

    /// This network as it runs: under the launcher, or under a supervisor, whose nodes have to be asked.
    package func observed() async throws(TestnetError) -> any NetworkView {
        guard await isSupervised() else { return self }
        let direct: RemoteNetwork = try .init(local: self) { () throws(TestnetError) in try roster() }
        try await direct.refresh()
        let reached: [NodeRecord] = record.nodes.filter(direct.isRunning)
        guard reached.count < record.nodes.count else { return direct }
        // Outside the containers, only published or forwarded ports respond.
        let entries: [NodeRecord] = try record.nodes + (location.child == nil ? [] : chain(at: nil).record.nodes)
        let published: [Endpoint] = entries.map { Endpoint(host: Ports.host, port: $0.rpc.port) }
        for endpoint in reached.isEmpty ? published : [reached[0].rpc] {
            do throws(TestnetError) {
                let relayed: RemoteNetwork = try await .init(through: RPCAddress(endpoint), local: self)
                if record.nodes.count(where: relayed.isRunning) > reached.count { return relayed }
            } catch {
                // No node of this network has that port. The direct view reports why each node is absent.
                continue
            }
        }
        return direct
    }
}
