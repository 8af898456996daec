package import Chain
internal import ChainClient
public import Configuration
package import Crypto
internal import Governance
internal import JSON
package import Primitives

/// Nodes that come to a network and leave it while it runs.
public struct Membership: Sendable {
    public private(set) var network: LocalNetwork
    private let executable: String
    private let hooks: [MembershipHooks]
    private let report: @Sendable (String) -> Void

    package init(
        _ network: LocalNetwork, executable: String, hooks: [MembershipHooks] = [],
        report: @escaping @Sendable (String) -> Void
    ) {
        (self.network, self.executable, self.hooks, self.report) = (network, executable, hooks, report)
    }

    /// Makes a new node, starts it and waits until it answers. A new member of the council is voted in then.
    ///
    /// - Returns: The node. It stays where the vote fails: `join` tries again.
    public mutating func add(_ role: NodeRole) async throws(TestnetError) -> NodeRecord {
        let lock = try FolderLock(network.folder)
        defer { _ = lock }
        // Another command may have changed the network before the lock was ours.
        network = try LocalNetwork(network.folder)
        try network.requireOwnProcesses(to: "add a node")
        if role == .council { try requireVotes() }
        let node = try await make(role)
        let identity = try network.process(node).start(executable: executable)
        report("started \(node.name) (\(identity.id))")
        try await Readiness(network: network, report: report)
            .wait(for: node, identity, height: 0, within: Readiness.deadline)
        if role == .council {
            // With a seat and without the chain it would be a vote that is missing.
            let ballot = Ballot(network, through: try await network.voice(except: node, else: "add a validator"))
            let (head, readiness) = (try await ballot.head(), Readiness(network: network, report: report))
            try await ballot.chain.reportingStalls { () throws(TestnetError) in
                _ = try await readiness.wait(for: node, identity, height: head, within: Readiness.deadline)
            }
        }
        guard !Task.isCancelled else { throw .interrupted(running: [node.name], directory: network.folder.path) }
        for hook in hooks { try await hook.afterStart?(node, network) }
        if role == .ranger { try await network.fundChallenger(of: node, report) }
        if role == .council { try await voteIn(node) }
        return node
    }

    /// Puts new validators in the place of all others, after the parent chain has given them the seats. They take over the
    /// ports, so that rangers find them at once. It can be repeated after an interruption.
    package mutating func replaceValidators(by keys: [NodeKey]) async throws(TestnetError) {
        let lock = try FolderLock(network.folder)
        defer { _ = lock }
        network = try LocalNetwork(network.folder)
        let wanted: [NodeKey] = keys.sorted { $0.publicKey.address < $1.publicKey.address }
        let old: [NodeRecord] = network.record.council.filter { node in
            !wanted.contains { $0.publicKey.address == node.address }
        }
        // A new name, so that reports of a fault do not seem to be about the successor.
        var number: Int = network.record.council.compactMap { Int($0.name.dropFirst(2)) }.max() ?? 0
        _ = try await network.stopAll(old)
        for node in old { try forget(node) }
        for key in wanted where !network.record.nodes.contains(where: { $0.address == key.publicKey.address }) {
            number += 1
            _ = try await make(.council, key: key, firstNumber: number)
        }
        for node in network.record.council { _ = try network.process(node).start(executable: executable) }
        report("replaced the validators by \(network.record.council.map(\.name).joined(separator: ", "))")
    }

    /// Lets a node that is there already into the council.
    public mutating func join(_ name: String) async throws(TestnetError) -> NodeRecord {
        let lock = try FolderLock(network.folder)
        defer { _ = lock }
        network = try LocalNetwork(network.folder)
        try requireVotes()
        var node = try network.record.node(name)
        if node.role != .council || node.rewardAddress == nil {
            if node.rewardAddress == nil { node.rewardAddress = try network.freeRewardAddress() }
            node.role = .council
            try replace(node)
        }
        try await voteIn(node)
        return node
    }

    /// Votes a validator out of the council. Its node keeps running, and follows the chain.
    public func leave(_ name: String) async throws(TestnetError) {
        let node: NodeRecord = try network.record.node(name)
        try await voteOut(
            node.address, named: name, through: network.voice(except: node, else: "remove it from the council"))
    }

    /// Refuses names that mean nobody.
    public func check(_ names: [String]) throws(TestnetError) {
        for name in names where stranger(name) == nil { _ = try network.record.node(name) }
    }

    /// The address of a member that is no node of this launcher: it can only be voted out.
    private func stranger(_ name: String) -> Address? {
        guard let address = try? Address(hex: name), !network.record.nodes.contains(where: { $0.address == address })
        else { return nil }
        return address
    }

    /// Takes a node out of the council, ends its process and removes its folder.
    ///
    /// - Parameter name: The node's, or the address of a member that runs elsewhere or nowhere.
    public mutating func remove(_ name: String) async throws(TestnetError) {
        let lock = try FolderLock(network.folder)
        defer { _ = lock }
        network = try LocalNetwork(network.folder)
        if let stranger = stranger(name) {
            return try await voteOut(stranger, named: name, through: network.voice(else: "vote"))
        }
        let node = try network.record.node(name)
        try network.requireOwnProcesses(to: "remove \(name)")
        guard network.relayers.map(\.node) != [node] else {
            throw .operation(
                "cannot remove \(name)",
                reason:
                    "it is this chain's only relayer. To test the chain without it, run "
                    + network.command("kill \(name)"))
        }
        // Members may also have voted a ranger in, by JSON-RPC.
        if node.role == .council || network.runningNodes.contains(where: { $0 != node }) {
            let voice = try await network.voice(except: node, else: "remove it from the council")
            try await voteOut(node.address, named: name, through: voice)
        }
        report(try await network.process(node).stop().text(name))
        for hook in hooks { try await hook.beforeRemoval?(node, network) }
        try forget(node)
        report("removed \(network.folder.directory(of: name))")
    }

    // MARK: Votes

    private func requireVotes() throws(TestnetError) {
        let genesis = try network.genesis()
        guard genesis.rules.hasCouncilVotes else {
            throw .operation(
                "the council cannot change",
                reason: "this chain was created without membership votes; to start over with a new chain: "
                    + network.command("reset"))
        }
    }

    private func voteIn(_ node: NodeRecord) async throws(TestnetError) {
        let key = try configured { () throws(ConfigurationError) in
            try NodeKeyFile.read(network.folder.keyPath(of: node.name))
        }
        guard let reward = node.rewardAddress else { return }
        let ballot = Ballot(network, through: try await network.voice(except: node, else: "add it to the council"))
        guard try await !ballot.members().contains(node.address) else {
            return report("\(node.name) is already in the council")
        }
        for hook in hooks {
            if let line = try await hook.beforeVote?(node, network, ballot.chain) { report(line) }
        }
        try await ballot.decide(.add(key.publicKey, rewardAddress: reward))
        report(
            "\(node.name) joined the council, which now has \(try await ballot.members().count.counted("validator"))")
    }

    private func voteOut(
        _ member: Address, named name: String, through voice: NodeRecord
    ) async throws(TestnetError) {
        let ballot = Ballot(network, through: voice)
        let members = try await ballot.members()
        guard members.contains(member) else { return }
        try requireVotes()
        guard members.count > 1 else {
            throw .operation("cannot remove \(name)", reason: "it is the last validator in the council")
        }
        try await ballot.decide(.remove(member))
        report("\(name) left the council, which now has \((members.count - 1).counted("validator"))")
    }

    // MARK: Files

    private mutating func make(_ role: NodeRole, key: NodeKey = NodeKey(), firstNumber: Int = 1)
        async throws(TestnetError) -> NodeRecord
    {
        let (folder, record) = (network.folder, network.record)
        let count = role == .council ? record.council.count : record.rangers.count
        let countMax = role == .council ? TestnetManifest.councilMax : TestnetManifest.rangersMax
        guard count < countMax, let example = record.nodes.first else {
            throw .operation(
                "cannot add a node",
                reason:
                    "the network already has the maximum of \(count.counted(role == .council ? "validator" : "ranger"))"
            )
        }
        let node = try NodeRecord(role, key.publicKey.address, in: network, firstNumber: firstNumber)
        let settings = try configured { () throws(ConfigurationError) in
            try NodeConfiguration(file: folder.configPath(of: example.name))
        }
        var manifest = TestnetManifest(settings, of: record)
        manifest.economy = try network.genesis().rules.economy
        var provision = Provision(manifest, in: folder)
        provision.decisionKey = settings.decisionKey
        if role == .ranger, settings.parentNode != nil { provision.relayKeys[node.name] = NodeKey().secret }
        if manifest.economy != nil { provision.accountSecrets[node.name] = try network.accountKey(for: node)?.secret }
        let configuration = provision.configuration(of: node, among: record.nodes)
        // What an interrupted command left of a node with this name.
        try System.removeTree(folder.directory(of: node.name))
        try System.makeDirectories(folder.directory(of: node.name) + "/data")
        try configured { () throws(ConfigurationError) in
            try NodeKeyFile.write(key, to: folder.keyPath(of: node.name))
            try configuration.write(to: folder.configPath(of: node.name))
            try SettingsFile.write(
                [], to: "\(folder.directory(of: node.name))/data/\(NodeConfiguration.neverVotedMark)")
        }
        try await PortClaim.check(try PortClaim.all(of: [node], in: folder), canMove: false, report)
        var grown = record
        grown.insert(node)
        try write(grown)
        for other in record.nodes where other.role == .ranger || role == .council {
            try setPeer(node.listen, of: other, isThere: true)
        }
        return node
    }

    private mutating func forget(_ node: NodeRecord) throws(TestnetError) {
        var record = network.record
        record.nodes.removeAll { $0.name == node.name }
        // The record first: a folder that nobody knows is no trouble, a node without its folder is.
        try write(record)
        for other in record.nodes { try setPeer(node.listen, of: other, isThere: false) }
        try System.removeTree(network.folder.directory(of: node.name))
    }

    private mutating func replace(_ node: NodeRecord) throws(TestnetError) {
        var record = network.record
        record.nodes.removeAll { $0.name == node.name }
        record.insert(node)
        try write(record)
    }

    private mutating func write(_ record: NetworkRecord) throws(TestnetError) {
        try configured { () throws(ConfigurationError) in try record.write(to: network.folder) }
        network = LocalNetwork(folder: network.folder, record: record)
    }

    /// Adds `endpoint` to those that a node connects to at its next start, or takes it away. Running nodes learn of one
    /// another by themselves.
    private func setPeer(_ endpoint: Endpoint, of node: NodeRecord, isThere: Bool) throws(TestnetError) {
        let path = network.folder.configPath(of: node.name)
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
    fileprivate func freeRewardAddress() throws(TestnetError) -> Address {
        let wallet = HDWallet(mnemonic: record.mnemonic)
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
        let ports = Ports(base: record.basePort)
        let number =
            (firstNumber...).first { number in !record.nodes.contains { $0.name == "\(prefix)\(number)" } } ?? 0
        let place = (0...).first { place in !record.nodes.contains { $0.listen.port == ports.listen(place).port } } ?? 0
        let hasAccount = try network.genesis().rules.economy != nil || role == .council
        self.init(
            name: "\(prefix)\(number)", role: role, address: address,
            rewardAddress: hasAccount ? try network.freeRewardAddress() : nil, rpc: ports.rpc(place),
            webSocket: ports.webSocket(place), listen: ports.listen(place))
    }
}
