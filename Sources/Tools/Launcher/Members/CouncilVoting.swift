internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Governance
internal import Incidents
internal import JSON
package import Primitives

/// The on-chain part of adding and removing a node. It changes no file and no process, so it also works by URL.
package struct CouncilVoting: Sendable {
    private let network: any NetworkView
    private let hooks: [MembershipHooks]
    private let report: @Sendable (String) -> Void

    /// For a container that was started a moment ago.
    private static let startTimeout: Duration = .seconds(10)
    /// A kubelet delivers a changed Secret after about a minute, and a new pod needs a volume and its image.
    private static let clusterTimeout: Duration = .seconds(180)
    private static let checkInterval: Duration = .milliseconds(250)

    package init(_ network: any NetworkView, hooks: [MembershipHooks], report: @escaping @Sendable (String) -> Void) {
        (self.network, self.hooks, self.report) = (network, hooks, report)
    }

    func requireVotes() throws(TestnetError) {
        guard try network.rules().hasCouncilVotes else {
            throw .operation(
                "the council cannot change",
                reason: "this chain was created without membership votes; to start over with a new chain: "
                    + network.command("reset"))
        }
    }

    /// The network, once the pod that passes on the requests has these nodes in its roster.
    package func awaitRoster(listing names: [String]) async throws(TestnetError) -> any NetworkView {
        func missing() throws(TestnetError) -> [String] {
            let listed: [NodeRecord] = try network.currentRoster()[network.location.child]?.record.nodes ?? []
            return names.filter { name in !listed.contains { $0.name == name } }
        }
        guard network.supervisor.kind == .kubernetes, try !missing().isEmpty else { return network }
        for name in names { _ = try network.local?.record.node(name) }
        let awaited: String = try missing().enumeration
        report("waiting for a roster with \(awaited), which reaches the pods about a minute after `kubectl apply`")
        try await network.wait(
            within: Self.clusterTimeout, every: .seconds(1), orSay: "cannot add \(awaited)",
            "the roster has not arrived; check the name, and that the Kubernetes file has been applied"
        ) { () throws(TestnetError) in
            try await network.refresh()
            return try missing().isEmpty
        }
        return try network.chain(at: network.location.child)
    }

    /// Gives a new node the funds and registrations that the nodes of the genesis have.
    package func equip(_ node: NodeRecord) async throws(TestnetError) {
        for hook in hooks { try await hook.afterStart?(node, network) }
        if node.role == .ranger { try await network.fundChallenger(of: node, report) }
    }

    package func voteIn(_ node: NodeRecord) async throws(TestnetError) {
        try requireVotes()
        guard node.role == .council, let reward = node.rewardAddress else {
            throw .operation(
                "cannot add \(node.name) to the council by URL",
                reason: "a ranger's new role must be recorded in the network's directory, so use --dir")
        }
        let ballot: Ballot = .init(
            network, through: try await network.voice(except: node, else: "add it to the council"))
        guard try await !ballot.members().contains(node.address) else {
            return report("\(node.name) is already in the council")
        }
        // The launcher does both when it starts a new node.
        if network.supervisor.kind != .launcher {
            try await waitUntilSynced(node, to: ballot.head())
            try await equip(node)
        }
        let key: NodePublicKey = try await publicKey(of: node)
        for hook in hooks {
            if let line = try await hook.beforeVote?(node, network, ballot.chain) { report(line) }
        }
        try await ballot.decide(.add(key, rewardAddress: reward))
        report(
            "\(node.name) joined the council, which now has \(try await ballot.members().count.counted("validator"))")
    }

    /// - Parameter name: A node's name, or the address of a validator that runs elsewhere.
    package func voteOut(_ name: String) async throws(TestnetError) {
        let member: Address = try network.record.member(name)
        let node: NodeRecord? = network.record.nodes.first { $0.address == member }
        let voice: NodeRecord = try await network.voice(except: node, else: "remove it from the council")
        let ballot: Ballot = .init(network, through: voice)
        let members: [Address] = try await ballot.members()
        guard members.contains(member) else { return }
        try requireVotes()
        guard members.count > 1 else {
            throw .operation("cannot remove \(name)", reason: "it is the last validator in the council")
        }
        if let reason = try await stall(without: member, on: ballot.chain) {
            throw .operation("cannot remove \(name)", reason: reason)
        }
        try await ballot.decide(.remove(member))
        report("\(name) left the council, which now has \((members.count - 1).counted("validator"))")
    }

    /// Why the chain would stall. Nil if enough of the other validators are running.
    ///
    /// One that is no node of this network is taken to run.
    private func stall(without member: Address, on chain: ChainClient) async throws(TestnetError) -> String? {
        let council: Council = try await onChain { () throws(ChainError) in try await chain.council(sealing: .pending) }
        guard let rest = try? Council(council.members.filter { $0.address != member }) else { return nil }
        let absent: [NodeRecord] = network.record.nodes.filter {
            rest.member($0.address) != nil && network.presence(of: $0) != .running
        }
        guard rest.members.count - absent.count < rest.whole.quorum else { return nil }
        let remedies: [String] =
            absent.filter { network.local?.isLost($0) != true }.map(network.remedy).distinct
            + ["run \(network.command("remove \(absent.map(\.name).joined(separator: " "))"))"]
        return
            "the chain would stall, because a block would need \(rest.whole.quorum) of \(rest.members.count.counted("vote")), and "
            + "\(absent.map(network.describePresence).enumeration). First \(remedies.joined(separator: ", or "))"
    }

    /// A validator without the chain would raise the quorum, and could not vote.
    package func waitUntilSynced(_ node: NodeRecord, to head: Height) async throws(TestnetError) {
        let complaint: String = "cannot add \(node.name)"
        let isCluster: Bool = network.supervisor.kind == .kubernetes
        var advice: String = "start it"
        if isCluster {
            try network.requireReachableNodes()
            advice = "see \(network.command("logs \(node.name)"))"
            if network.presence(of: node) != .running { report("waiting for the pod of \(node.name)") }
        } else if let folder = network.local?.folder {
            advice = try Deployment(folder).advice(toStart: [node.name], of: folder)
        }
        try await network.wait(
            within: isCluster ? Self.clusterTimeout : Self.startTimeout, every: Self.checkInterval, orSay: complaint,
            "it is not responding; \(advice)"
        ) { () throws(TestnetError) in
            try await network.refresh()
            return network.presence(of: node) == .running
        }
        let chain: ChainClient = network.chainClient(of: node)
        var reached: Height = 0
        while reached < head {
            let before: Height = reached
            try await network.wait(
                within: Readiness.deadline, every: Self.checkInterval, orSay: complaint,
                "it stays at block \(before) of \(head); see \(network.command("status"))"
            ) { () throws(TestnetError) in
                reached = try await onChain { () throws(ChainError) in try await chain.height() }
                return reached > before
            }
        }
    }

    private func publicKey(of node: NodeRecord) async throws(TestnetError) -> NodePublicKey {
        if let path = network.local?.folder.keyPath(of: node.name) {
            return try configured { () throws(ConfigurationError) in try NodeKeyFile.read(path) }.publicKey
        }
        let bytes: Bytes = try await onChain { () throws(ChainError) in
            try await network.chainClient(of: node).request(RosterAPI.publicKey())
        }
        guard let key = try? NodePublicKey(checking: bytes), key.address == node.address else {
            throw .operation("cannot add \(node.name)", reason: "it reports a key that is not that of \(node.address)")
        }
        return key
    }
}

extension NetworkRecord {
    /// The address of a validator that is no node of this network. It can only be voted out.
    func stranger(_ name: String) -> Address? {
        guard let address = try? Address(hex: name), !nodes.contains(where: { $0.address == address }) else {
            return nil
        }
        return address
    }

    package func member(_ name: String) throws(TestnetError) -> Address {
        if let address = stranger(name) { return address }
        return try node(name).address
    }
}
