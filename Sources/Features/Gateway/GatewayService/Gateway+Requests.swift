import ChainClient
import Configuration
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import RPCServer
import Waiting

// The way of a request: through the faults of the transport, to a node, and back.
extension Gateway {
    func respond(to request: GatewayRequest) async -> GatewayReply {
        let decisions: [FaultDecision] = schedule.decide(
            onCalls: request.calls.map(\.method), at: age, applies: request.isAffected)
        if !decisions.isEmpty, let refusal = await refusal(of: request, by: decisions) {
            return request.calls.first?.beacon.map(refusal.converted) ?? refusal
        }
        var reply: GatewayReply
        do throws(RPCError) {
            reply = try await betweenReorgs { () throws(RPCError) in try await serve(request, decisions) }
        } catch {
            reply = self.reply(to: request, after: error)
        }
        reply = request.completing(reply)
        if let beacon = request.calls.first?.beacon { reply = reply.converted(for: beacon) }
        // With automine there is a new block now. Deciding on it at once makes a run repeatable.
        if request.calls.contains(where: { $0.traits.submission != nil }) { await disturbChain() }
        if let decision = strike(.timeoutAfterSend, in: decisions) {
            record(decision, request.calls[decision.call], "sent the transaction, and did not respond")
            await pause(decision.rule.delay)
            return .timedOut
        }
        if reply.body.count > 1, let decision = strike(.truncate, in: decisions) {
            reply.isTruncated = true
            record(decision, request.calls[decision.call], "sent \(reply.sentByteCount) of \(reply.body.count) bytes")
        }
        return reply
    }

    func reply(to request: GatewayRequest, after failure: RPCError) -> GatewayReply {
        var reply: GatewayReply = request.reply(
            failure, status: [RPCError.responseTooLarge.code: 200, RPCError.busy.code: 429][failure.code] ?? 502)
        if reply.status == 429, upstreams.restTime > .zero { reply.retryAfter = upstreams.restTime }
        return reply
    }

    /// Nil if the request may reach a node. A fault that strikes one call of a batch delays or refuses all of it.
    private func refusal(of request: GatewayRequest, by decisions: [FaultDecision]) async -> GatewayReply? {
        var delayed: Set<Int> = []
        for var decision in decisions
        where strike(.latency, in: [decision]) != nil && delayed.insert(decision.position).inserted {
            let jitter: UInt64 = decision.generator.pick(0...decision.rule.jitter.wholeMilliseconds)
            let delay: Duration = decision.rule.delay + .milliseconds(jitter)
            record(decision, request.calls[decision.call], "waited \(delay.text)")
            await pause(delay)
        }
        if let decision = strike(.rateLimit, in: decisions) {
            record(decision, request.calls[decision.call], "refused with 429")
            var reply: GatewayReply = request.reply(RPCError(code: -32005, message: "rate limit exceeded"), status: 429)
            reply.retryAfter = decision.rule.delay
            return reply
        }
        if let decision = strike(.badGateway, in: decisions) {
            record(decision, request.calls[decision.call], "refused with 502")
            return GatewayReply(status: 502, body: Bytes("Bad Gateway\n".utf8))
        }
        if let decision = strike(.timeout, in: decisions) {
            record(decision, request.calls[decision.call], "did not respond")
            await pause(decision.rule.delay)
            return .timedOut
        }
        guard let decision = strike(.batchLimit, in: decisions, if: { request.calls.count > $0.amount }) else {
            return nil
        }
        record(decision, nil, "refused a batch of \(request.calls.count)")
        let error = RPCError(code: -32600, message: "batch too large: the limit is \(decision.rule.amount)")
        return request.reply(request.calls.prefix(1).map { $0.response(.failure(error)) })
    }

    private func serve(_ request: GatewayRequest, _ decisions: [FaultDecision]) async throws(RPCError) -> GatewayReply {
        let asksForFinality: Bool = request.calls.contains(where: LaggingView.asksForFinality)
        let needsOwnAnswer: Bool =
            decisions.contains { Self.changesResults($0.rule.fault) }
            || (asksForFinality && schedule.finalityLag(at: age) > 0)
            || request.calls.contains { GatewayFeed.serves($0, in: request) || isRestricted($0) }
            || (schedule.has(.nullReceipt) && request.calls.contains(where: \.traits.hasReceipts))
        // The node refuses a batch that is too large.
        guard needsOwnAnswer, request.calls.count <= RPCLimits().batchMax else {
            let reply: GatewayReply = try await forward(request)
            try await noteFinality(of: request, in: reply)
            return reply
        }
        var (responses, statuses, retryAfter): ([JSONValue], Set<Int>, Duration?) = ([], [], nil)
        var bytesLeft: Int = RPCLimits().responseBytesMax
        for (index, call) in request.calls.enumerated() {
            guard bytesLeft >= 0 else {
                if call.id != nil { responses.append(call.response(.failure(.responseTooLarge))) }
                continue
            }
            let answered: (response: JSONValue, status: Int, retryAfter: Duration?)
            do { answered = try await answer(call, with: decisions.filter { $0.call == index }, in: request) } catch {
                // An error for the whole batch would hide the results of calls that have had their effect.
                guard request.calls[..<index].contains(where: { $0.kind == .change }) else { throw error }
                answered = (call.response(.failure(error)), 502, nil)
            }
            if call.id != nil || call.method.isEmpty { responses.append(answered.response) }
            if request.isBatch { bytesLeft -= answered.response.encoded.count }
            statuses.insert(answered.status)
            retryAfter = answered.retryAfter ?? retryAfter
        }
        if responses.count > 1, var decision = strike(.reorderBatch, in: decisions) {
            let order: [Int] = decision.generator.shuffled(Array(responses.indices))
            responses = (order == order.sorted() ? order.reversed() : order).map { responses[$0] }
            record(decision, nil, "reordered \(responses.count) responses")
        }
        var reply: GatewayReply = request.reply(responses, status: statuses.count == 1 ? statuses.removeFirst() : 200)
        reply.retryAfter = retryAfter
        return reply
    }

    private static func changesResults(_ fault: GatewayFault) -> Bool {
        [
            .lag, .nullReceipt, .missingLogs, .logRange, .logCount, .reorderBatch, .lostTransaction, .lateBlobs,
            .missingBlobs,
        ].contains(fault)
    }
}
