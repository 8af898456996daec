internal import Chain
internal import ChainClient
public import Configuration
package import Crypto
internal import Incidents
internal import JSON
internal import Plans
internal import Primitives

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
        if role == .council { _ = try await network.plan(.addLater, orSay: "cannot add a validator") }
        let node = try await make(role)
        // Repeating the command would add another node.
        let advice: String = "\(node.name) was created: see \(network.command("status"))."
        Submissions.record(node.name, advice: advice)
        Submissions.label(node.name, advice: advice)
        try await start(node)
        try await council(network).equip(node)
        // The vote has a label of its own, but the user must learn of the new node.
        defer { Submissions.label(node.name, advice: advice) }
        if role == .council { try await council(network).voteIn(node) }
        return node
    }

    private func start(_ node: NodeRecord) async throws(TestnetError) {
        let identity = try network.process(node).start(executable: executable)
        report("started \(node.name) (\(identity.id))")
        try await Readiness(network: network, report: report)
            .wait(for: node, identity, height: 0, within: Readiness.deadline)
        if node.role == .council {
            // With a seat and without the chain it would be a vote that is missing.
            let diagnosis: Diagnosis = await network.diagnosis()
            guard let leader = network.leader(in: diagnosis), let head = diagnosis.head else {
                throw network.unavailable()
            }
            let readiness: Readiness = .init(network: network, report: report)
            try await network.chainClient(preferring: leader).reportingStalls { () throws(TestnetError) in
                _ = try await readiness.wait(for: node, identity, height: head, within: Readiness.deadline)
            }
        }
        guard !Task.isCancelled else { throw .interrupted(running: [node.name], directory: network.folder.path) }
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
        for node in old { network = try network.forgetting(node) }
        for key in wanted where !network.record.nodes.contains(where: { $0.address == key.publicKey.address }) {
            number += 1
            _ = try await make(.council, key: key, firstNumber: number)
        }
        for node in network.record.council { _ = try network.process(node).start(executable: executable) }
        report("replaced the validators by \(network.record.council.map(\.name).listing)")
    }

    /// Lets a node that is there already into the council.
    public mutating func join(_ name: String) async throws(TestnetError) -> NodeRecord {
        let lock = try FolderLock(network.folder)
        defer { _ = lock }
        network = try LocalNetwork(network.folder)
        var node = try network.record.node(name)
        if node.role != .council || node.rewardAddress == nil {
            _ = try await network.observed().plan(.addLater, orSay: "cannot add \(name)")
            if node.rewardAddress == nil { node.rewardAddress = try network.freeRewardAddress() }
            node.role = .council
            network = try network.replacing(node)
            try await publish(to: network.observed().supervisor)
        }
        let view: any NetworkView = try await network.observed()
        // Its missing vote could stall the chain.
        if view.launched != nil, case let diagnosis = await view.diagnosis(), diagnosis.leader != nil,
            diagnosis.hasEnded(node)
        {
            try await start(node)
        }
        try await council(view).voteIn(node)
        return node
    }

    /// Takes each node out of the council, ends its process and removes its folder.
    ///
    /// - Parameter names: Those of nodes, or the addresses of members that run elsewhere or nowhere.
    /// - Throws: After a vote, if a supervisor still runs the node.
    package mutating func remove(_ names: [String], after findCopy: LocalNetwork.CopySearch) async throws(TestnetError)
    {
        let lock = try FolderLock(network.folder)
        defer { _ = lock }
        network = try LocalNetwork(network.folder)
        let view: any NetworkView = try await network.observed()
        let leaving: [Address] = try names.map(network.record.member)
        let relayers: [String] = network.relayers.map(\.node.name)
        if !relayers.isEmpty, network.relayers.map(\.node.address).allSatisfy(leaving.contains) {
            throw .operation(
                "cannot remove \(relayers.enumeration)",
                reason: "this chain has no other relayer. To test the chain without one, run "
                    + view.command("kill \(relayers.joined(separator: " "))"))
        }
        try await council(view).checkRemoval(of: names)
        for name in names.distinct { try await remove(name, after: findCopy) }
    }

    private mutating func remove(_ name: String, after findCopy: LocalNetwork.CopySearch) async throws(TestnetError) {
        let view: any NetworkView = try await network.observed()
        guard network.record.stranger(name) == nil else {
            try await council(view).voteOut(name)
            return await view.updateDisruptionBudget(report)
        }
        let node = try network.record.node(name)
        // Members may also have voted a ranger in, by JSON-RPC.
        let voting: CouncilVoting = council(view)
        _ = try await Submissions.preparing { () throws(TestnetError) in try await voting.voteOut(name) }
        await view.updateDisruptionBudget(report)
        let wasRunning: Bool = network.process(node).state != .stopped
        if view.launched != nil {
            report(try await network.process(node).stop().text(name))
        } else {
            guard await view.diagnosis().hasEnded(node) else {
                let advice: String = view.supervisor.advice(toDelete: network.folder.workloadName(of: name))
                throw .operation(
                    "cannot delete \(name) until it has stopped", reason: "\(advice), and repeat this command")
            }
        }
        do throws(TestnetError) { _ = try await findCopy(network, node) } catch {
            if wasRunning { _ = try await network.startLocked(node, executable: executable, report: report) }
            throw error
        }
        for hook in hooks { try await hook.beforeRemoval?(node, view) }
        network = try network.forgetting(node)
        let directory: String = network.folder.directory(of: name)
        report(
            System.exists(directory) ? "removed \(name), and kept your files in \(directory)" : "removed \(directory)")
        try publish(to: view.supervisor)
    }

    private func council(_ view: any NetworkView) -> CouncilVoting { CouncilVoting(view, hooks: hooks, report: report) }

    private func publish(to supervisor: Supervisor) throws(TestnetError) {
        guard supervisor.kind != .launcher else { return }
        // A child chain may have been configured with a node that is gone.
        try network.updateChildren(inContainers: false)
        let deployment: Deployment = .init(network.folder)
        try deployment.update()
        if let command = try deployment.applyCommand() { report("to apply the change: \(command)") }
    }

    private mutating func make(_ role: NodeRole, key: NodeKey = NodeKey(), firstNumber: Int = 1)
        async throws(TestnetError) -> NodeRecord
    {
        let node: NodeRecord = try network.writeNode(role, key: key, firstNumber: firstNumber)
        try await PortClaim.check(try PortClaim.all(of: [node], in: network.folder), canMove: false, report)
        network = try network.listing(node)
        return node
    }
}
