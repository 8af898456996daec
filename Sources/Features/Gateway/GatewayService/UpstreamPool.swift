import ChainAccess
package import ChainClient
import Coordination
import JSON
import NIOCore
import NodeAPI
import Primitives
import Providers
import RPCServer
import Waiting

/// A node or provider behind the gateway.
package struct Upstream: Sendable {
    package let name: String
    let address: RPCAddress
    /// Used in preference to the others: a ranger never serves an invalid block.
    let isPreferred: Bool

    package init(name: String, address: RPCAddress, isPreferred: Bool) {
        (self.name, self.address, self.isPreferred) = (name, address, isPreferred)
    }
}

/// Sends all requests to one node, so that clients see one chain. If that fails, it changes to a node that has at least
/// the same blocks. It lives in the gateway's actor.
final class UpstreamPool {
    let upstreams: [Upstream]
    private let nodes: NodeSelector
    /// For responses beyond the usual limit, of which only a few may be in memory.
    private let large: (clients: [RPCClient], places: LargeAnswers)
    /// Between the probes of a failover.
    private let retryInterval: Duration
    private var isChoosing: Bool = false
    /// The upstreams that were last seen on another chain.
    private var strangers: Set<Int> = []
    private let log: (String) -> Void

    private static let connectionsMax: Int = 64
    /// Longer than a node takes for anything.
    private static let requestTimeout: Duration = .seconds(40)
    private static let probeTimeout: Duration = .seconds(1)
    private static let failoverTimeout: Duration = .seconds(10)
    /// How long a failover waits for a preferred node to catch up.
    private static let preferenceTime: Duration = .milliseconds(200)
    private static let attemptsMax: Int = 4

    init(_ settings: Gateway.Settings, on loop: any EventLoop, log: @escaping (String) -> Void) {
        let limits: RPCLimits = RPCLimits()
        func client(
            _ upstream: Upstream, timeout: Duration = Self.requestTimeout, bytesMax: Int = limits.responseBytesMax
        ) -> RPCClient {
            var options = RPCClientOptions()
            (options.timeout, options.connectionsMax) = (timeout, Self.connectionsMax)
            (options.takesPacked, options.answerBytesMax) = (upstream.address.isSecure, bytesMax)
            return RPCClient(upstream.address, options, on: loop)
        }
        (upstreams, retryInterval, self.log) = (
            settings.upstreams, min(settings.pollInterval, Self.probeTimeout) / 2, log
        )
        nodes = NodeSelector(
            upstreams.map { (client($0), client($0, timeout: Self.probeTimeout * ($0.address.isSecure ? 5 : 1))) },
            NodeChoice(
                upstreams.map { .init(isPreferred: $0.isPreferred, isHosted: $0.address.isSecure) }, keepsChain: true),
            chainID: nil, timeout: Self.requestTimeout)
        large = (upstreams.map { client($0, bytesMax: limits.traceAnswerBytesMax) }, LargeAnswers(limits: limits))
    }

    private var choice: NodeChoice { nodes.withChoice { $0 } }
    var hasSeveral: Bool { upstreams.count > 1 }
    /// Nil during a failover.
    var current: Int? { nodes.withChoice { $0.hasFailed ? nil : $0.current } }
    var isHosted: Bool { choice.members[choice.current].isHosted }
    /// How much longer the current upstream wants to be left alone.
    var restTime: Duration { max(.zero, choice.members[choice.current].restsUntil - nodes.now) }

    var statuses: [UpstreamStatus] {
        choice.members.enumerated().map { index, member in
            UpstreamStatus(
                name: upstreams[index].name, url: upstreams[index].address.description, isServing: index == current,
                height: member.health?.height, hasStopped: member.health?.hasProvenFault == true,
                isOtherChain: strangers.contains(index))
        }
    }

    /// Throws unless some upstream responds, and all that do have the same chain.
    func start() async throws(RPCError) {
        if hasSeveral, let other = await nodes.probe(Array(upstreams.indices)).first(where: \.isOtherChain) {
            throw .server(
                "\(upstreams[other.index].name) serves another chain than \(upstreams[choice.current].name): \(other.problem)"
            )
        }
        let poll: Poll = Poll(every: retryInterval, atMost: Self.failoverTimeout)
        while true {
            do { return _ = try await height() } catch {
                guard error.code == RPCError.busy.code, await poll.until({ restTime == .zero }), await poll.next()
                else { throw error }
            }
        }
    }

    // MARK: Requests

    /// A request that one node was given.
    struct Attempt {
        fileprivate let index: Int
        fileprivate let outcome: Result<RPCClient.Relayed, RPCClientError>

        fileprivate var reply: GatewayReply? {
            (try? outcome.get()).map {
                GatewayReply(status: $0.status, body: $0.body, retryAfter: $0.retryAfter, source: index)
            }
        }
    }

    /// The node's response as it is. If all throttle or report an error of their own, it is the last such response.
    ///
    /// - Parameter first: An attempt of `begin` that has brought no reply.
    /// - Returns: Also whether a node that has failed may have run the request before.
    func post(
        _ body: Bytes, isRepeatable: Bool, after first: Attempt? = nil
    ) async throws(RPCError) -> (reply: GatewayReply, isRepeated: Bool) {
        var (isRepeated, reason, first, refusal): (Bool, String, Attempt?, GatewayReply?) = (false, "", first, nil)
        for _ in 0..<(hasSeveral ? Self.attemptsMax : 2) {
            let attempt: Attempt =
                if let made = first.take() { made } else { await attempt(body, at: try await chosen()) }
            if let reply = reply(of: attempt) { return (reply, isRepeated) }
            var mayHaveRun: Bool = true
            switch attempt.outcome {
            case .success(let response):
                (refusal, reason, mayHaveRun) = (
                    attempt.reply, "HTTP status \(response.status)", response.status != 429
                )
                let isDown: Bool = (502...504).contains(response.status)
                if isDown { abandon(attempt.index, because: reason) }
                let hasLeft: Bool =
                    isDown ? true : await leave(attempt.index, because: reason, for: response.retryAfter)
                if let refusal, !hasLeft || (mayHaveRun && !isRepeatable) { return (refusal, isRepeated) }
            case .failure(.answerTooLarge):
                return (try await largeReply(to: body, at: attempt.index, isRepeatable), isRepeated)
            case .failure(let error):
                if case .unreachable = error { mayHaveRun = false }
                reason = error.description
                abandon(attempt.index, because: reason)
                guard isRepeatable || !mayHaveRun else {
                    throw .internalError("the node failed during the call, which may or may not have run: \(reason)")
                }
            }
            isRepeated = isRepeated || mayHaveRun
        }
        guard let refusal else { throw .internalError("no upstream node has responded: \(reason)") }
        return (refusal, isRepeated)
    }

    private func largeReply(to body: Bytes, at index: Int, _ isRepeatable: Bool) async throws(RPCError) -> GatewayReply
    {
        guard let place = large.places.enter() else { throw .busy }
        guard isRepeatable, var reply = await attempt(body, at: index, isLarge: true).reply else {
            throw .responseTooLarge
        }
        reply.place = place
        return reply
    }

    /// Makes the first attempt of `post` without a task.
    ///
    /// - Returns: False during a failover, and then nothing is sent.
    func begin(_ body: Bytes, completion: @escaping (Attempt) -> Void) -> Bool {
        guard let index = current else { return false }
        nodes[index].client.relay(body) { completion(Attempt(index: index, outcome: $0)) }
        return true
    }

    /// Nil if the node has failed, or if another should be tried.
    func reply(of attempt: Attempt) -> GatewayReply? {
        guard let reply = attempt.reply, !hasSeveral || !reply.isNodesFailure else { return nil }
        return reply
    }

    private func attempt(_ body: Bytes, at index: Int, isLarge: Bool = false) async -> Attempt {
        let client: RPCClient = isLarge ? large.clients[index] : nodes[index].client
        do { return Attempt(index: index, outcome: .success(try await client.relay(body))) } catch {
            return Attempt(index: index, outcome: .failure(error))
        }
    }

    /// For the gateway's own calls. Throttling has the code of `RPCError.busy`.
    func call<Value>(_ request: RPCRequest<Value>) async throws(RPCError) -> Value {
        try Self.read(await call(request.raw), as: request)
    }

    /// For a result that is only passed on or ignored, and so may have any provider's form.
    func call(_ request: RawRequest) async throws(RPCError) -> JSONValue {
        try await outcome(of: request).mapError { RPCError.server($0.message) }.get()
    }

    static func read<Value>(_ result: JSONValue, as request: RPCRequest<Value>) throws(RPCError) -> Value {
        do { return try request.value(of: result) } catch { throw .server(error.description) }
    }

    /// Nil if the upstream has refused the call, so that nothing has changed.
    func callUnlessRefused(_ request: RawRequest) async throws(RPCError) -> JSONValue? {
        switch try await outcome(of: request) {
        case .success(let result): return result
        case .failure(let error):
            guard error.data != .string("incomplete"), error.code != RPCError.timeout.code else { throw error }
            return Optional.none
        }
    }

    private func outcome(of request: RawRequest) async throws(RPCError) -> Result<JSONValue, RPCError> {
        let method: String = request.method
        let call = GatewayCall([
            "jsonrpc": "2.0", "id": 1, "method": .string(method), "params": .array(request.parameters),
        ])
        let reply: GatewayReply = try await post(call.json.encoded, isRepeatable: call.isRepeatable).reply
        let response: JSONValue? = reply.responses.first
        if let result = response?["result"] {
            observe(result, of: call, in: reply)
            return .success(result)
        }
        let error: RPCError = response?.error ?? .server("HTTP status \(reply.status)")
        guard reply.isThrottled, let source = reply.source else {
            return .failure(RPCError(code: error.code, message: "\(method): \(error.message)", data: error.data))
        }
        nodes.withChoice { $0.rest(source, until: nodes.now + (reply.retryAfter ?? NodeSelector.restTime)) }
        throw RPCError(code: RPCError.busy.code, message: "\(method): \(error.message)")
    }

    /// The results of optional calls, as far as the current node gives them at the first attempt.
    func results(ofOptional calls: [RawRequest]) async -> [JSONValue] {
        let answers: [Result<JSONValue, RPCRefusal>]? = try? await nodes[choice.current].prober.batch(calls)
        return answers?.compactMap { try? $0.get() } ?? []
    }

    /// Answers a barrier for the node that serves, and leaves one that does not reach the target.
    func report(on request: PositionRequest) async throws(RPCError) -> PositionReport {
        let (index, before): (Int, UInt64) = (try await chosen(), choice.observations)
        var report: PositionReport = await nodes[index].prober.reportOrFailure(on: PositionRequest(request.targets))
        if report.progress != .reached, report.progress != PositionReport.outdated, hasSeveral {
            abandon(index, because: "it has not passed a barrier")
            report.progress = .behind("it is changing to another node")
        } else if let position = report.position, position.era > choice.seen?.era ?? .max {
            nodes.withChoice {
                $0.record(NodeHealth(era: position.era, height: position.height), of: index, before: before)
            }
        }
        return PositionReport(report.progress)
    }

    func height() async throws(RPCError) -> Height { try await call(EthAPI.blockNumber().reading(.quantityArgument)) }

    /// No later node may be behind the blocks that this result shows.
    func observe(_ result: JSONValue, of call: GatewayCall, in reply: GatewayReply) {
        guard call.showsHeight, let source = reply.source,
            let height = call.name == "eth_blockNumber" ? result.quantity : result.height
        else { return }
        nodes.withChoice { $0.observe(height, at: source) }
    }

    /// Gives transactions to a second node, because the first could die before it has passed them on. Its verdict does
    /// not matter: it may have them already.
    func replicate(_ transactions: [JSONValue]) async {
        let calls: [RawRequest] = transactions.map { RawRequest(EthAPI.sendRawTransaction.name, $0) }
        for index in upstreams.indices.reversed()
        where index != current && choice.members[index].health != nil && choice.hasSameChain(index) {
            do {
                _ = try await nodes[index].prober.batch(calls)
                return
            } catch {
                nodes.withChoice { $0.fail(index) }
            }
        }
    }

    // MARK: Choosing a node

    /// Probes the nodes, and leaves the current one if it has failed, stalled or built on a proven bad block.
    func check() async {
        guard hasSeveral else { return }
        let index: Int? = current
        await probe(Array(upstreams.indices))
        guard let index, index == current, let reason = nodes.withChoice({ $0.review(at: nodes.now) }) else { return }
        abandon(index, because: reason)
    }

    func hasProvenFault() async -> Bool {
        await nodes.probe(Array(upstreams.indices))
        return choice.members.contains { $0.health?.hasProvenFault == true }
    }

    /// Why clients should not use the gateway now.
    func readiness() async -> (head: UInt64, reasons: [String]) {
        let problems: [(index: Int, problem: String, isOtherChain: Bool)] = await nodes.probe(Array(upstreams.indices))
        var trial: NodeChoice = choice
        guard trial.choose(among: Array(upstreams.indices), at: nodes.now),
            let health = trial.members[trial.current].health
        else {
            return (0, [noUpstream] + problems.map { "\(upstreams[$0.index].name): \($0.problem)" })
        }
        guard !health.hasProvenFault else { return (health.height, ["the chain has stopped at a proven fault"]) }
        guard !trial.members[trial.current].isHosted else { return (health.height, []) }
        do { return (health.height, try await nodes[trial.current].client.hindrances()) } catch {
            // Only Firetower's servers have `/ready`, and others refuse it in many ways.
            if case .timedOut = error { return (health.height, [error.description]) }
            return (health.height, [])
        }
    }

    private var noUpstream: String {
        "no upstream node responds" + (choice.seen.map { " and has block \($0.height), which clients have seen" } ?? "")
    }

    private func abandon(_ index: Int, because reason: String) {
        guard hasSeveral, index == current else { return }
        log("leaving \(upstreams[index].name): \(reason)")
        nodes.withChoice { $0.fail(index) }
        // The requests that wait for it fail, and are repeated at the next node.
        nodes[index].client.close()
    }

    /// Prefers other nodes for a while, if one is far enough. Returns whether requests go elsewhere now.
    func leave(_ index: Int, because reason: String, for time: Duration? = nil) async -> Bool {
        nodes.withChoice { $0.rest(index, until: nodes.now + (time ?? NodeSelector.restTime)) }
        _ = await Poll(every: retryInterval).until { !isChoosing }
        guard hasSeveral, index == current else { return hasSeveral }
        let others: [Int] = upstreams.indices.filter {
            choice.members[$0].health != nil && choice.members[$0].restsUntil <= nodes.now
        }
        return await choose(among: others, probing: others, after: "\(upstreams[index].name): \(reason)")
    }

    /// One that throttles is left alone.
    private func probe(_ indices: [Int]) async {
        let problems = await nodes.probe(
            indices.filter { choice.members[$0].restsUntil <= nodes.now })
        strangers.subtract(indices.filter { choice.members[$0].health != nil && choice.hasSameChain($0) })
        for (index, problem, isOtherChain) in problems where isOtherChain && strangers.insert(index).inserted {
            log("cannot use \(upstreams[index].name): \(problem)")
        }
    }

    func chosen() async throws(RPCError) -> Int {
        let (begin, all): (Duration, [Int]) = (nodes.now, Array(upstreams.indices))
        let poll: Poll = Poll(every: retryInterval, atMost: Self.failoverTimeout)
        repeat {
            if current == nil, !isChoosing {
                // A node that hangs must not delay the choice among the others.
                let (waited, responding): (Duration, [Int]) = (
                    nodes.now - begin, all.filter { choice.members[$0].health != nil }
                )
                let probed: [Int] = responding.isEmpty || waited > Self.probeTimeout ? all : responding
                _ = await choose(among: all, probing: probed, waitsForPreferred: waited < Self.preferenceTime)
            }
            if let current { return current }
        } while await poll.next()
        throw .internalError(noUpstream)
    }

    private func choose(
        among indices: [Int], probing probed: [Int], waitsForPreferred: Bool = false, after problem: String? = nil
    ) async -> Bool {
        isChoosing = true
        defer { isChoosing = false }
        await probe(probed)
        guard nodes.withChoice({ $0.choose(among: indices, at: nodes.now, waitsForPreferred: waitsForPreferred) })
        else { return false }
        if let problem { log("leaving \(problem)") }
        log("serving from \(upstreams[choice.current].name), at block \(choice.seen?.height ?? 0)")
        return true
    }
}
