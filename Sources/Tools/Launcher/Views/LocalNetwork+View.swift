package import Chain
package import ChainClient
internal import Configuration
internal import JSON
package import LinkModel
internal import Primitives

extension LocalNetwork: NetworkView {
    package var location: NetworkLocation {
        var location: NetworkLocation = .init(directory: folder.path)
        (location.supervisor, location.nodes) = (preparedSupervisor ?? Supervisor(.launcher), record.nodes.map(\.name))
        return location
    }

    package var local: LocalNetwork? { self }

    /// Nodes on other hosts leave no process id, and count as running. `observed()` asks them.
    package func presence(of node: NodeRecord) -> NodePresence {
        guard record.hosts == nil else { return .running }
        return preparedSupervisor == nil ? launcherPresence(of: node) : .unreachable
    }

    func launcherPresence(of node: NodeRecord) -> NodePresence {
        let presence: NodePresence = process(node).presence
        // A node that was started with `run`, as under a debugger, has no process id file but holds its database. A lock that
        // cannot be read shows no process, and the commands that change files check it again.
        return presence == .stopped && (try? folder.hasLockedData(node.name)) == true ? .running : presence
    }

    package func address(of node: NodeRecord) -> RPCAddress {
        var address: RPCAddress = RPCAddress(node.rpc).authorized(by: token(of: node))
        let pidFile: String = folder.processPath(of: node.name)
        address.process.isPaused = { ProcessIdentity(pidFile: pidFile)?.state == .paused }
        return address
    }

    /// Process ids and files are read at each use.
    package func refresh() {}

    package var hasParent: Bool { parentNode != nil }

    private static let knownRules: Memo<Hash32, ChainRules> = .init(generationMax: 64)

    package func rules() throws(TestnetError) -> ChainRules {
        try Self.knownRules.value(for: record.genesisHash) { () throws(TestnetError) in
            if let rules = GenesisSummary.rules(of: record.genesisHash, besides: folder.genesisPath) { return rules }
            return try genesis().rules
        }
    }

    package func loadGenesis() throws(TestnetError) -> Genesis { try genesis() }

    package func chain(at path: String?) throws(TestnetError) -> LocalNetwork {
        try LocalNetwork(path.map(folder.top.child) ?? folder.top)
    }

    package var descendantNames: [String] { folder.descendants.map(\.name) }

    package func linkFaults() throws(TestnetError) -> LinkTable {
        let path: String = folder.linksPath
        guard System.exists(path) else { return LinkTable() }
        let document: JSONValue = try configured { () throws(ConfigurationError) in try JSONValue(file: path) }
        do { return try Links.format.read(document) } catch {
            throw .operation("cannot read \(path)", reason: "\(error); remove the file")
        }
    }

    package func store(linkFaults: LinkTable) throws(TestnetError) {
        guard !linkFaults.isEmpty else { return System.removeFile(folder.linksPath) }
        try configured { () throws(ConfigurationError) in
            try SettingsFile.write(Links.format.write(linkFaults).json(pretty: true), to: folder.linksPath)
        }
    }
}

extension NodeProcess {
    package var presence: NodePresence {
        switch state {
        case .running: .running
        case .paused: .paused
        case .stopped: .stopped
        }
    }
}
