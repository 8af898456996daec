internal import ChainClient
internal import Coordination
internal import JSON
internal import NodeAPI
internal import Primitives

/// Finds out by JSON-RPC which nodes run, where no process id tells.
enum PresenceProbe: Sendable {
    case responded(peers: [Address], links: LinkState?)
    /// Its name does not resolve, nothing listens at its port, or another node does.
    case absent
    case silent

    static let timeout: Duration = .seconds(3)

    /// Asks all nodes of all chains at the same time.
    static func completing(_ roster: NetworkRoster, address: (NodeRecord) -> RPCAddress) async -> NetworkRoster {
        let asked: [[Task<PresenceProbe, Never>]] = roster.chains.map { chain in
            chain.record.nodes.map { node in Task { [address = address(node)] in await ask(node, at: address) } }
        }
        var roster: NetworkRoster = roster
        for (index, tasks) in asked.enumerated() {
            var probes: [PresenceProbe] = []
            for task in tasks { probes.append(await task.value) }
            roster.chains[index].links = probes.compactMap(\.links).max { $0.version < $1.version }
            for (node, probe) in zip(roster.chains[index].record.nodes, probes) {
                roster.chains[index].presence[node.name] = probe.presence(of: node.address, among: probes)
            }
        }
        return roster
    }

    /// A node that another one is connected to is not stopped: it may serve JSON-RPC only on its own loopback.
    func presence(of node: Address, among all: [PresenceProbe]) -> NodePresence {
        switch self {
        case .responded: .running
        case .silent: .unreachable
        case .absent: all.contains { $0.peers.contains(node) } ? .unreachable : .stopped
        }
    }

    private var peers: [Address] { if case .responded(let peers, _) = self { peers } else { [] } }
    private var links: LinkState? { if case .responded(_, let links) = self { links } else { nil } }

    private static func ask(_ node: NodeRecord, at address: RPCAddress) async -> PresenceProbe {
        let position: RPCRequest<PositionReport> = CoordinationAPI.position(nil)
        let links: RPCRequest<LinkState> = RosterAPI.links()
        do throws(RPCClientError) {
            let results: BatchResults = try await RPCClient(address, timeout: timeout).mixedBatch([
                position.raw, links.raw,
            ])
            // Earlier releases do not say who they are.
            let facts: NodeFacts? = try results.valueUnlessRefused(of: position)?.node
            guard facts?.address ?? node.address == node.address else { return .absent }
            return .responded(peers: facts?.peers ?? [], links: try results.valueUnlessRefused(of: links))
        } catch {
            return if case .unreachable = error { .absent } else { .silent }
        }
    }
}
