internal import Chain
internal import Configuration
internal import Crypto
internal import Primitives

// The files of nodes that join or leave an existing network.
extension LocalNetwork {
    /// Adds nodes until the network has `count` with this role. It starts none of them.
    func grown(to count: Int, _ role: NodeRole) throws(TestnetError) -> LocalNetwork {
        var network: LocalNetwork = self
        while network.record.nodes.count(where: { $0.role == role }) < count {
            network = try network.listing(network.writeNode(role))
        }
        return network
    }

    /// Writes the directory of a new node, which becomes a member by `listing`.
    func writeNode(_ role: NodeRole, key: NodeKey = NodeKey(), firstNumber: Int = 1)
        throws(TestnetError) -> NodeRecord
    {
        let count = role == .council ? record.council.count : record.rangers.count
        let countMax = role == .council ? TestnetManifest.councilMax : TestnetManifest.rangersMax
        guard count < countMax, let example = record.nodes.first(where: { !isLost($0) }) ?? record.nodes.first else {
            throw .operation(
                "cannot add a node",
                reason:
                    "the network already has the maximum of \(count.counted(role == .council ? "validator" : "ranger"))"
            )
        }
        let node = try NodeRecord(role, key.publicKey.address, in: self, firstNumber: firstNumber)
        let settings = try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: folder.configPath(of: example.name))
        }
        var manifest = TestnetManifest(settings, of: record)
        manifest.economy = try genesis().rules.economy
        var provision = Provision(manifest, in: folder)
        provision.decisionKey = settings.decisionKey
        if role == .ranger, settings.parentNode != nil { provision.relayKeys[node.name] = NodeKey().secret }
        if manifest.economy != nil { provision.accountSecrets[node.name] = try accountKey(for: node)?.secret }
        let configuration = provision.configuration(of: node, among: record.nodes)
        try process(node).requireStopped()
        // What an interrupted command left of a node with this name.
        try folder.removeFiles(of: node.name)
        try System.makeDirectory(folder.directory(of: node.name))
        try folder.markUnlisted(node.name)
        try System.makeDirectory(folder.directory(of: node.name) + "/data")
        try configured { () throws(ConfigurationError) in
            try NodeKeyFile.write(key, to: folder.keyPath(of: node.name))
            try configuration.write(to: folder.configPath(of: node.name))
            try SettingsFile.write(
                [], to: "\(folder.directory(of: node.name))/data/\(NodeConfiguration.neverVotedMark)")
        }
        return node
    }

    func listing(_ node: NodeRecord) throws(TestnetError) -> LocalNetwork {
        let grown: LocalNetwork = try replacing(node)
        try folder.markListed(node.name)
        for other in record.nodes where other.role == .ranger || node.role == .council {
            try setPeer(node.listen, of: other, isThere: true)
        }
        return grown
    }

    func forgetting(_ node: NodeRecord) throws(TestnetError) -> LocalNetwork {
        try process(node).requireStopped()
        var record = record
        record.nodes.removeAll { $0.name == node.name }
        if !isLost(node) { try folder.markUnlisted(node.name) }
        // The record first: a folder that nobody knows is no trouble, a node without its folder is.
        let rest: LocalNetwork = try written(record)
        for other in record.nodes { try setPeer(node.listen, of: other, isThere: false) }
        try folder.removeFiles(of: node.name)
        return rest
    }

    /// Takes those of these former validators off the list of nodes whose directories are gone, and returns them.
    package func forgetLost(among removed: [NodeRecord]) throws(TestnetError) -> [NodeRecord] {
        guard removed.contains(where: isLost) else { return [] }
        let lock: FolderLock = try .init(folder)
        defer { _ = lock }
        var network: LocalNetwork = try .init(folder)
        let lost: [NodeRecord] = network.record.nodes.filter { removed.contains($0) && isLost($0) }
        for node in lost { network = try network.forgetting(node) }
        return lost
    }

    func replacing(_ node: NodeRecord) throws(TestnetError) -> LocalNetwork {
        var record = record
        record.nodes.removeAll { $0.name == node.name }
        record.insert(node)
        return try written(record)
    }

    /// Adds `endpoint` to those that a node connects to at its next start, or takes it away. Running nodes learn of one
    /// another by themselves.
    private func setPeer(_ endpoint: Endpoint, of node: NodeRecord, isThere: Bool) throws(TestnetError) {
        guard !isLost(node) else { return }
        let path = folder.configPath(of: node.name)
        try configured { () throws(ConfigurationError) in
            try NodeConfiguration.edit(file: path) { settings in
                settings.peers = settings.peers.filter { $0 != endpoint } + (isThere ? [endpoint] : [])
            }
        }
    }
}

extension NetworkRecord {
    /// Puts a node where it belongs: the council first, each role in the order of its numbers.
    fileprivate mutating func insert(_ node: NodeRecord) {
        func order(_ node: NodeRecord) -> (Int, Int, String) {
            (node.role == .council ? 0 : 1, node.name.count, node.name)
        }
        nodes.insert(node, at: nodes.firstIndex { order($0) > order(node) } ?? nodes.count)
    }
}

extension LocalNetwork {
    /// An account of the network's mnemonic that no node is paid to.
    func freeRewardAddress() throws(TestnetError) -> Address {
        let wallet = HDWallet(record.mnemonic)
        let taken = Set(record.nodes.compactMap(\.rewardAddress))
        for index in Provision.rewardAccountsFrom..<Provision.pocFundAccount {
            let address = try Provision.account(index, of: wallet).address
            if !taken.contains(address) { return address }
        }
        throw .operation("cannot add a validator", reason: "all reward accounts are in use")
    }
}

extension NodeRecord {
    /// A further node of a network: the lowest name and the lowest ports that are free.
    fileprivate init(_ role: NodeRole, _ address: Address, in network: LocalNetwork, firstNumber: Int)
        throws(TestnetError)
    {
        let record = network.record
        let prefix = role == .council ? "cn" : "rn"
        let number =
            (firstNumber...).first { number in
                !record.nodes.contains { $0.name == "\(prefix)\(number)" }
                    && !network.folder.isForeign("\(prefix)\(number)")
            } ?? 0
        guard let host = record.hosts.map({ $0.host(of: "\(prefix)\(number)") }) ?? Ports.host else {
            throw .operation("cannot add \(prefix)\(number)", reason: "\"hosts\" in the manifest has no host for it")
        }
        let ports = Ports(base: record.basePort, host: host)
        let place = (0...).first { place in !record.nodes.contains { $0.listen.port == ports.listen(place).port } } ?? 0
        let hasAccount = try network.genesis().rules.economy != nil || role == .council
        self.init(
            name: "\(prefix)\(number)", role: role, address: address,
            rewardAddress: hasAccount ? try network.freeRewardAddress() : nil, rpc: ports.rpc(place),
            webSocket: ports.webSocket(place), listen: ports.listen(place))
    }
}
