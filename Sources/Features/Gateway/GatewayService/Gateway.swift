package import ChainClient
import Configuration
import EthRPC
package import GatewayAgents
import JSON
import NIOCore
import NIOHTTP1
import NIOPosix
package import Primitives
import RPCServer
import Waiting

/// One JSON-RPC address in front of several nodes: a good provider, with the faults that it is given.
///
/// Its connections to clients and to nodes share one event loop, which is also its executor, so a request that passes
/// through never changes threads.
package actor Gateway {
    package struct Settings: Sendable {
        package var upstreams: [Upstream]
        package var listen: Endpoint
        package var hostNames: [String] = []
        package var origins: [String] = []
        /// The `rpcToken` that it requires of its clients.
        package var token: Secret<String>?
        /// How often it looks for new blocks.
        package var pollInterval: Duration = .milliseconds(50)
        /// The directory of the network, if it has one.
        package var network: String?
        /// How many rangers must have validated a block before clients see it. Nil to serve each block at once.
        package var validatedBy: Int?
        /// The positions of the rangers among the upstreams. Nil if the upstreams have to be asked.
        package var rangers: [Int]?

        package init(upstreams: [Upstream], listen: Endpoint) { (self.upstreams, self.listen) = (upstreams, listen) }
    }

    let settings: Settings
    let upstreams: UpstreamPool
    let feed: GatewayFeed
    /// Set by `listen`, if the settings have `validatedBy`.
    private(set) var validated: ValidatedChain?
    var schedule: FaultSchedule
    var chain = ChainFaultState()
    var seenReceipts = RecentHashes()
    var blobRequests: FirstSightings = .init()
    /// By subscription.
    var held: [UInt256: HeldNotifications] = [:]
    /// Of clients: the `gateway_` methods do not count.
    package private(set) var requestCount: UInt64 = 0
    /// The rules that have had an effect, as they are written.
    package internal(set) var struck: Set<String> = []
    /// Nil until the rules are replaced.
    private var dueAtFirstChange: Set<String>?
    /// The latest ones, oldest first.
    package private(set) var disturbances: [GatewayDisturbance] = []
    let log: @Sendable (String) -> Void

    private let loop: any EventLoop
    private let start: ContinuousClock.Instant = .now
    private var scheduledAt: ContinuousClock.Instant = .now
    private var server: RPCServer?
    /// Has the server's limits, and explains a body that is not JSON as a node does.
    private let dispatcher: Dispatcher

    private static let checkIntervalMin: Duration = .milliseconds(250)
    private static let connectionsMax: Int = 1_024

    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.executor.asUnownedSerialExecutor() }

    package init(_ settings: Settings, rules: [GatewayRule], seed: UInt64, log: @escaping @Sendable (String) -> Void) {
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let upstreams = UpstreamPool(settings, on: loop, log: log)
        var limits: RPCLimits = RPCLimits()
        limits.admitFaultProofs()
        // Faults hold requests for long, and that must not keep others from being read.
        (limits.connectionsMax, limits.webSocketsMax) = (Self.connectionsMax, Self.connectionsMax)
        (limits.webSocketCallsMax, limits.requestsWaitingMax) = (Self.connectionsMax, 4 * Self.connectionsMax)
        dispatcher = Dispatcher([], limits: limits)
        (self.settings, self.loop, self.log, self.upstreams) = (settings, loop, log, upstreams)
        (schedule, feed) = (FaultSchedule(rules, seed: seed), GatewayFeed(upstreams, on: loop))
    }

    /// Listens, and returns its URL. It fails if no node responds, if there are too few rangers, or if the nodes cannot
    /// have the chain faults.
    package func listen() async throws -> String {
        try await upstreams.start()
        if let threshold = settings.validatedBy {
            validated = try await ValidatedChain(upstreams, rangers: settings.rangers, threshold: threshold, log: log)
            feed.validated = validated
            await validated?.updateAll()
        }
        try await requireSupport(for: schedule.rules)
        let server: RPCServer = try await RPCServer.start(
            ServerOptions(
                http: (settings.listen.host, settings.listen.port), webSocket: nil, hostNames: settings.hostNames,
                origins: settings.origins, policy: AccessPolicy(token: settings.token)),
            dispatcher: dispatcher,
            handler: RequestHandler(on: loop, isREST: false) { request, responder in
                self.assumeIsolated { $0.accept(request, responder) }
            },
            status: HandlerStatus(page: "Firetower gateway. Send JSON-RPC by POST or WebSocket.\n") {
                await self.readiness()
            },
            subscriptions: feed.subscriptions)
        (self.server, scheduledAt, feed.sink) = (server, .now, server.sink)
        feed.notify = { self.notify($0, of: $1) }
        return "http://\(Endpoint(host: settings.listen.host, port: server.port))"
    }

    private func readiness() async -> (head: UInt64, reasons: [String]) {
        let (head, reasons): (UInt64, [String]) = await upstreams.readiness()
        guard let validated else { return (head, reasons + feed.problems) }
        await validated.updateAll()
        guard let block = validated.head else {
            return (0, reasons + [validated.problem ?? "no block is validated yet"])
        }
        return (block.height, reasons + feed.problems + (validated.problem.map { [$0] } ?? []))
    }

    /// Follows the nodes and the chain until the task is cancelled, and then closes all connections.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.checkUpstreams() }
            group.addTask { await self.followChain() }
            for ranger in validated?.rangers.indices ?? 0..<0 { group.addTask { await self.follow(ranger: ranger) } }
        }
        await server.take()?.stop()
        feed.notify = { _, _ in }
        await Task { await endFeeSpike() }.value
    }

    private func checkUpstreams() async {
        repeat {
            await upstreams.check()
        } while await Poll(every: max(settings.pollInterval, Self.checkIntervalMin)).next()
    }

    private func follow(ranger: Int) async { await validated?.follow(ranger) }

    private func followChain() async {
        var problem: RPCError?
        var seen: UInt64?
        repeat {
            seen = validated?.changes.count
            do throws(RPCError) {
                await disturbChain()
                try await betweenReorgs { () throws(RPCError) in
                    try await feed.update()
                    try await releaseNotifications()
                }
                problem = nil
            } catch {
                if error != problem, !Task.isCancelled { log("cannot follow the chain: \(error.message)") }
                problem = error
            }
        } while await waitForNextRound(after: seen)
    }

    /// Pending transactions and the faults have no event, but a new validated head ends the wait at once.
    private func waitForNextRound(after seen: UInt64?) async -> Bool {
        guard let validated, let seen else { return await Poll(every: settings.pollInterval).next() }
        await validated.changes.wait(beyond: seen, atMost: settings.pollInterval)
        return !Task.isCancelled
    }

    /// The time since the rules were set.
    var age: Duration { .now - scheduledAt }

    func replaceSchedule(by rules: [GatewayRule], seed: UInt64) {
        if dueAtFirstChange == nil { dueAtFirstChange = schedule.due }
        (schedule, scheduledAt) = (FaultSchedule(rules, seed: seed), .now)
        blobRequests = FirstSightings()
        log("faults: " + (rules.isEmpty ? "none" : rules.map(\.description).joined(separator: "; ") + "; seed \(seed)"))
    }

    private func accept(_ client: ClientRequest, _ responder: ClientResponder) {
        if let head = client.head, head.method != .POST {
            requestCount += 1
            return _ = Task.immediate { responder.respond(await self.beaconAnswer(to: head)) }
        }
        let request: GatewayRequest
        do {
            request = GatewayRequest(
                client.body, try dispatcher.parse(client.body, from: client.caller), from: client.caller)
        } catch {
            requestCount += 1
            return responder.respond(.json(.ok, dispatcher.answer(error)))
        }
        let send: @Sendable (GatewayReply) -> Void = { responder.respond($0.answer(overWebSocket: client.head == nil)) }
        // The nodes see the gateway's own token, so the gateway must refuse what they would refuse this client.
        do throws(RPCError) {
            for call in request.calls { try client.caller.access.checkForwarding(call.method, call.parameters) }
        } catch { return send(request.reply(error)) }
        guard !request.calls.contains(where: Self.isControl) else {
            return _ = Task.immediate { send(await self.control(request)) }
        }
        requestCount += 1
        if !passThrough(request, completion: send) { Task.immediate { send(await self.respond(to: request)) } }
    }

    /// Examines calls that the rules spare too, until each rule is due. That costs upstream requests.
    package func watchForOccasions() { schedule.watchAllRules() }

    /// Those of its initial rules that have had enough occasions to strike, as they are written.
    package var due: Set<String> { dueAtFirstChange ?? schedule.due }

    /// The first decision for this fault that would strike.
    func firstStriking(_ fault: GatewayFault, in decisions: [FaultDecision]) -> FaultDecision? {
        decisions.first { $0.rule.fault == fault && schedule.strikes($0) }
    }

    /// The first decision for this fault that strikes and has an effect. Each that could have one counts as an occasion.
    func strike(
        _ fault: GatewayFault, in decisions: [FaultDecision], if hasEffect: (GatewayRule) -> Bool = { _ in true }
    )
        -> FaultDecision?
    {
        for decision in decisions where decision.rule.fault == fault && hasEffect(decision.rule) {
            if schedule.takeOccasion(decision) { return decision }
        }
        return nil
    }

    func record(_ decision: FaultDecision, _ call: GatewayCall? = nil, _ effect: String) {
        struck.insert(decision.rule.description)
        let parameters: Bytes =
            call.flatMap { $0.parameters.isEmpty ? nil : JSONValue.array($0.parameters).encoded } ?? []
        let shown: String = String(decoding: parameters.prefix(GatewayDisturbance.parameterBytesMax), as: UTF8.self)
        record(
            decision.rule.fault, position: decision.position, decision.method, decision.ordinal,
            shown + (parameters.count > GatewayDisturbance.parameterBytesMax ? "…" : ""), effect)
    }

    func record(
        _ fault: GatewayFault, position: Int?, _ method: String, _ ordinal: UInt64, _ parameters: String,
        _ effect: String
    ) {
        let time: Duration = .now - start
        let subject: String =
            (position == nil ? "on demand" : "\(method) #\(ordinal)") + (parameters.isEmpty ? "" : " \(parameters)")
        let disturbance = GatewayDisturbance(
            number: (disturbances.last?.number ?? 0) + 1, milliseconds: time.milliseconds, fault: fault,
            position: position,
            method: method, ordinal: ordinal, parameters: parameters, effect: effect,
            line: "\(time.seconds(digits: 3)) s  \(fault.rawValue)  \(subject): \(effect)")
        if disturbances.count == GatewayDisturbance.countMax { disturbances.removeFirst() }
        disturbances.append(disturbance)
        log(disturbance.line)
    }
}

/// A set that forgets its older half when it is full.
struct RecentHashes {
    private var (newer, older): (Set<Hash32>, Set<Hash32>) = ([], [])

    private static let halfCountMax: Int = 10_000

    /// - Returns: Whether it was there before.
    mutating func note(_ hash: Hash32) -> Bool {
        if newer.count >= Self.halfCountMax { (newer, older) = ([], newer) }
        return !newer.insert(hash).inserted || older.contains(hash)
    }
}
