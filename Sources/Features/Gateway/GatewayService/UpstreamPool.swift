import ChainAccess
package import ChainClient
import Coordination
import JSON
import NIOCore
import Primitives
import RPCServer
import ServiceHost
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
    private struct Member {
        let upstream: Upstream
        let client: RPCClient
        /// Has a short timeout, and never waits behind the clients' requests.
        let prober: RPCClient
        /// Nil if it has not responded.
        var health: NodeHealth?
    }

    private var members: [Member]
    /// Nil during a failover.
    private var current: Int?
    /// The one that has served last, and how far it had come.
    private var last: (index: Int, health: NodeHealth)?
    private var detector = StallDetector()
    private var isChoosing: Bool = false
    /// Counts what clients have been told about the height.
    private var observations: UInt64 = 0
    private let start: ContinuousClock.Instant = .now
    private let log: (String) -> Void

    private static let connectionsMax: Int = 64
    /// Longer than a node takes for anything.
    private static let requestTimeout: Duration = .seconds(40)
    private static let probeTimeout: Duration = .seconds(1)
    private static let (failoverTimeout, failoverInterval): (Duration, Duration) = (.seconds(10), .milliseconds(20))
    /// How long a failover waits for a preferred node to catch up.
    private static let preferenceTime: Duration = .milliseconds(200)
    private static let attemptsMax: Int = 4

    init(_ upstreams: [Upstream], on loop: any EventLoop, log: @escaping (String) -> Void) {
        func client(_ address: RPCAddress, timeout: Duration) -> RPCClient {
            var options = RPCClientOptions()
            (options.timeout, options.connectionsMax) = (timeout, Self.connectionsMax)
            (options.takesPacked, options.answerBytesMax) = (address.isSecure, RPCLimits().traceAnswerBytesMax)
            return RPCClient(address, options, on: loop)
        }
        members = upstreams.map {
            Member(
                upstream: $0, client: client($0.address, timeout: Self.requestTimeout),
                prober: client($0.address, timeout: Self.probeTimeout * ($0.address.isSecure ? 5 : 1)))
        }
        (current, self.log) = (upstreams.count == 1 ? 0 : nil, log)
    }

    var hasSeveral: Bool { members.count > 1 }

    var json: JSONTree {
        .array(
            members.enumerated().map { index, member in
                [
                    "name": .string(member.upstream.name), "url": .string(member.upstream.address.description),
                    "isServing": .bool(index == current), "height": member.health.map { .count($0.height) } ?? .null,
                    "hasStopped": .bool(member.health?.hasProvenFault == true),
                ]
            })
    }

    // MARK: Requests

    /// A request that one node was given.
    struct Attempt {
        fileprivate let index: Int
        fileprivate let outcome: Result<RPCClient.Relayed, RPCClientError>
    }

    /// The node's response as it is.
    ///
    /// - Parameter first: An attempt of `begin` that has brought no reply.
    /// - Returns: Also whether a node that has failed may have run the request before.
    func post(
        _ body: Bytes, isRepeatable: Bool, after first: Attempt? = nil
    ) async throws(RPCError) -> (reply: GatewayReply, isRepeated: Bool) {
        var (isRepeated, reason, first): (Bool, String, Attempt?) = (false, "", first)
        for _ in 0..<(hasSeveral ? Self.attemptsMax : 2) {
            let attempt: Attempt = if let made = first.take() { made } else { try await attempt(body) }
            if let reply = reply(of: attempt) { return (reply, isRepeated) }
            var hasArrived: Bool = true
            switch attempt.outcome {
            case .success(let response): reason = "HTTP status \(response.status)"
            case .failure(.answerTooLarge): throw .responseTooLarge
            case .failure(let error):
                if case .unreachable = error { hasArrived = false }
                reason = error.description
            }
            abandon(attempt.index, because: reason)
            guard isRepeatable || !hasArrived else {
                throw .internalError("the node failed during the call, which may or may not have run: \(reason)")
            }
            isRepeated = isRepeated || hasArrived
        }
        throw .internalError("no upstream node has responded: \(reason)")
    }

    /// Makes the first attempt of `post` without a task.
    ///
    /// - Returns: False during a failover, and then nothing is sent.
    func begin(_ body: Bytes, completion: @escaping (Attempt) -> Void) -> Bool {
        guard let index = current else { return false }
        members[index].client.relay(body) { completion(Attempt(index: index, outcome: $0)) }
        return true
    }

    /// Nil if the node has failed.
    func reply(of attempt: Attempt) -> GatewayReply? {
        guard case .success(let (status, body, retryAfter)) = attempt.outcome,
            !hasSeveral || !(502...504).contains(status)
        else { return nil }
        return GatewayReply(status: status, body: body, retryAfter: retryAfter)
    }

    private func attempt(_ body: Bytes) async throws(RPCError) -> Attempt {
        let index: Int = if let current { current } else { try await chosen() }
        do { return Attempt(index: index, outcome: .success(try await members[index].client.relay(body))) } catch {
            return Attempt(index: index, outcome: .failure(error))
        }
    }

    /// For the gateway's own calls.
    func call(_ method: String, _ parameters: JSONValue...) async throws(RPCError) -> JSONValue {
        try await outcome(of: method, parameters).mapError { RPCError.server($0.message) }.get()
    }

    /// Nil if the upstream has refused the call, so that nothing has changed.
    func callUnlessRefused(_ method: String, _ parameters: JSONValue...) async throws(RPCError) -> JSONValue? {
        switch try await outcome(of: method, parameters) {
        case .success(let result): return result
        case .failure(let error):
            guard error.data != .string("incomplete"), error.code != RPCError.timeout.code else { throw error }
            return Optional.none
        }
    }

    private func outcome(of method: String, _ parameters: [JSONValue]) async throws(RPCError) -> Result<
        JSONValue, RPCError
    > {
        let call = GatewayCall(
            .fields([
                "jsonrpc": .string("2.0"), "id": .integer(1), "method": .string(method), "params": .array(parameters),
            ]))
        let reply: GatewayReply = try await post(call.json.encoded, isRepeatable: call.isRepeatable).reply
        let response: JSONValue? = reply.responses.first
        if let result = response?["result"] { return .success(result) }
        let error: JSONValue? = response?["error"]
        return .failure(
            RPCError(
                code: Int(error?["code"]?.int64 ?? -32000),
                message: "\(method): \(error?["message"]?.string ?? "HTTP status \(reply.status)")",
                data: error?["data"]))
    }

    /// Answers a barrier for the node that serves, and leaves one that does not reach the target.
    func report(on request: PositionRequest) async throws(RPCError) -> PositionReport {
        let index: Int = if let current { current } else { try await chosen() }
        var report: PositionReport = await members[index].prober.reportOrFailure(on: PositionRequest(request.targets))
        if report.progress != .reached, report.progress != PositionReport.outdated, hasSeveral {
            abandon(index, because: "it has not passed a barrier")
            report.progress = .behind("it is changing to another node")
        } else if let position = report.position, position.era > last?.health.era ?? .max {
            last = (index, NodeHealth(era: position.era, height: position.height))
        }
        return PositionReport(report.progress)
    }

    func height() async throws(RPCError) -> Height {
        guard let height = try await call("eth_blockNumber").quantity else {
            throw .server("eth_blockNumber: the upstream has returned no number")
        }
        note(height)
        return height
    }

    /// A client has learned of this block.
    func note(_ height: Height) {
        observations += 1
        if let known = last?.health, height > known.height { last?.health = NodeHealth(era: known.era, height: height) }
    }

    /// Gives transactions to a second node, because the first could die before it has passed them on. Its verdict does
    /// not matter: it may have them already.
    func replicate(_ transactions: [JSONValue]) async {
        let calls: [RPCRequest] = transactions.map { RPCRequest("eth_sendRawTransaction", JSONTree($0)) }
        for index in members.indices.reversed() where index != current && members[index].health != nil {
            do {
                _ = try await members[index].prober.answers(to: calls)
                return
            } catch {
                members[index].health = nil
            }
        }
    }

    // MARK: Choosing a node

    /// Probes all nodes, and leaves the current one if it has failed, stalled or built on a proven bad block.
    func check() async {
        guard hasSeveral else { return }
        let (index, before) = (current, observations)
        await probe(Array(members.indices))
        guard let index, index == current else { return }
        guard let own = members[index].health else { return abandon(index, because: "it does not respond") }
        // A rollback lowers the height, but this probe may be older than what a client has seen.
        if observations == before || own.isAhead(of: last?.health ?? own) { last = (index, own) }
        let (others, isStalled) = (members.compactMap(\.health), detector.isStalled(own, at: .now - start))
        guard let better = NodeHealth.best(of: others, toReplace: own).map({ others[$0] }) else {
            // The time without blocks on an idle chain is no stall, even if another node gets the next block first.
            return detector = StallDetector()
        }
        if better.hasProvenFault {
            abandon(index, because: "another node has stopped at a proven fault")
        } else if isStalled {
            abandon(index, because: "it has stalled at block \(own.height)")
        }
    }

    func hasProvenFault() async -> Bool {
        await NodeHealth.probe(members.map(\.prober)).contains { $0?.health.hasProvenFault == true }
    }

    private func abandon(_ index: Int, because reason: String) {
        guard hasSeveral, index == current else { return }
        log("leaving \(members[index].upstream.name): \(reason)")
        (current, members[index].health) = (nil, nil)
        // The requests that wait for it fail, and are repeated at the next node.
        members[index].client.close()
    }

    private func probe(_ indices: [Int]) async {
        let clients: [RPCClient] = indices.map { members[$0].prober }
        for (index, found) in zip(indices, await NodeHealth.probe(clients)) { members[index].health = found?.health }
    }

    private func chosen() async throws(RPCError) -> Int {
        let begin: ContinuousClock.Instant = .now
        var target: NodeHealth?
        let poll: Poll = Poll(every: Self.failoverInterval, atMost: Self.failoverTimeout)
        repeat {
            if current == nil, !isChoosing {
                isChoosing = true
                await choose(reaching: &target, waited: .now - begin)
                isChoosing = false
            }
            if let current { return current }
        } while await poll.next()
        let known: String = last.map { " and has block \($0.health.height), which clients have seen" } ?? ""
        throw .internalError("no upstream node responds\(known)")
    }

    /// The last node may have served a block that no probe has shown. It got that from some other node, so the target
    /// is the furthest that any has come after the failure.
    private func choose(reaching target: inout NodeHealth?, waited: Duration) async {
        let responding: [Int] = members.indices.filter { members[$0].health != nil }
        await probe(responding.isEmpty || waited > Self.probeTimeout ? Array(members.indices) : responding)
        let found: [NodeHealth] = members.compactMap(\.health)
        guard let best = NodeHealth.best(of: found, toReplace: nil).map({ found[$0] }) else { return }
        if target == nil || best.hasProvenFault || target?.isAhead(of: best) == true { target = best }
        let eligible: [Int] = members.indices.filter { index in
            guard let health = members[index].health, let target else { return false }
            guard !target.hasProvenFault else { return health.hasProvenFault && health.era == target.era }
            // If the same node is further back now, the chain was rolled back or replaced.
            return !target.isAhead(of: health) && (index == last?.index || last?.health.isAhead(of: health) != true)
        }
        let mayWait: Bool =
            waited < Self.preferenceTime && members.contains { $0.upstream.isPreferred && $0.health != nil }
        guard
            let index = eligible.first(where: { members[$0].upstream.isPreferred }) ?? (mayWait ? nil : eligible.first),
            let health = members[index].health
        else { return }
        (current, last, detector) = (index, (index, health), StallDetector())
        log("serving from \(members[index].upstream.name), at block \(health.height)")
    }
}
