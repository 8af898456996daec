import Chain
import ChainClient
import Coordination
import Crypto
import EthRPC
import JSON
import NIOCore
import Node
import Primitives
import RPCServer
import Synchronization

/// Performs the actions of `NetworkOperation` with JSON-RPC, the node's links and the real clock.
final class Coordinator: BarrierService {
    typealias Planner = @Sendable (_ isRecovery: Bool) async -> OperationEvent

    let host: Host
    /// Nil if the node has no roster.
    let network: (any LaunchedNetwork)?
    let extensions: [NodeExtension]
    let forgeries: ForgeryInquiry
    private let name: String
    /// They keep their connections from one operation to the next.
    private let clients: Mutex<[Endpoint: RPCClient]> = Mutex([:])

    /// Until then, operations do not wait for the JSON-RPC port of a node that was silent.
    let silentUntil: Mutex<[Address: ContinuousClock.Instant]> = .init([:])

    private static let gossipTimeout: Duration = .seconds(12)
    /// For a request to a peer that cannot be asked by JSON-RPC instead.
    static let outsiderTimeout: Duration = .seconds(2)
    private static let connectionsMax: Int = 16

    init(_ name: String, host: Host, network: (any LaunchedNetwork)?, extensions: [NodeExtension]) {
        (self.name, self.host, self.network, self.extensions) = (name, host, network, extensions)
        forgeries = ForgeryInquiry(host, network: network)
    }

    /// Other nodes are known only while they are connected.
    var roster: [RosterEntry] { network?.roster ?? [] }

    var hasRangers: Bool { roster.contains(where: \.isRanger) }

    func waitForNodes() async throws(RPCError) { _ = try await run(.barrier).confirmed("the cheat code is in a block") }

    func waitForTransactions() async throws(RPCError) {
        guard await !host.receiveGossip(from: nil, atMost: Host.gossipTime) else { return }
        try await receiveTransactions(after: .barrier, otherwise: "the pending transactions are not known")
    }

    /// - Parameter state: What is true if this fails.
    func receiveTransactions(after goal: OperationGoal, otherwise state: String) async throws(RPCError) {
        let holders: Set<Address> = try await run(goal).confirmed(state).nodesWithTransactions.subtracting(
            host.cutLinks)
        guard !holders.isEmpty, await !host.receiveGossip(from: holders, atMost: Self.gossipTimeout) else { return }
        throw .server("\(state): timed out waiting for the pending transactions of other nodes")
    }

    func waitForServices() async throws(RPCError) -> UInt64? {
        let services: [Contact] = try dependents(for: .timeJump)
        guard !services.isEmpty else { return nil }
        return try await run(.barrier, with: services).confirmed("the time jump has stopped").blocksAllowed ?? .max
    }

    func dependents(for purpose: BarrierPurpose) throws(RPCError) -> [Contact] {
        do { return try extensions.compactMap(\.dependents).flatMap { try $0(purpose) } } catch {
            throw .server("cannot list the network's services: \(error.readableDescription)")
        }
    }

    /// It continues if the client disconnects, so that no rollback is left half done and no service paused.
    func run(
        _ goal: OperationGoal, with dependents: [Contact] = [], awaiting names: [String]? = nil,
        timeout: Duration = NetworkOperation.timeout,
        plan: Planner? = nil
    ) async -> OperationResult {
        let contacts: [Contact] = await nodes(for: goal) + dependents
        let operation: NetworkOperation = .init(
            goal, id: .random(in: 0 ... .max), among: contacts.map(\.participant), awaiting: names, until: timeout)
        return await drive(operation, contacts, plan: plan, on: host)
    }

    /// Runs on the host's thread, where most requests are sent and answered.
    private func drive(
        _ operation: NetworkOperation, _ contacts: [Contact], plan: Planner?, on host: isolated Host
    ) async -> OperationResult {
        await Task { await steps(of: operation, contacts, plan: plan, on: host) }.value
    }

    private func steps(
        of operation: NetworkOperation, _ contacts: [Contact], plan: Planner?, on host: isolated Host
    ) async -> OperationResult {
        let (events, sink) = AsyncStream.makeStream(of: OperationEvent.self)
        let start: ContinuousClock.Instant = .now
        var operation: NetworkOperation = operation
        sink.yield(.tick)
        let interval: TimeAmount = TimeAmount(NetworkOperation.tickInterval)
        let ticks: RepeatedTask = host.loop.scheduleRepeatedTask(initialDelay: interval, delay: interval) { [self] _ in
            if self.host.hasStopped { sink.finish() } else { sink.yield(.tick) }
        }
        defer { ticks.cancel() }
        for await event in events {
            for action in operation.handle(event, at: .now - start) {
                switch action {
                case .ask(let ticket, let request):
                    let contact: Contact = contacts[ticket.participant]
                    Task { sink.yield(.responded(ticket, await ask(contact, request, from: host))) }
                case .check(let index):
                    if absence(of: contacts[index]) == .paused {
                        sink.yield(.excused(participant: index, reason: ProcessAbsence.paused.rawValue))
                    }
                case .plan(let isRecovery):
                    Task.detached { sink.yield(await plan?(isRecovery) ?? .objected("no rollback was requested")) }
                case .apply(let plan):
                    sink.yield(
                        host.apply(plan)
                            ? .applied
                            : .objected("this node has halted, or another rollback happened at the same time"))
                case .finish(let result): return result
                }
            }
        }
        return .incomplete([Absence(name, reason: "it is stopping")])
    }

    /// Empty for a node that has moved, so that no other one waits for a link to its old address.
    private func endpoint(of node: RosterEntry, for goal: OperationGoal) -> String {
        goal == .connectedBarrier && network?.absence(of: node.process) == .stopped ? "" : node.listen.description
    }

    private func absence(of contact: Contact) -> ProcessAbsence? {
        contact.process.flatMap { network?.absence(of: $0) }
    }

    private func ask(_ contact: Contact, _ request: PositionRequest, from host: isolated Host) async -> PositionReport {
        // Another program may have the port of a stopped service. A node's report names the node.
        if case .dependent = contact.participant.role, let absence = await contact.absence(in: network) {
            return PositionReport(.blocked(absence.rawValue))
        }
        let report: PositionReport = await contact.ask(request)
        guard report.progress != .reached, report.position == nil, let absence = await contact.absence(in: network)
        else {
            return report
        }
        return PositionReport(.blocked(absence.rawValue))
    }

    /// This node first.
    private func nodes(for goal: OperationGoal) async -> [Contact] {
        let (host, roster, own): (Host, [RosterEntry], Address) = (host, roster, host.publicKey.address)
        let listen: String = roster.first { $0.address == own }?.listen.description ?? ""
        var contacts: [Contact] = [Contact(name, .node(own, endpoint: listen)) { await host.report(on: $0) }]
        for node in roster where node.address != own {
            guard network?.hasOwnProcesses == true else {
                contacts.append(supervisedContact(node, for: goal))
                continue
            }
            contacts.append(
                Contact(node.name, .node(node.address, endpoint: endpoint(of: node, for: goal)), process: node.process)
                {
                    request in
                    if let report = await host.askOverLink(node.address, request) { return report }
                    // A stopped node refuses the connection at once, but the port of a paused one stays open.
                    guard self.network?.absence(of: node.process) != .paused else {
                        return PositionReport(.blocked(ProcessAbsence.paused.rawValue))
                    }
                    let report: PositionReport = await self.client(of: node, in: roster).reportOrFailure(on: request)
                    return report.node?.address ?? node.address == node.address
                        ? report : PositionReport(.behind("another node has its port"))
                })
        }
        // An outside ranger that has not accepted a rollback would delay every later operation.
        let awaitsAll: Bool = roster.isEmpty || goal == .connectedBarrier
        let peers: [Peer] = await host.moment { node in
            node.peers.filter { awaitsAll || $0.isCouncil || node.isOfOurEra($0) }
        }.answer
        for peer in peers where !roster.contains(where: { $0.address == peer.address }) {
            guard let hello = peer.hello else { continue }
            contacts.append(
                Contact(hello.name, .node(peer.address, endpoint: "")) {
                    // A ranger that has halted stays behind, and only its own report says why.
                    let report: PositionReport = await host.report(ofPeer: peer.address, on: $0)
                    guard case .blocked = report.progress,
                        let own = await host.askOverLink(peer.address, PositionRequest(), within: Self.outsiderTimeout),
                        own.node?.hasProvenFault == true
                    else { return report }
                    return PositionReport(.blocked("halted at a proven fault"))
                })
        }
        return contacts
    }

    private func client(of node: RosterEntry, in roster: [RosterEntry]) -> RPCClient {
        clients.withLock { clients in
            if let known = clients[node.rpc] { return known }
            var options: RPCClientOptions = RPCClientOptions()
            (options.timeout, options.connectionsMax, options.takesPacked, options.repeatsLost) = (
                Contact.timeout, Self.connectionsMax, false, true
            )
            let client: RPCClient = RPCClient(RPCAddress(node.rpc), options)
            clients = clients.filter { entry in roster.contains { $0.rpc == entry.key } }
            clients[node.rpc] = client
            return client
        }
    }
}

extension OperationResult {
    /// - Parameter state: What is true if the operation is incomplete.
    func confirmed(_ state: String) throws(RPCError) -> OperationReceipt {
        let code: Int = RPCError.serverCode
        switch self {
        case .done(let confirmation): return confirmation
        case .refused(let reason): throw RPCError(code: code, message: reason, data: .string("refused"))
        case .incomplete(let missing):
            throw RPCError(
                code: code,
                message: "\(state); not confirmed by \(missing.isEmpty ? "enough validators" : missing.text)",
                data: .string("incomplete"))
        }
    }
}
