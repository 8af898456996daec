internal import Chain
internal import Configuration
internal import JSON
internal import Primitives

/// The files of each pod. They have the addresses of the cluster, whichever ones the network's directory has.
struct PodFiles {
    static let settingsPath: String = "/etc/firetower/node"
    static let genesisFolder: String = "/etc/firetower/genesis"
    static let dataPath: String = "/var/lib/firetower"

    let workloads: [Workload]
    private let namespace: String
    private let roster: NetworkRoster

    init(_ root: LocalNetwork, supervisor: Supervisor) throws(TestnetError) {
        let workloads: [Workload] = try root.workloads()
        var roster: NetworkRoster = try root.roster()
        roster.supervisor = supervisor
        for (index, listed) in roster.chains.enumerated() {
            let chain: LocalNetwork = try root.chain(at: listed.path)
            roster.chains[index].record = Self.record(of: chain)
            roster.chains[index].services = workloads.filter { $0.chain.folder == chain.folder && $0.node == nil }.map {
                ServiceRecord(name: $0.member, url: "http://\($0.host):\($0.ports[0].port)", isDisabled: $0.isDisabled)
            }
        }
        (self.workloads, self.roster) = (workloads, roster)
        namespace = supervisor.namespace ?? Deployment.defaultNamespace
    }

    /// The name of the Service for clients that accept any node of a chain.
    static func application(of chain: LocalNetwork) -> String {
        String("firetower-\(chain.folder.workloadName(of: ""))".dropLast())
    }

    static func text(of path: String) throws(TestnetError) -> String {
        let bytes: Bytes = try configured { () throws(ConfigurationError) in try SettingsFile.read(path) }
        return String(decoding: TextEncoding.utf8(bytes), as: UTF8.self)
    }

    private static func text(_ document: JSONValue) -> String {
        String(decoding: document.json(pretty: true), as: UTF8.self)
    }

    private static func record(of chain: LocalNetwork) -> NetworkRecord {
        var record: NetworkRecord = chain.record
        record.move(to: record.basePort, at: .pattern(chain.folder.workloadName(of: "{node}")))
        record.supervisor = nil
        return record
    }

    /// The contents by their paths below `settingsPath`.
    func files(of workload: Workload) throws(TestnetError) -> [String: String] {
        let (chain, folder): (LocalNetwork, NetworkFolder) = (workload.chain, workload.chain.folder)
        var files: [String: String] = try services(below: chain)
        switch workload.kind {
        case .node(let node):
            var roster: NetworkRoster = roster
            roster.ownChain = chain.location.child
            let own: NodeConfiguration = try settings(
                of: node, in: chain, hosts: [Self.application(of: chain), workload.host])
            files["key"] = try Self.text(of: folder.keyPath(of: node.name))
            (files["config.json"], files[NetworkRoster.fileName]) = (Self.text(own.json), Self.text(roster.json))
        case .service:
            try add(chain, for: workload, to: &files)
            files["\(workload.member)/key"] = try Self.text(of: folder.keyPath(of: workload.member))
        case .router:
            try add(chain, for: workload, to: &files)
            files["\(workload.member)/config.json"] = try Self.text(of: folder.configPath(of: workload.member))
            for shard in try chain.withDescendants() where try shard.isShard() {
                try add(shard, for: workload, to: &files)
                // As the shards' operator, the router hands a shard over to its standby validators.
                for node in shard.record.council.dropFirst(Provision.shardValidators) {
                    let path: String = "\(shard.folder.prefix(below: folder))\(node.name)/key"
                    files[path] = try Self.text(of: shard.folder.keyPath(of: node.name))
                }
            }
        }
        return files
    }

    /// The public files of the channel and Plasma nodes. They find each other by these, and the chain's nodes find them
    /// for the health report and for rollbacks.
    private func services(below chain: LocalNetwork) throws(TestnetError) -> [String: String] {
        var files: [String: String] = [:]
        for service in workloads where "\(service.chain.folder.path)/".hasPrefix("\(chain.folder.path)/") {
            guard case .service(var ports) = service.kind else { continue }
            let folder: NetworkFolder = service.chain.folder
            let directory: String = folder.prefix(below: chain.folder) + service.member
            (ports.owner, ports.host) = ("", service.host)
            files["\(directory)/\(ServicePorts.fileName)"] = Self.text(ports.json)
            files["\(directory)/config.json"] = try Self.text(of: folder.configPath(of: service.member))
            if service.isDisabled { files["\(directory)/disabled"] = "" }
            // A client of a service looks for the token in the configurations beside the service's directory.
            if let token = folder.rpcToken {
                let access: JSONValue = .object([SettingTable.key(\.rpcToken): JSONValue.string(token.revealed)])
                files[folder.prefix(below: chain.folder) + "access/config.json"] = Self.text(access)
            }
        }
        return files
    }

    /// Adds a chain's directory, without the keys and the data of its nodes.
    private func add(_ chain: LocalNetwork, for workload: Workload, to files: inout [String: String])
        throws(TestnetError)
    {
        let prefix: String = chain.folder.prefix(below: workload.chain.folder)
        files[prefix + "network.json"] = Self.text(Self.record(of: chain).json)
        files[prefix + "genesis.json"] = try Self.text(of: chain.folder.genesisPath)
        for node in chain.record.nodes {
            // The router accepts the host names of the first node.
            let settings: NodeConfiguration = try settings(of: node, in: chain, hosts: [workload.host])
            files["\(prefix)\(node.name)/config.json"] = Self.text(settings.json)
        }
    }

    /// - Parameter hosts: The Services that lead to the pod.
    private func settings(of node: NodeRecord, in chain: LocalNetwork, hosts: [String]) throws(TestnetError)
        -> NodeConfiguration
    {
        var settings: NodeConfiguration = try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: chain.folder.configPath(of: node.name))
        }
        (settings.keyPath, settings.genesisPath) = ("key", "\(Self.genesisFolder)/genesis.json")
        // A new file system has a folder of its own at its root.
        settings.dataDirectory = "\(Self.dataPath)/data"
        settings.announce = Endpoint(host: chain.folder.workloadName(of: node.name), port: node.listen.port)
        settings.peers = settings.peers.map { peer in
            let known: NodeRecord? = chain.record.nodes.first { $0.listen == peer }
            return known.map { Endpoint(host: chain.folder.workloadName(of: $0.name), port: peer.port) } ?? peer
        }
        if let url = settings.parentNode, let above = chain.folder.enclosing,
            let parent = workloads.first(where: { $0.chain.folder == above && $0.node?.url == url })
        {
            settings.parentNode = "http://\(parent.host):\(parent.ports[0].port)"
        }
        settings.listen = Endpoint(host: "0.0.0.0", port: node.listen.port)
        settings.rpc = Endpoint(host: "0.0.0.0", port: settings.rpc.port)
        settings.webSocket = settings.webSocket.map { Endpoint(host: "0.0.0.0", port: $0.port) }
        let suffixes: [String] = ["", ".\(namespace)", ".\(namespace).svc", ".\(namespace).svc.cluster.local"]
        let names: [String] = hosts.flatMap { host in suffixes.map { host + $0 } }
        settings.rpcHostNames = settings.rpcHostNames + names.filter { !settings.rpcHostNames.contains($0) }
        guard settings.rpcHostNames.count <= NodeConfiguration.rpcNamesMax else {
            throw .operation(
                "cannot add the names of the Services to rpcHostNames",
                reason: "it may have at most \(NodeConfiguration.rpcNamesMax - names.count) other names")
        }
        return settings
    }
}
