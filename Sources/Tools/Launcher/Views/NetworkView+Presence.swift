internal import Primitives
internal import Waiting

// A node that cannot be asked may still run, so commands take their words about it from here.
extension NetworkView {
    /// Those of these nodes that can be asked.
    package func reachable(_ nodes: [NodeRecord]) -> [NodeRecord] { nodes.filter { presence(of: $0) == .running } }

    package var reachableNodes: [NodeRecord] { reachable(record.nodes) }

    /// - Returns: At least one node.
    @discardableResult
    package func requireReachableNodes() throws(TestnetError) -> [NodeRecord] {
        let nodes: [NodeRecord] = reachableNodes
        guard !nodes.isEmpty else { throw unavailable() }
        return nodes
    }

    package func requireReachable(_ node: NodeRecord) throws(TestnetError) {
        guard presence(of: node) != .running else { return }
        throw .operation(describePresence(of: node), reason: remedy(for: node))
    }

    /// A cluster's DNS may return the old address of a replaced pod for 30 seconds.
    private static var staleAddressTimeout: Duration { .seconds(45) }

    /// Gives these nodes that time if a pod cannot reach them. The caller reports those that stay unreachable.
    package func awaitReplacedPods(of names: [String]) async throws(TestnetError) {
        var awaited: [String] {
            record.nodes.filter { names.contains($0.name) && presence(of: $0) == .unreachable }.map(\.name)
        }
        guard supervisor.kind == .kubernetes, !reachableNodes.isEmpty, !awaited.isEmpty else { return }
        Console.complain("waiting for \(awaited.enumeration), whose address may have changed\n")
        // No event tells when a DNS cache expires.
        let poll: Poll = .init(every: .seconds(1), atMost: Self.staleAddressTimeout)
        while !awaited.isEmpty, await poll.next() { try await refresh() }
    }

    /// Such as "cn2 cannot be reached".
    package func describePresence(of node: NodeRecord) -> String {
        switch presence(of: node) {
        case .running: "\(node.name) is running"
        case .paused: "\(node.name) is paused"
        case .stopped: "\(node.name) is not running"
        case .unreachable: "\(node.name) cannot be reached"
        }
    }

    /// What to do about a node that cannot be asked, as an imperative clause.
    package func remedy(for node: NodeRecord) -> String {
        switch presence(of: node) {
        case .stopped: "run \(command("start \(node.name)"))"
        case .paused: "run \(command("resume \(node.name)"))"
        case .running, .unreachable: reachAdvice
        }
    }

    /// Completes "no ranger …" for nodes of which none can be asked.
    package func absence(of nodes: [NodeRecord]) -> String {
        mayRun(nodes) || firstPaused(of: nodes) != nil ? "can be reached" : "is running"
    }

    /// Completes "the chain …" for nodes of which none can be asked.
    package func unavailability(of nodes: [NodeRecord]) -> String {
        mayRun(nodes) ? "cannot be reached" : firstPaused(of: nodes) == nil ? "is not running" : "is paused"
    }

    private func firstPaused(of nodes: [NodeRecord]) -> NodeRecord? { nodes.first { presence(of: $0) == .paused } }

    /// What to do about these nodes, as an imperative clause.
    package func remedy(for nodes: [NodeRecord], calling name: String = "the nodes") -> String {
        guard !mayRun(nodes) else { return reachAdvice }
        return firstPaused(of: nodes).map { remedy(for: $0) } ?? "start \(name) with \(command("up"))"
    }

    /// The error if none of the nodes can be asked.
    package func unavailable(_ subject: String = "the network", _ nodes: [NodeRecord]? = nil) -> TestnetError {
        let nodes: [NodeRecord] = nodes ?? record.nodes
        return .operation("\(subject) \(unavailability(of: nodes))", reason: remedy(for: nodes, calling: "it"))
    }

    /// Whether any of these nodes is not known to be stopped or paused.
    package func mayRun(_ nodes: [NodeRecord]) -> Bool {
        nodes.contains { [.running, .unreachable].contains(presence(of: $0)) }
    }

    /// Makes this chain reachable from outside its cluster. Nil if this process is not outside one.
    var forwardCommand: String? {
        guard supervisor.kind == .kubernetes, let local, let port = record.nodes.first?.rpc.port else { return nil }
        return "kubectl -n \(supervisor.namespace ?? Deployment.defaultNamespace) port-forward "
            + "service/\(PodFiles.application(of: local)) \(port):\(Kubernetes.clientPort)"
    }

    private var reachAdvice: String {
        guard let forwardCommand, reachableNodes.isEmpty else { return "see \(command("status"))" }
        return "forward a port with `\(forwardCommand)`"
    }
}
