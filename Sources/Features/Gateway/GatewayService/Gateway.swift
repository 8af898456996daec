import ChainClient
import JSON
import NIOCore
import NIOPosix
package import Primitives
import RPCServer
import ServiceHost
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
        /// How often it looks for new blocks.
        package var pollInterval: Duration = .milliseconds(50)
        /// The directory of the network, if it has one.
        package var network: String?

        package init(upstreams: [Upstream], listen: Endpoint) { (self.upstreams, self.listen) = (upstreams, listen) }
    }

    let settings: Settings
    let upstreams: UpstreamPool
    let feed: GatewayFeed
    var schedule: FaultSchedule
    var chain = ChainFaultState()
    var seenReceipts = RecentHashes()
    private(set) var requestCount: UInt64 = 0
    /// The latest ones, oldest first.
    package private(set) var disturbances: [GatewayDisturbance] = []
    let log: @Sendable (String) -> Void

    private let loop: any EventLoop
    private let start: ContinuousClock.Instant = .now
    private var scheduledAt: ContinuousClock.Instant = .now
    private var server: GatewayServer?

    private static let checkIntervalMin: Duration = .milliseconds(250)

    package nonisolated var unownedExecutor: UnownedSerialExecutor { unsafe loop.executor.asUnownedSerialExecutor() }

    package init(_ settings: Settings, rules: [GatewayRule], seed: UInt64, log: @escaping @Sendable (String) -> Void) {
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let upstreams = UpstreamPool(settings.upstreams, on: loop, log: log)
        (self.settings, self.loop, self.log, self.upstreams) = (settings, loop, log, upstreams)
        (schedule, feed) = (FaultSchedule(rules, seed: seed), GatewayFeed(upstreams))
    }

    /// Listens, and returns its URL. It fails if no node responds, or if the nodes cannot have the chain faults.
    package func listen() async throws -> String {
        _ = try await upstreams.height()
        try await requireSupport(for: schedule.rules)
        let server: GatewayServer = try await GatewayServer(for: self, on: loop, settings)
        (self.server, scheduledAt) = (server, .now)
        return "http://\(Endpoint(host: settings.listen.host, port: server.port))"
    }

    /// Follows the nodes and the chain until the task is cancelled, and then closes all connections.
    package func run() async {
        await withDiscardingTaskGroup { group in
            group.addTask { await self.checkUpstreams() }
            group.addTask { await self.followChain() }
        }
        server?.close()
        await Task { await endFeeSpike() }.value
    }

    private func checkUpstreams() async {
        repeat {
            await upstreams.check()
        } while await Poll(every: max(settings.pollInterval, Self.checkIntervalMin)).next()
    }

    private func followChain() async {
        var problem: RPCError?
        repeat {
            do throws(RPCError) {
                await disturbChain()
                try await updateFeed()
                problem = nil
            } catch {
                if error != problem, !Task.isCancelled { log("cannot follow the chain: \(error.message)") }
                problem = error
            }
        } while await Poll(every: settings.pollInterval).next()
    }

    /// The time since the rules were set.
    var age: Duration { .now - scheduledAt }

    func replaceSchedule(by rules: [GatewayRule], seed: UInt64) {
        (schedule, scheduledAt) = (FaultSchedule(rules, seed: seed), .now)
        log("faults: " + (rules.isEmpty ? "none" : rules.map(\.description).joined(separator: "; ") + "; seed \(seed)"))
    }

    /// - Parameter completion: Is called on the event loop.
    func accept(_ body: Bytes, from socket: GatewaySocket?, completion: @escaping @Sendable (GatewayReply) -> Void) {
        requestCount += 1
        let request = GatewayRequest(body, from: socket)
        if !passThrough(request, completion: completion) {
            Task.immediate { completion(await self.respond(to: request)) }
        }
    }

    func record(_ decision: FaultDecision, _ call: GatewayCall? = nil, _ effect: String) {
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
        let disturbance = GatewayDisturbance(
            number: (disturbances.last?.number ?? 0) + 1, time: .now - start, fault: fault, position: position,
            method: method, ordinal: ordinal, parameters: parameters, effect: effect)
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
