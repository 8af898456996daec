internal import ChainClient
internal import Configuration
internal import Coordination
public import Incidents
package import JSON
public import LinkModel
package import NodeAPI
internal import Primitives

/// Disturbs the links between the nodes of a running network: each node filters its own (`testnet_setLinks`).
///
/// What is in force is stored with the network, so that one command adds to another. A node gets its part
/// when it starts or resumes.
public struct Links: Sendable {
    let network: any NetworkView

    /// The twins that a scenario has started by themselves. They outlast partitions.
    private let duplicates: [String]

    package init(_ network: any NetworkView, keeping duplicates: [String] = []) {
        (self.network, self.duplicates) = (network, duplicates)
    }

    private var twins: [NodeRecord] { network.launched?.twins ?? [] }
    private var processes: [NodeRecord] { network.record.nodes + twins }

    // MARK: Commands

    /// Cuts all links between two of `sides`, and none other. A node in none of them keeps its links to all.
    ///
    /// - Returns: The links that are cut.
    public func partition(_ sides: [[String]]) async throws(TestnetError) -> [LinkEdge] {
        try await partition(Partition(sides), executable: nil).cut
    }

    /// - Parameter executable: The program that twins run. Nil for this one.
    /// - Returns: Also the twins, once they are connected to their side.
    public func partition(_ partition: Partition, executable: String?) async throws(TestnetError)
        -> (cut: [LinkEdge], twins: [NodeRecord])
    {
        if let problem = partition.problem { throw .operation("invalid partition", reason: problem) }
        for name in partition.sides.joined() where !duplicates.contains(name) { _ = try network.record.node(name) }
        guard !partition.colluders.isEmpty else {
            try await removeTwins()
            return (try await cut(partition), [])
        }
        guard let launched = network.launched else {
            throw .operation("cannot start twins", reason: "that needs --dir, and nodes that `up` has started")
        }
        let colluders: [NodeRecord] = try partition.colluders.map(network.record.node)
        let side: [NodeRecord] = processes.filter { partition.sides[1].contains($0.name) }
        let lock: FolderLock = try FolderLock(launched.folder)
        defer { _ = lock }
        try await launched.resumeCopiedNodes()
        try await launched.checkTwins(of: partition.colluders)
        let program: String = if let executable { executable } else { try ThisProgram.path() }
        try await launched.removeTwins(except: duplicates.filter { !partition.twins.contains($0) })
        do throws(TestnetError) {
            try launched.prepareTwins(of: colluders, dialing: side)
            let edges: [LinkEdge] = try await cut(partition)
            let started: [NodeRecord] = try await launched.startTwins(of: colluders, executable: program)
            try await launched.awaitLinks(of: started, to: side)
            return (edges, started)
        } catch {
            // In a task of its own, because this one may be cancelled.
            try await Task { () -> Result<Void, TestnetError> in
                do throws(TestnetError) {
                    try await launched.removeTwins(except: duplicates)
                    return .success(try await change { $0.partition(cutting: []) })
                } catch { return .failure(error) }
            }.value.get()
            throw error
        }
    }

    private func cut(_ partition: Partition) async throws(TestnetError) -> [LinkEdge] {
        let cut: [LinkEdge] = partition.cutLinks(among: network.record.nodes.map(\.name)).map { LinkEdge($0, $1) }
        try await change { $0.partition(cutting: cut) }
        return cut.sorted()
    }

    private func removeTwins() async throws(TestnetError) {
        guard let launched = network.launched else {
            try await network.refresh()
            guard try network.linkFaults().entries.contains(where: { $0.edge.high.hasPrefix(Partition.twinPrefix) })
            else {
                return
            }
            throw .operation("cannot end the partition", reason: "its twins can only be stopped with --dir")
        }
        try await launched.removeTwins(except: duplicates)
    }

    /// Makes frames over these links so much later, instead of any delay they had.
    public func delay(
        _ choice: LinkChoice, by delay: Duration, jitter: Duration, seed: UInt64 = 0
    ) async throws(TestnetError) -> [LinkEdge] {
        let edges = try edges(choice)
        try await change(seed: seed) { $0.delay(edges, by: delay, jitter: jitter) }
        return edges
    }

    /// Loses so many of a hundred frames over these links.
    public func lose(_ choice: LinkChoice, percent: UInt64, seed: UInt64 = 0) async throws(TestnetError) -> [LinkEdge] {
        let edges = try edges(choice)
        try await change(seed: seed) { $0.lose(edges, percent: percent) }
        return edges
    }

    /// Makes every link what it was.
    public func heal() async throws(TestnetError) { try await replaceFaults(with: LinkTable()) }

    /// Also stops the twins.
    package func replaceFaults(with faults: LinkTable) async throws(TestnetError) {
        try await removeTwins()
        try await change { $0 = faults }
    }

    /// What was last ordered. A file that cannot be read is reported by the next command.
    package var inForce: LinkTable { (try? network.linkFaults()) ?? LinkTable() }

    private func edges(_ choice: LinkChoice) throws(TestnetError) -> [LinkEdge] {
        for name in choice.names { _ = try network.record.node(name) }
        return choice.edges(among: processes.map(\.name))
    }

    // MARK: State

    /// Refuses faults that a node could not apply when it starts.
    package func check(_ faults: LinkTable) throws(TestnetError) {
        let nodesMax: Int = NetworkSize.nodesMax
        guard faults.entries.count <= nodesMax * nodesMax,
            faults.entries.allSatisfy({ [$0.edge.low, $0.edge.high].allSatisfy(PlainName.isOne) })
        else { throw .operation("invalid link faults", reason: "too many links, or a name that no node can have") }
        for (_, fault) in faults.entries {
            do { _ = try LinkOrder.list.read(LinkOrder.list.write([fault.order(for: .zero)])) } catch {
                throw .operation("invalid link faults", reason: error.description)
            }
        }
    }

    private func change(
        seed: UInt64 = 0, _ body: (inout LinkTable) -> Void
    ) async throws(TestnetError) {
        try await network.refresh()
        try network.requireReachableNodes()
        let before: LinkTable = try network.linkFaults()
        var state: LinkTable = before
        body(&state)
        // Stored first, so that a node that starts meanwhile reads the new state.
        try await network.store(linkFaults: state)
        do throws(TestnetError) {
            _ = try await together(network.reachable(processes)) {
                node throws(TestnetError) in
                do throws(RPCClientError) { try await send(to: node, seed: seed) } catch {
                    throw .disobeyed(node, error)
                }
            }
        } catch {
            try await network.store(linkFaults: before)
            throw error
        }
    }

    /// The faults on the links of one node.
    package func orders(for name: String) -> [LinkOrder] {
        let state: LinkTable = inForce
        guard !state.isEmpty, case let twins = twins else { return [] }
        return network.record.nodes.flatMap { node -> [LinkOrder] in
            let peers: [NodeRecord] = ([node] + twins.filter { $0.address == node.address }).filter { $0.name != name }
            let cut: [NodeRecord] = peers.filter { state[name, $0.name]?.isCut == true }
            let isOwnKey: Bool = [node.name, Partition.twinName(of: node.name)].contains(name)
            guard isOwnKey || cut.count < peers.count else {
                return [state[name, node.name]?.order(for: node.address)].compactMap(\.self)
            }
            // The key must stay reachable, so the rule names the process on the other side by its address.
            let open: NodeRecord? = isOwnKey ? nil : peers.first { !cut.contains($0) }
            return cut.map { LinkOrder(cutting: $0.address, at: $0.listen) }
                + [open.flatMap { state[name, $0.name] }?.order(for: node.address)].compactMap(\.self)
        }
    }

    /// The nodes as one of them meets them: on the second side of a partition, twins stand for the colluders.
    package func nodes(seenBy name: String) -> [NodeRecord] {
        let state: LinkTable = inForce
        guard !state.isEmpty, case let twins = twins else { return network.record.nodes }
        return network.record.nodes.map { node in
            twins.first {
                $0.address == node.address && state[name, node.name]?.isCut == true
                    && state[name, $0.name]?.isCut != true
            } ?? node
        }
    }

    private func send(to node: NodeRecord, seed: UInt64) async throws(RPCClientError) {
        _ = try await network.client(node).call(TestnetAPI.setLinks(orders(for: node.name), seed))
    }

    /// Gives a node the changes that it has missed while it was paused.
    package func update(_ node: NodeRecord) async throws(TestnetError) {
        do throws(RPCClientError) { try await send(to: node, seed: 0) } catch {
            // A network without fault injection has none.
            guard case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod else {
                throw .disobeyed(node, error)
            }
        }
    }

    /// The links that are cut, or as good as cut.
    var cut: LinkTable {
        LinkTable(
            inForce.entries.filter {
                countsAsCut(isCut: $1.isCut, delay: $1.delay + $1.jitter, lossPercent: $1.lossPercent)
            })
    }

    /// The running nodes in groups that no partition divides. The group with the most validators comes first.
    package var groups: [[NodeRecord]] {
        let cut: LinkTable = cut
        var groups: [[NodeRecord]] = []
        for node in network.reachableNodes {
            let linked: [[NodeRecord]] = groups.filter {
                $0.contains { cut[$0.name, node.name] == nil }
            }
            groups = groups.filter { !linked.contains($0) } + [linked.joined() + [node]]
        }
        return groups.sorted { $0.count { $0.role == .council } > $1.count { $0.role == .council } }
    }

    package static var format: JSONFormat<LinkTable> { StoredLink.file }
}

/// An entry of the file that lists the disturbed links.
private struct StoredLink {
    var one: String = ""
    var other: String = ""
    var fault: LinkRule = .init()

    private static let format: JSONFormat<Self> = .object("StoredLink", blank: .init()) { fields in
        let milliseconds: JSONFormat<Duration> = JSONFormat<UInt32>.integer(in: 0...UInt32.max).map(
            { .milliseconds($0) }, back: { UInt32(clamping: $0.wholeMilliseconds) })
        fields.required("one", \.one, .string)
        fields.required("other", \.other, .string)
        fields.defaulted("cut", \.fault.isCut, .bool)
        fields.defaulted("delay", \.fault.delay, milliseconds)
        fields.defaulted("jitter", \.fault.jitter, milliseconds)
        fields.defaulted("loss", \.fault.lossPercent, .integer)
    }

    static let file: JSONFormat<LinkTable> = JSONFormat.array(format).map { links in
        LinkTable(links.map { (LinkEdge($0.one, $0.other), $0.fault) })
    } back: { table in
        table.entries.map { Self(one: $0.low, other: $0.high, fault: $1) }
    }
}

extension LinkRule {
    fileprivate func order(for peer: Address) -> LinkOrder {
        LinkOrder(
            node: peer, isCut: isCut, delayMilliseconds: delay.wholeMilliseconds,
            jitterMilliseconds: jitter.wholeMilliseconds, lossPercent: lossPercent)
    }
}
