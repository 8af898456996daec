internal import Chain
internal import ChainClient
internal import Configuration
internal import Coordination
internal import Incidents
internal import JSON
internal import NodeAPI
internal import Plans
internal import Platform
internal import Primitives
internal import Waiting

// A twin is a second process with a node's key. It has its own directory and ports, and the network's record omits it.
extension LocalNetwork {
    /// Running or not. One whose configuration cannot be read has not started.
    package var twins: [NodeRecord] {
        twinNames.compactMap { name in
            guard var twin = record.nodes.first(where: { Partition.twinName(of: $0.name) == name }),
                let settings = try? NodeConfiguration(file: folder.configPath(of: name))
            else { return nil }
            (twin.name, twin.rpc, twin.webSocket, twin.listen) = (
                name, settings.rpc, settings.webSocket, settings.listen
            )
            return twin
        }
    }

    private var twinNames: [String] {
        System.names(in: folder.path).filter { $0.hasPrefix(Partition.twinPrefix) && folder.files(of: $0) != nil }
            .sorted()
    }

    func checkTwins(of colluders: [String]) async throws(TestnetError) {
        let rules: ChainRules = try rules()
        try plan(from: await diagnosis(), orSay: "cannot start twins") { diagnosis throws(PlanRefusal) in
            try TwinPlan.check(colluders: colluders, under: rules, follower: follower, in: diagnosis)
        }
    }

    /// For a snapshot or a reset of the network's files. `NetworkOperation` refuses those that the nodes carry out.
    package func requireNoOpenFork(to action: String) async throws(TestnetError) {
        let fork: OpenFork? = .init(hasTwins: !twins.isEmpty, sides: await diagnosis().branches?.sides ?? [])
        if let fork { throw .operation("cannot \(action)", reason: fork.description) }
    }

    /// A child chain or a service, which acts on this chain's blocks outside of it.
    var follower: String? { descendantNames.first ?? folder.services.first?.name }

    /// Writes the twins' directories, without data.
    ///
    /// - Parameter peers: The nodes that they dial, besides each other.
    func prepareTwins(of nodes: [NodeRecord], dialing peers: [NodeRecord]) throws(TestnetError) {
        let ports: Ports = .init(base: try folder.freeBasePort(nodes: nodes.count))
        for (index, node) in nodes.enumerated() {
            let name: String = Partition.twinName(of: node.name)
            try folder.requireVacant(name)
            try System.makeDirectories(folder.directory(of: name))
            try folder.markUnlisted(name)
            try System.makeDirectory(folder.directory(of: name) + "/data")
            try configured { () throws(ConfigurationError) in
                var settings: NodeConfiguration = try .init(file: folder.configPath(of: node.name))
                (settings.name, settings.dataDirectory) = (name, "data")
                (settings.keyPath, settings.genesisPath) = (
                    System.absolute(settings.keyPath), System.absolute(settings.genesisPath)
                )
                (settings.listen, settings.rpc, settings.webSocket) = (
                    ports.listen(index), ports.rpc(index), ports.webSocket(index)
                )
                (settings.announce, settings.otherRPC, settings.ipcPath) = (nil, [], nil)
                settings.peers = peers.map(\.listen) + nodes.indices.filter { $0 != index }.map(ports.listen)
                try settings.write(to: folder.configPath(of: name))
            }
        }
    }

    /// Starts the prepared twins with a copy of their nodes' chains and vote logs, and waits until they respond.
    func startTwins(of nodes: [NodeRecord], executable: String) async throws(TestnetError) -> [NodeRecord] {
        for node in nodes { try await copyData(of: node) }
        let started: [NodeRecord] = twins.filter { twin in nodes.contains { $0.address == twin.address } }
        _ = try await together(started) { twin throws(TestnetError) in
            let identity: ProcessIdentity = try process(twin).start(executable: executable)
            try await Readiness(network: self).wait(for: twin, identity, height: 0, within: Readiness.deadline)
            try await Links(self).update(twin)
        }
        return started
    }

    /// The files of a paused process are what a crash would leave, and a node can start from that.
    private func copyData(of node: NodeRecord) async throws(TestnetError) {
        let (source, target): (String, String) = (
            try dataDirectory(of: node), folder.directory(of: Partition.twinName(of: node.name)) + "/data"
        )
        let isRunning: Bool = process(node).state == .running
        if isRunning {
            try configured { () throws(ConfigurationError) in try SettingsFile.write([], to: copyingMarker(of: node)) }
            try await setPaused(true, node)
        }
        let copied: Result<Void, any Error> = Result {
            for file in NetworkFolder.chainData.found(in: source)
            where file.contents == nil && !file.name.hasSuffix(".lock") && !file.name.hasSuffix("-shm") {
                try FileManager.default.copyItem(atPath: file.path, toPath: "\(target)/\(file.name)")
            }
            // A twin must not ask its peers what the original has signed.
            try SettingsFile.write([], to: "\(target)/\(NodeConfiguration.currentVotesMark)")
        }
        try await resumeAfterCopy(node)
        if case .failure(let error) = copied {
            throw .operation("cannot copy the chain of \(node.name)", reason: error.readableDescription)
        }
    }

    private func copyingMarker(of node: NodeRecord) -> String {
        "\(folder.directory(of: Partition.twinName(of: node.name)))/\(NetworkFolder.copyingMarker)"
    }

    private func resumeAfterCopy(_ node: NodeRecord) async throws(TestnetError) {
        guard System.exists(copyingMarker(of: node)) else { return }
        if process(node).state != .stopped { try await setPaused(false, node) }
        System.removeFile(copyingMarker(of: node))
    }

    /// Resumes a colluder that a killed command has left paused, but none that the user has paused.
    func resumeCopiedNodes() async throws(TestnetError) {
        for node in record.nodes { try await resumeAfterCopy(node) }
    }

    /// Returns once each twin is connected to these nodes and to the other twins.
    func awaitLinks(of twins: [NodeRecord], to nodes: [NodeRecord]) async throws(TestnetError) {
        _ = try await together(twins) { twin throws(TestnetError) in
            let client: RPCClient = client(twin)
            defer { client.close() }
            let wanted: [Address] = (reachable(nodes) + twins).map(\.address).filter { $0 != twin.address }
            try await wait(
                within: Readiness.deadline, every: .milliseconds(20),
                orSay: "\(twin.name) has not connected to its side",
                "see \(folder.logPath(of: twin.name))"
            ) { () async throws(TestnetError) in
                do throws(RPCClientError) {
                    return wanted.allSatisfy(try await client.call(CouncilAPI.status()).peers.contains)
                } catch { throw .disobeyed(twin, error) }
            }
        }
    }

    /// Starts a second process with a node's key, which dials every other node.
    package func duplicate(_ node: NodeRecord, executable: String) async throws(TestnetError) {
        try prepareTwins(of: [node], dialing: record.nodes.filter { $0 != node })
        _ = try await startTwins(of: [node], executable: executable)
    }

    /// Stops the twins and deletes their files.
    func removeTwins(except kept: [String] = []) async throws(TestnetError) {
        try await resumeCopiedNodes()
        _ = try await together(twinNames.filter { !kept.contains($0) }) { name throws(TestnetError) in
            _ = try await NodeProcess(name, in: folder).kill()
            try folder.removeFiles(of: name)
        }
    }
}
