import Chain
import ChainAccess
import ChainClient
import Coordination
import JSON
import NIOCore
import NodeAPI
import Primitives
import Providers
import RPCServer

/// The upstream client in the gateway's terms: replies, errors, status and readiness. It lives in the gateway's actor.
final class UpstreamPool {
    let client: UpstreamClient
    /// For responses beyond the usual limit, of which only a few may be in memory.
    private let large: (client: UpstreamClient, places: LargeAnswers)

    private static let connectionsMax: Int = 64
    /// Longer than a node takes for anything.
    private static let requestTimeout: Duration = .seconds(40)
    private static let probeTimeout: Duration = .seconds(1)
    /// For the parts of a request that the gateway has split, which its client cannot repeat one by one. An unknown
    /// error goes to the client, because its call may be invalid.
    private static let partRetries: RetryPolicy = RetryPolicy(retries: 1, backoff: .milliseconds(100)).except(.unknown)

    init(
        _ settings: Gateway.Settings, on loop: any EventLoop, clock: any UpstreamClock = RealUpstreamClock(),
        log: @escaping @Sendable (String) -> Void
    ) {
        let limits: RPCLimits = .init()
        var options: UpstreamClient.Options = .init()
        (options.followsHead, options.clock, options.log) = (true, clock, log)
        options.probeTimeout = Self.probeTimeout
        options.probeInterval = min(settings.pollInterval, Self.probeTimeout) / 2
        (options.connection.timeout, options.connection.connectionsMax) = (Self.requestTimeout, Self.connectionsMax)
        (options.connection.answerBytesMax, options.connection.asksForGethDialect) = (limits.responseBytesMax, false)
        client = UpstreamClient(settings.upstreams, options, on: loop)
        options.connection.answerBytesMax = limits.traceAnswerBytesMax
        large = (UpstreamClient(settings.upstreams, options, on: loop), LargeAnswers(limits: limits))
    }

    var upstreams: [Upstream] { client.upstreams }
    private var nodes: NodeSelector { client.nodes }
    private var choice: NodeChoice { client.choice }
    var hasSeveral: Bool { client.hasSeveral }
    /// Nil during a failover.
    var current: Int? { client.current }
    var isHosted: Bool { choice.members[choice.current].isHosted }
    /// How much longer the current upstream wants to be left alone.
    var restTime: Duration { max(.zero, choice.members[choice.current].restsUntil - nodes.now) }

    var statuses: [UpstreamStatus] {
        choice.members.enumerated().map { index, member in
            UpstreamStatus(
                name: upstreams[index].name, url: upstreams[index].address.description, isServing: index == current,
                height: member.health?.height, hasStopped: member.health?.hasProvenFault == true,
                isOtherChain: client.strangers.contains(index))
        }
    }

    /// Throws unless some upstream responds, and all that do have the same chain.
    func start() async throws(RPCError) {
        if hasSeveral, let other = await nodes.probe(Array(upstreams.indices)).first(where: \.isOtherChain) {
            throw .server(
                "\(upstreams[other.index].name) serves another chain than \(upstreams[choice.current].name): \(other.problem)"
            )
        }
        let end: Duration = nodes.now + UpstreamClient.failoverTimeout
        while true {
            do { return _ = try await height() } catch {
                guard error.code == RPCError.busy.code, nodes.now + restTime < end, !Task.isCancelled else {
                    throw error
                }
                await client.options.clock.wait(restTime + client.options.probeInterval)
            }
        }
    }

    // MARK: Requests

    /// The node's response as it is. If all throttle or report an error of their own, it is the last such response.
    ///
    /// - Parameter first: An attempt of `UpstreamClient.begin` that has brought no reply.
    /// - Returns: Also whether a node that has failed may have run the request before.
    func post(_ request: GatewayRequest, after first: UpstreamAttempt? = nil) async throws(RPCError) -> (
        reply: GatewayReply, isRepeated: Bool
    ) {
        let isRepeatable: Bool = request.calls.allSatisfy(\.isRepeatable)
        var attempt: UpstreamAttempt
        do throws(ProviderError) {
            attempt = try await client.relay(request.body, isRepeatable: isRepeatable, after: first)
            if hasSeveral, client.isDoubtful(attempt, request.kind),
                await client.leaveIfOtherServes(request.body, after: attempt)
            {
                attempt = try await client.relay(request.body, isRepeatable: isRepeatable)
            }
        } catch {
            throw .internalError(error.description)
        }
        if mayExceedLimit(attempt, of: request), let reply = await replyInParts(to: request) { return (reply, false) }
        if var reply = GatewayReply(attempt) {
            if attempt.omission != nil { reply = request.completing(reply) }
            reply.source = attempt
            return (reply, attempt.isRepeated)
        }
        guard isRepeatable else { throw .responseTooLarge }
        return (try await largeReply(to: request, from: attempt.index), attempt.isRepeated)
    }

    private func largeReply(to request: GatewayRequest, from index: Int) async throws(RPCError) -> GatewayReply {
        guard let place = large.places.enter() else { throw .busy }
        guard var reply = GatewayReply(await large.client.send(request.body, to: index)) else {
            throw .responseTooLarge
        }
        reply.place = place
        return reply
    }

    /// One attempt at a read, without failover.
    func post(_ request: GatewayRequest, to index: Int) async throws(RPCError) -> GatewayReply {
        let attempt: UpstreamAttempt = await client.send(request.body, to: index)
        if let reply = GatewayReply(attempt) { return reply }
        guard case .failure(.answerTooLarge) = attempt.outcome else {
            throw .internalError("\(upstreams[index].name) has not responded")
        }
        return try await largeReply(to: request, from: index)
    }

    func result(of request: RawRequest, from index: Int) async throws(RPCError) -> JSONValue {
        let response: JSONValue? = try await post(GatewayRequest(GatewayCall(request)), to: index).responses.first
        guard let result = response?["result"] else {
            throw response?.error ?? .internalError("\(upstreams[index].name) has not answered \(request.method)")
        }
        return result
    }

    /// Nil if `post` has to continue.
    func reply(of attempt: UpstreamAttempt, to request: GatewayRequest) -> GatewayReply? {
        let isFinal: Bool = client.isFinal(attempt) && !(hasSeveral && client.isDoubtful(attempt, request.kind))
        return isFinal && !mayExceedLimit(attempt, of: request) ? GatewayReply(attempt) : nil
    }

    /// The limits of a network's own nodes are the gateway's too.
    private func mayExceedLimit(_ attempt: UpstreamAttempt, of request: GatewayRequest) -> Bool {
        upstreams[attempt.index].address.isProvider && attempt.mayExceedLimit(request.kind)
    }

    /// Repeats reads in the batches and ranges that the provider accepts. Nil if its refusal stands.
    private func replyInParts(to request: GatewayRequest) async -> GatewayReply? {
        func isPlainRead(_ call: GatewayCall) -> Bool {
            call.isRepeatable && call.traits.submission == nil && call.id != nil && !call.method.isEmpty
                && (call.json["params"] ?? []).array != nil
        }
        let (calls, limits): ([GatewayCall], RPCLimits) = (request.calls, .init())
        guard (1...limits.batchMax).contains(calls.count), calls.allSatisfy(isPlainRead),
            request.isBatch || calls[0].name == EthAPI.logs.name
        else { return nil }
        var (responses, bytes, hasResult): ([JSONValue], Int, Bool) = ([], 0, false)
        while responses.count < calls.count {
            let rest: ArraySlice<GatewayCall> = calls.dropFirst(responses.count).prefix(
                client.options.connection.batchMax)
            // A query for logs goes alone, because it may fill the response by itself.
            let part: ArraySlice<GatewayCall> = rest.prefix(max(1, rest.prefix { $0.name != EthAPI.logs.name }.count))
            let raw: [RawRequest] = part.map { RawRequest($0.method, parameters: $0.parameters) }
            for (call, outcome) in zip(part, await client.ask(raw, retrying: Self.partRetries)) {
                switch outcome {
                case .success(let result):
                    observe(result, of: call, at: client.latest)
                    responses.append(call.response(.success(result)))
                    hasResult = true
                case .failure(let error):
                    guard let json = error.json, error.cause != .throttled else { return nil }
                    responses.append(["jsonrpc": "2.0", "id": call.id ?? .null, "error": json])
                }
                bytes += responses[responses.count - 1].encoded.count
                guard bytes <= limits.responseBytesMax else { return nil }
            }
        }
        return hasResult || request.isBatch ? request.reply(responses) : nil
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
        let call: GatewayCall = GatewayCall(request)
        let reply: GatewayReply = try await post(GatewayRequest(call)).reply
        let response: JSONValue? = reply.responses.first
        if let result = response?["result"] {
            observe(result, of: call, at: reply.source?.index)
            return .success(result)
        }
        let error: RPCError = response?.error ?? .server("HTTP status \(reply.status)")
        // Every sound node has a result for these.
        if call.traits.has(.neverNull), let source = reply.source, client.isDoubtful(source, .read) {
            throw await lagging("\(method): \(error.message)")
        }
        guard reply.isThrottled, let source = reply.source?.index else {
            return .failure(RPCError(code: error.code, message: "\(method): \(error.message)", data: error.data))
        }
        nodes.withChoice { $0.rest(source, until: nodes.now + (reply.retryAfter ?? NodeSelector.restTime)) }
        throw RPCError(code: RPCError.busy.code, message: "\(method): \(error.message)")
    }

    /// A failure has the code of `RPCError.busy`.
    func logs(ofBlock hash: Hash32, transactions: [Hash32], bloom: LogsBloom) async throws(RPCError) -> [JSONValue] {
        let once: RetryPolicy = .init(retries: 0, backoff: .zero)
        do {
            return try await client.logs(ofBlock: hash, transactions: transactions, bloom: bloom, retrying: once).logs
        } catch {
            guard error.cause == .throttled else { throw await lagging(error.description) }
            throw RPCError(code: RPCError.busy.code, message: error.description)
        }
    }

    /// Leaves an upstream that lacks what it should have, and returns an error after which the feed tries again.
    func lagging(_ problem: String) async -> RPCError {
        if let index = current { _ = await client.leave(index, because: problem) }
        return RPCError(code: RPCError.busy.code, message: problem)
    }

    /// The results of optional calls, as far as the current node gives them at the first attempt.
    func results(ofOptional calls: [RawRequest]) async -> [JSONValue] {
        await client.askBriefly(calls).compactMap { try? $0.get() }
    }

    /// Answers a barrier for the node that serves, and leaves one that does not reach the target.
    func report(on request: PositionRequest) async throws(RPCError) -> PositionReport {
        let (index, before): (Int, UInt64) = (try await chosen(), choice.observations)
        var report: PositionReport = await nodes[index].prober.reportOrFailure(on: PositionRequest(request.targets))
        if report.progress != .reached, report.progress != PositionReport.unsupported, hasSeveral {
            client.abandon(index, because: "it has not passed a barrier")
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
    func observe(_ result: JSONValue, of call: GatewayCall, at source: Int?) {
        guard call.showsHeight, let source,
            let height = call.name == "eth_blockNumber" ? result.quantity : result.height
        else { return }
        nodes.withChoice { $0.observe(height, at: source) }
    }

    /// Gives transactions to a second node, because the first could die before it has passed them on. Its verdict does
    /// not matter: it may have them already.
    ///
    /// - Parameter source: The node that has accepted them. If it was left meanwhile, the current one needs them most.
    func replicate(_ transactions: [JSONValue], from source: Int) async {
        let calls: [RawRequest] = transactions.map { RawRequest(EthAPI.sendRawTransaction.name, $0) }
        for index in [choice.current] + upstreams.indices.reversed().filter({ $0 != choice.current })
        where index != source && choice.members[index].health != nil && choice.hasSameChain(index) {
            let errors: [ProviderError] = await nodes[index].prober.sendInBatches(calls).compactMap(\.failure)
            if errors.allSatisfy({ $0.refusal != nil && $0.cause != .throttled }) { return }
            nodes.withChoice { $0.fail(index) }
        }
    }

    // MARK: Choosing a node

    func check() async { await client.check() }

    func chosen() async throws(RPCError) -> Int {
        do { return try await client.chosen() } catch { throw .internalError(error.description) }
    }

    func hasProvenFault() async -> Bool {
        await nodes.probe(Array(upstreams.indices))
        return choice.awaitsRecovery || choice.members.contains { $0.health?.hasProvenFault == true }
    }

    /// Why clients should not use the gateway now.
    func readiness() async -> (head: UInt64, reasons: [String]) {
        let problems: [(index: Int, problem: String, isOtherChain: Bool)] = await nodes.probe(Array(upstreams.indices))
        var trial: NodeChoice = choice
        guard trial.choose(among: Array(upstreams.indices), at: nodes.now),
            let health = trial.members[trial.current].health
        else {
            return (0, [client.noUpstream] + problems.map { "\(upstreams[$0.index].name): \($0.problem)" })
        }
        guard !health.hasProvenFault else { return (health.height, ["the chain has stopped at a proven fault"]) }
        guard !trial.members[trial.current].isHosted else { return (health.height, []) }
        do { return (health.height, try await nodes[trial.current].client.hindrances()) } catch {
            // Only Firetower's servers have `/ready`, and others refuse it in many ways.
            if case .timedOut = error { return (health.height, [error.description]) }
            return (health.height, [])
        }
    }
}
