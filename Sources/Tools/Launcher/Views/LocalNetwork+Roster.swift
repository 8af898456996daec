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
            for node in listed.record.nodes {
                roster.chains[index].presence[node.name] = chain.launcherPresence(of: node)
            }
            for name in listed.services.map(\.name) {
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
            hasEmptyBlockPeriod: try skipsEmptyBlocks() && record.blockTime > .zero, hasParent: hasParent,
            services: services, relayers: hasParent ? relayers.map(\.node.name) : [])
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

    /// This network under a supervisor, before any node has been asked.
    package func unobserved() throws(TestnetError) -> RemoteNetwork {
        try RemoteNetwork(local: self) { () throws(TestnetError) in try roster() }
    }

    /// This network as it runs: under the launcher, or under a supervisor, whose nodes have to be asked.
    package func observed() async throws(TestnetError) -> any NetworkView {
        guard await isSupervised() else { return self }
        let direct: RemoteNetwork = try unobserved()
        try await direct.refresh()
        try direct.requireOwnRelease()
        let reached: [NodeRecord] = direct.reachableNodes
        guard reached.count < record.nodes.count else { return direct }
        // Outside the containers, only published or forwarded ports respond.
        let entries: [NodeRecord] = try record.nodes + (location.child == nil ? [] : chain(at: nil).record.nodes)
        // A forwarded port may lead to any pod, and only a pod can tell which others have stopped.
        let isCluster: Bool = direct.supervisor.kind == .kubernetes
        let silent: [Endpoint] = record.nodes.filter { !isCluster && direct.presence(of: $0) == .unreachable }.map(
            \.rpc)
        let published: [Endpoint] = entries.map { Endpoint(host: Ports.host, port: $0.rpc.port) }
        let candidates: [Endpoint] = reached.isEmpty ? published.filter { !silent.contains($0) } : [reached[0].rpc]
        // The first usually responds. The others are asked together, so that frozen nodes cost one timeout.
        for endpoints in [candidates.prefix(1), candidates.dropFirst()] {
            let views: [RemoteNetwork?] = try await together(Array(endpoints)) { endpoint throws(TestnetError) in
                do throws(TestnetError) {
                    return try await RemoteNetwork(through: RPCAddress(endpoint), local: self)
                } catch {
                    if case .otherRelease = error { throw error }
                    // If no node of this network has that port, the direct view reports why each node is absent.
                    return nil
                }
            }
            for case let view? in views where view.reachable(record.nodes).count >= reached.count + (isCluster ? 0 : 1)
            { return view }
        }
        return direct
    }
}
