internal import ChainClient
internal import Synchronization

/// The nodes of a launcher's network that somebody has started with `run`, as under a debugger. They have no process id
/// file, so they count as running while they hold their database and their port.
final class HandStartedNodes: Sendable {
    private let names: Mutex<Set<String>> = .init([])

    func contains(_ node: NodeRecord) -> Bool { names.withLock { $0.contains(node.name) } }

    func refresh(in network: LocalNetwork) async {
        // A lock that cannot be read shows no process, and the commands that change files check it again.
        let locked: [NodeRecord] = network.record.nodes.filter {
            network.process($0).state == .stopped && (try? network.folder.hasLockedData($0.name)) == true
        }
        let probes: [Task<PresenceProbe, Never>] = locked.map { node in
            Task { await PresenceProbe.ask(node, at: network.address(of: node)) }
        }
        var found: Set<String> = []
        for (node, probe) in zip(locked, probes)
        where await probe.value.presence(of: node.address, among: []) != .stopped {
            found.insert(node.name)
        }
        names.withLock { $0 = found }
    }
}
