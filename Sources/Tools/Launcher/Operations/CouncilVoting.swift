internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Governance
internal import Incidents
internal import JSON
internal import Plans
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

    /// - Returns: Why there was nothing to vote on, or nil.
    @discardableResult
    package func voteIn(_ node: NodeRecord) async throws(TestnetError) -> String? {
        guard node.role == .council, let reward = node.rewardAddress else {
            throw .operation(
                "cannot add \(node.name) to the council by URL",
                reason: "a ranger's new role must be recorded in the network's directory, so use --dir")
        }
        let complaint: String = "cannot add \(node.name)"
        let diagnosis: Diagnosis = await network.diagnosis()
        guard let leader = network.leader(in: diagnosis) else { throw network.unavailable() }
        let council: Council = try await onChain { () throws(ChainError) in
            try await network.chainClient(preferring: leader).council(sealing: .pending)
        }
        // The launcher syncs and equips a node when it starts it.
        let needsPreparation: Bool = network.supervisor.kind != .launcher && council.member(node.address) == nil
        if needsPreparation { try await waitUntilSynced(node, to: diagnosis.head ?? 0) }
        let request: CouncilChange.Request = .add(node.address, committeeSize: council.committeeSize)
        let change: CouncilChange = try await network.plan(request, orSay: complaint)
        guard let ballot = try network.ballot(of: change) else {
            if let redundancy = change.redundancy { report(redundancy) }
            return change.redundancy
        }
        if needsPreparation { try await equip(node) }
        let key: NodePublicKey = try await publicKey(of: node)
        for hook in hooks {
            if let line = try await hook.beforeVote?(node, network, ballot.chain) { report(line) }
        }
        try await ballot.decide(.add(key, rewardAddress: reward))
        try await network.confirm(request, orSay: "\(node.name) has joined the council")
        report(
            "\(node.name) joined the council, which now has \(try await ballot.members().count.counted("validator"))")
        return nil
    }

    /// Refuses a list of which a later removal would be refused, before the first one is made.
    package func checkRemoval(of names: [String]) async throws(TestnetError) {
        guard names.count > 1 else { return }
        _ = try await network.plan(
            .remove(names.map(network.record.member)), orSay: "cannot remove \(names.enumeration)")
    }

    /// - Parameter name: A node's name, or the address of a validator that runs elsewhere.
    /// - Returns: Why there was nothing to vote on, or nil.
    @discardableResult
    package func voteOut(_ name: String) async throws(TestnetError) -> String? {
        let member: Address = try network.record.member(name)
        let change: CouncilChange = try await network.plan(.remove([member]), orSay: "cannot remove \(name)")
        guard let ballot = try network.ballot(of: change) else { return change.redundancy }
        try await ballot.decide(.remove(member))
        try await network.confirm(.remove([member]), orSay: "\(name) has left the council, and its files were kept")
        report("\(name) left the council, which now has \(try await ballot.members().count.counted("validator"))")
        return nil
    }

    /// A validator without the chain would raise the quorum, and could not vote.
    package func waitUntilSynced(_ node: NodeRecord, to head: Height) async throws(TestnetError) {
        let complaint: String = "cannot add \(node.name)"
        let isCluster: Bool = network.supervisor.kind == .kubernetes
        var advice: String = "start it"
        if isCluster {
            let diagnosis: Diagnosis = await network.diagnosis()
            guard diagnosis.leader != nil else { throw network.unavailable() }
            advice = "see \(network.command("logs \(node.name)"))"
            if diagnosis.entry(of: node)?.status == nil { report("waiting for the pod of \(node.name)") }
        } else if let folder = network.local?.folder {
            advice = try Deployment(folder).advice(toStart: [node.name], of: folder)
        }
        try await network.wait(
            within: isCluster ? Self.clusterTimeout : Self.startTimeout, every: Self.checkInterval, orSay: complaint,
            "it is not responding; \(advice)"
        ) { () throws(TestnetError) in
            await network.diagnosis().entry(of: node)?.status != nil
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

extension Diagnosis {
    func entry(of node: NodeRecord) -> Survey.Node? { survey.nodes.first { $0.name == node.name } }

    /// Whether the node's process is known to have ended.
    func hasEnded(_ node: NodeRecord) -> Bool { [.stopped, .lost].contains(entry(of: node)?.process) }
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
