internal import Chain
internal import Configuration
internal import JSON
internal import Primitives

extension LocalNetwork {
    /// Whether each process of this root chain's tree has its own name as its host name.
    package var isForContainers: Bool { record.hosts == .byName || record.supervisor != nil }

    /// Whether nodes have run in this directory, and left their chain here.
    package var hasChainData: Bool {
        record.nodes.contains { node in
            System.names(in: "\(folder.directory(of: node.name))/data").contains {
                $0 != NodeConfiguration.neverVotedMark
            }
        }
    }

    /// Refuses a tree that cannot run in separate containers.
    package func requireFitForContainers() throws(TestnetError) {
        guard try genesis().origin == nil else { throw .forkInContainers }
        guard try genesis().start.stateFile == nil else {
            throw .operation(
                "cannot run this network in containers", reason: "its nodes share the archive of a loaded state")
        }
        for chain in try withDescendants() where try chain.isShard() {
            guard chain.record.nodes.allSatisfy({ $0.rpc.host == chain.folder.workloadName(of: $0.name) }) else {
                throw .operation(
                    "cannot run these shards in containers",
                    reason: "their host names and standby validators are chosen when they are created. Prepare a new "
                        + "directory with --shards")
            }
        }
        var names: [String] = []
        for workload in try workloads() {
            try workload.chain.folder.checkWorkloadName(of: workload.member, besides: names)
            names.append(workload.name)
        }
    }

    /// Refuses to give a tree other addresses while the launcher runs any part of it.
    package func requireStoppedTree() throws(TestnetError) {
        for chain in try withDescendants() where chain.record.hosts == nil {
            try chain.refuseWhileRunning("cannot move the network into containers")
        }
    }

    /// Makes the child chains follow this chain's addresses and token. Shards have been changed with their root.
    package func updateChildren(inContainers: Bool) throws(TestnetError) {
        for (_, folder) in folder.children {
            var child: LocalNetwork = try .init(folder)
            if try !child.isShard() {
                var wishes: Up.Wishes = .init()
                if inContainers { wishes.useContainers(in: folder) }
                if child.hasParent, child.runningNodes.isEmpty,
                    !record.nodes.contains(where: { $0.url == child.parentNode })
                {
                    wishes.parentNode = record.nodes.first?.url
                }
                child = try child.changed(to: wishes) { _ in }
            }
            try child.updateChildren(inContainers: inContainers)
        }
    }

    /// Whether `prepare` has moved this root chain's tree into containers, and none of them runs.
    ///
    /// - Parameter checksPorts: Also looks at the published ports, because locks may not leave a virtual machine.
    package func hasStoppedContainers(checksPorts: Bool = true) async throws(TestnetError) -> Bool {
        guard folder.enclosing == nil, hostOutsideContainers != nil else { return false }
        for chain in try withDescendants() {
            // The host names of shards are chosen when they are created.
            if try chain.isShard() { return false }
            for name in System.names(in: chain.folder.path) where try chain.folder.hasLockedData(name) { return false }
        }
        guard checksPorts else { return true }
        var published: NetworkRecord = record
        published.move(to: record.basePort, at: nil)
        return await !LocalNetwork(folder: folder, record: published).runsOnCopies()
    }

    /// Whether Compose has stopped. Unlike pods, its containers leave their latest data in this directory.
    package func isStoppedComposeProject() async throws(TestnetError) -> Bool {
        supervisor.kind == .compose ? try await hasStoppedContainers() : false
    }

    /// The `rpcHost` that `prepare` has replaced for containers. Nil if it has not, or if the manifest names the hosts.
    package var hostOutsideContainers: String? {
        guard record.hosts == .pattern(folder.workloadName(of: "{node}")) else { return nil }
        let manifest: [String: JSONValue] = folder.lastManifest
        guard manifest[SettingTable.key(\.hosts)] == nil else { return nil }
        return manifest[SettingTable.key(\.rpcHost)]?.string ?? Ports.host
    }

    /// Gives the tree its addresses on this machine again. The root goes last, so that a second call completes the first.
    func leaveContainers() throws(TestnetError) {
        for chain in try withDescendants().reversed() {
            guard let host = chain.hostOutsideContainers else { continue }
            for service in chain.folder.services { System.removeFile(chain.folder.portsPath(of: service.name)) }
            var record: NetworkRecord = chain.record
            record.supervisor = nil
            var wishes: Up.Wishes = .init()
            wishes.options[given: \.hosts] = .some(nil)
            wishes.rpcHost = host
            _ = try LocalNetwork(folder: chain.folder, record: record).changed(to: wishes) { _ in }
        }
    }

    /// The lowest block of ports above this root chain's that no process of the tree has, for a chain in containers.
    package func nextBasePort(nodes: Int) throws(TestnetError) -> Int {
        let reserved: [Int] = try withDescendants().flatMap {
            Ports(base: $0.record.basePort).reserved(nodes: $0.record.nodes.count)
        }
        let taken: Set<Int> = Set(try reserved + workloads().map { $0.ports[0].port })
        let last: Int = Int(UInt16.max) - Ports.listenOffset - nodes
        for base in stride(from: record.basePort, through: last, by: Ports.blockSize)
        where taken.isDisjoint(with: Ports(base: base).reserved(nodes: nodes)) {
            return base
        }
        throw .operation("cannot find ports for another chain", reason: "set basePort in its manifest")
    }
}

extension Up.Wishes {
    /// Gives each node the name of its container as its host. Clients come from outside the container.
    package mutating func useContainers(in folder: NetworkFolder) {
        (self.hosts, self.rpcHost) = (.pattern(folder.workloadName(of: "{node}")), "0.0.0.0")
    }
}

extension TestnetError {
    package static let forkInContainers: TestnetError = .operation(
        "cannot run a fork in separate containers",
        reason: "its nodes share one cache of the origin's state. Run `up` in a single container instead")
}
