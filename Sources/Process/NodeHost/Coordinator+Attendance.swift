import ChainClient
import Coordination
import Crypto
import EthRPC
import JSON
import Node
import NodeAPI
import Primitives
import Synchronization

// Where no process id shows which nodes run, their links and their JSON-RPC ports do
// (Sources/Node/Coordination/README.md).
extension Coordinator {
    /// What one node of the roster has responded.
    struct Sighting: Sendable {
        var report: PositionReport?
        /// Nil if it runs.
        var absence: ProcessAbsence?
    }

    /// Short, because health checks and the dashboard wait for them.
    private static let sightingTimeout: Duration = .seconds(1)
    private static let linkTimeout: Duration = .milliseconds(500)
    private static let silenceMemory: Duration = .seconds(10)
    /// How long an operation waits for a running node to connect, and how long if that is its purpose.
    private static let connectionWait: Duration = .seconds(5)
    private static let reconnectionWait: Duration = .seconds(15)

    /// Asks all other nodes at the same time.
    func sightings() async -> [Address: Sighting] {
        let asked: [(Address, Task<Sighting, Never>)] = roster.filter { $0.address != host.publicKey.address }.map {
            node in (node.address, Task { await sighting(of: node) })
        }
        var result: [Address: Sighting] = [:]
        for (address, task) in asked { result[address] = await task.value }
        return result
    }

    /// The roster with the state of each process. That is nil for a node that does not respond.
    func observedNodes() async -> [NetworkNode] {
        guard let network else { return [] }
        var nodes: [NetworkNode] = await network.nodes()
        guard !network.hasOwnProcesses else { return nodes }
        let seen: [Address: Sighting] = await sightings()
        for index in nodes.indices {
            let absence: ProcessAbsence? = seen[nodes[index].address]?.absence
            nodes[index].process = absence == .unknown ? nil : absence?.rawValue ?? "running"
        }
        return nodes
    }

    func otherRunningNodes() async -> [NetworkNode] {
        await observedNodes().filter { $0.address != host.publicKey.address && $0.process == "running" }
    }

    func supervisedContact(_ node: RosterEntry, for goal: OperationGoal) -> Contact {
        let connects: Bool = goal == .connectedBarrier
        let connectionEnd: ContinuousClock.Instant = .now + (connects ? Self.reconnectionWait : Self.connectionWait)
        return Contact(node.name, .node(node.address, endpoint: node.listen.description)) { [self] request in
            if let report = await host.askOverLink(node.address, request) { return report }
            var seen: Sighting = .init(absence: .unknown)
            if connects || silentUntil.withLock({ $0[node.address].map { $0 < .now } ?? true }) {
                seen = await call(node, request, timeout: Contact.silenceMax)
                silentUntil.withLock { $0[node.address] = seen.absence == .unknown ? .now + Self.silenceMemory : nil }
            }
            let peers: Set<Address> = await peerAddresses()
            guard let report = seen.report else {
                if peers.contains(node.address) { return await host.report(ofPeer: node.address, on: request) }
                return PositionReport(.blocked((seen.absence ?? .unknown).rawValue))
            }
            // A firewall may separate it from its peers, and still let JSON-RPC through.
            guard case .behind = report.progress, .now > connectionEnd, !peers.contains(node.address),
                peers.isDisjoint(with: report.node?.peers ?? [])
            else { return report }
            return PositionReport(.blocked("not connected"))
        }
    }

    private func peerAddresses() async -> Set<Address> { Set(await host.peers.map(\.address)) }

    private func sighting(of node: RosterEntry) async -> Sighting {
        if let report = await host.askOverLink(node.address, PositionRequest()) { return Sighting(report: report) }
        let seen: Sighting = await call(node, PositionRequest(), timeout: Self.sightingTimeout)
        guard seen.absence != nil, await peerAddresses().contains(node.address) else { return seen }
        let isSilent: Bool = await !host.receiveGossip(from: [node.address], atMost: Self.linkTimeout)
        // That wait also ends if the link closes.
        return await peerAddresses().contains(node.address) ? Sighting(absence: isSilent ? .unknown : nil) : seen
    }

    private func call(_ node: RosterEntry, _ request: PositionRequest, timeout: Duration) async -> Sighting {
        do {
            let report: PositionReport = try await RPCClient(node.rpc, timeout: timeout)
                .call(CoordinationAPI.position(request))
            return report.node?.address ?? node.address == node.address
                ? Sighting(report: report) : Sighting(absence: .stopped)
        } catch {
            return Sighting(absence: ProcessAbsence(error, hasPeers: await !host.peers.isEmpty))
        }
    }
}
