internal import ChainClient
internal import Coordination
internal import Incidents
internal import JSON
internal import NodeAPI
internal import Primitives

/// Finds out by JSON-RPC which nodes run, where no process id tells.
enum PresenceProbe: Sendable {
    case responded(peers: [Address], links: LinkState?, release: String? = Release.version)
    /// Nothing listens at its port, or another node does.
    case absent
    /// Its name does not resolve.
    case unresolved
    case silent

    static let timeout: Duration = .seconds(3)

    /// Asks all nodes and services of all chains at the same time.
    ///
    /// - Parameter hasDirectory: Whether this process has the network's directory, which no pod has.
    static func completing(_ roster: NetworkRoster, hasDirectory: Bool, address: (NodeRecord) -> RPCAddress) async
        -> NetworkRoster
    {
        let asked: [Task<[PresenceProbe], Never>] = roster.chains.map { chain in
            let nodes: [NodeRecord] = chain.record.nodes
            return Task { [addresses = nodes.map(address)] in await ask(nodes, at: addresses) }
        }
        let services: [[Task<PresenceProbe, Never>]] = roster.chains.map { chain in
            chain.services.map { service in Task { await ask(service) } }
        }
        var roster: NetworkRoster = roster
        roster.release = Release.version
        let supervisor: Supervisor.Kind = roster.supervisor.kind
        for (index, task) in asked.enumerated() {
            let probes: [PresenceProbe] = await task.value
            let isChainSilent: Bool = !probes.contains(where: \.hasResponded)
            func presence(_ probe: PresenceProbe, of address: Address) -> NodePresence {
                switch (probe, supervisor) {
                case (.responded, _): .running
                // Outside a cluster, a failure shows only that no port is forwarded.
                case (_, .kubernetes) where hasDirectory: .unreachable
                // A machine's name does not end with its process, and a cluster's DNS may still deny a new chain's names.
                case (.unresolved, .other) where isChainSilent, (.unresolved, .kubernetes) where isChainSilent:
                    .unreachable
                default: probe.presence(of: address, among: probes)
                }
            }
            for case .responded(_, _, let release) in probes where release != Release.version {
                roster.release = release
            }
            roster.chains[index].links = probes.compactMap(\.links).max { $0.version < $1.version }
            for (node, probe) in zip(roster.chains[index].record.nodes, probes) {
                roster.chains[index].presence[node.name] = presence(probe, of: node.address)
            }
            for (service, task) in zip(roster.chains[index].services, services[index]) {
                roster.chains[index].presence[service.name] =
                    service.isDisabled ? .stopped : presence(await task.value, of: .zero)
            }
        }
        return roster
    }

    /// A node that another one is connected to is not stopped: it may serve JSON-RPC only on its own loopback.
    private func presence(of node: Address, among all: [PresenceProbe]) -> NodePresence {
        switch self {
        case .responded: .running
        case .silent: .unreachable
        // A node that reaches no other one may have lost its name server too.
        case .unresolved where all.count > 1 && all.count(where: \.hasResponded) == 1: .unreachable
        case .absent, .unresolved: all.contains { $0.peers.contains(node) } ? .unreachable : .stopped
        }
    }

    private init(_ error: RPCClientError) {
        self = error.isConnectionRefused ? .absent : error.isUnknownHost ? .unresolved : .silent
    }

    private var hasResponded: Bool { if case .responded = self { true } else { false } }
    private var peers: [Address] { if case .responded(let peers, _, _) = self { peers } else { [] } }
    private var links: LinkState? { if case .responded(_, let links, _) = self { links } else { nil } }

    private static func ask(_ nodes: [NodeRecord], at addresses: [RPCAddress]) async -> [PresenceProbe] {
        let (position, links) = (CoordinationAPI.position(nil), RosterAPI.links())
        var surveyor: Surveyor = .init(Survey(nodes.map { $0.surveyEntry(.unknown) }), at: addresses)
        surveyor.timeout = timeout
        return zip(nodes, await surveyor.ask(.status) { _ in [position.raw, links.raw] }.responses).map {
            node, response in
            if case .failure(let error) = response { return PresenceProbe(error) }
            let facts: NodeFacts? = response?.value(of: position)?.node
            guard facts?.address ?? node.address == node.address else { return .absent }
            return .responded(
                peers: facts?.peers ?? [], links: response?.value(of: links),
                release: facts.map(\.release) ?? Release.version)
        }
    }

    private static func ask(_ service: ServiceRecord) async -> PresenceProbe {
        guard !service.isDisabled, let url = service.url, let address = try? RPCAddress(parsing: url) else {
            return .absent
        }
        do { _ = try await RPCClient(address, timeout: timeout).request(path: "/health", body: nil) } catch {
            return PresenceProbe(error)
        }
        return .responded(peers: [], links: nil)
    }
}
