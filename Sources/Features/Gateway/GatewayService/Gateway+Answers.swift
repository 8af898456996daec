import Crypto
import GatewayAgents
import JSON
import Primitives
import RPCServer

// The faults that change the result of one call.
extension Gateway {
    private typealias Outcome = Result<JSONValue, RPCError>

    /// - Returns: Also the HTTP status and `Retry-After` that the call would have by itself.
    func answer(_ call: GatewayCall, with decisions: [FaultDecision], in request: GatewayRequest) async throws(RPCError)
        -> (response: JSONValue, status: Int, retryAfter: Duration?)
    {
        if GatewayFeed.serves(call, in: request), let caller = request.caller {
            do { return (call.response(.success(try await answerFromFeed(call, of: caller))), 200, nil) } catch {
                let isThrottled: Bool = error.code == RPCError.busy.code && upstreams.restTime > .zero
                return (call.response(.failure(error)), isThrottled ? 429 : 200, isThrottled ? upstreams.restTime : nil)
            }
        }
        if let decision = decisions[.lostTransaction], let hash = await hash(ofUnsent: call) {
            record(decision, nil, "accepted \(hash.hex), and lost it")
            return (call.response(.success(.string(hash.hex))), 200, nil)
        }
        var (view, forwarded): (LaggingView?, GatewayCall) = (nil, call)
        let needsView: Bool =
            decisions[.lag] != nil || call.name == "eth_getLogs" || LaggingView.asksForFinality(call)
        if needsView {
            let current: LaggingView = try await self.view(behindBy: decisions[.lag]?.rule.amount ?? 0, for: call)
            if let refusal = rangeRefusal(of: call, in: current, by: decisions[.logRange]) {
                return (
                    call.response(.failure(refusal)), decisions[.logRange]?.rule.provider == .quicknode ? 413 : 400, nil
                )
            }
            let rewrite: LaggingView.Rewrite = current.rewrite(call)
            if let decision = decisions[.lag], current.isBehind, current.changes(call) {
                record(decision, call, "answered as of block \(current.head)")
            }
            switch rewrite {
            case .answer(let outcome): return (call.response(outcome), 200, nil)
            case .forward(let rewritten): (view, forwarded) = (current, rewritten)
            }
        }
        let reply: GatewayReply = try await forward(GatewayRequest(forwarded))
        let response: JSONValue =
            reply.responses.first
            ?? call.response(.failure(.internalError("the upstream has returned HTTP status \(reply.status)")))
        let outcome: Outcome? = response["result"].flatMap { altered($0, of: call, in: view, by: decisions) }
        return (outcome.map(call.response) ?? response, reply.status, reply.retryAfter)
    }

    private func view(behindBy lag: Height, for call: GatewayCall) async throws(RPCError) -> LaggingView {
        let actual: Height = try await upstreams.height()
        let (head, distance) = (actual - min(lag, actual), schedule.finalityLag(at: age))
        let final: Height = finalizedHeight(at: actual) ?? actual
        if LaggingView.asksForFinality(call) {
            chain.finalized = final
            if final < actual {
                struck.formUnion(schedule.rules.filter { $0.fault == .finalityLag }.map(\.description))
            }
        }
        return LaggingView(
            head: head, isBehind: head < actual,
            finalized: distance == 0 ? nil : head < actual ? min(final, head - min(distance, head)) : final)
    }

    /// Nil if the transaction is invalid, so that the node can say why.
    private func hash(ofUnsent call: GatewayCall) async -> Hash32? {
        if let hash = call.transactionHash { return hash }
        guard let given = call[0] else { return nil }
        // Signing needs the nonce and the fees, which sending would fill in.
        let filled: JSONValue? = try? await upstreams.call(RawRequest("eth_fillTransaction", given))["tx"]
        let fields: JSONValue = given["from"].flatMap { filled?.setting(["from": $0]) } ?? given
        guard let signed = try? await upstreams.call(RawRequest("eth_signTransaction", fields)) else { return nil }
        return (try? dataArgument(signed["raw"] ?? signed)).map { keccak256($0) }
    }

    /// Clients parse these messages for the range that they should ask for.
    private func rangeRefusal(of call: GatewayCall, in view: LaggingView, by decision: FaultDecision?) -> RPCError? {
        guard let decision, case let limit = decision.rule.amount, let (first, last) = view.range(ofLogs: call),
            first <= last, last - first >= limit
        else { return nil }
        record(decision, call, "refused a range of more than \(limit.counted("block"))")
        switch decision.rule.provider {
        case .quicknode: return RPCError(code: -32614, message: "eth_getLogs is limited to a \(limit.grouped) range")
        case .alchemy:
            return RPCError(
                code: -32600,
                message:
                    "You can make eth_getLogs requests with up to a \(limit) block range. Based on your parameters, "
                    + "this block range should work: [\(UInt256(first).quantity), \(UInt256(first + limit - 1).quantity)]"
            )
        }
    }

    /// Nil if the result stays as it is.
    private func altered(
        _ result: JSONValue, of call: GatewayCall, in view: LaggingView?, by decisions: [FaultDecision]
    ) -> Outcome? {
        if let decision = decisions[.lag], let view, let hidden = view.hiding(result, of: call) {
            record(decision, call, "answered as of block \(view.head)")
            return hidden
        }
        if call.name == "eth_getTransactionReceipt",
            let hash = result["transactionHash"].flatMap({ try? hashArgument($0) }),
            seenReceipts.note(hash), let decision = decisions[.nullReceipt]
        {
            record(decision, call, "returned null for a receipt that was seen")
            return .success(.null)
        }
        guard let logs = result.array, let view else { return nil }
        if let decision = decisions[.logCount], case let limit = Int(decision.rule.amount), logs.count > limit {
            record(decision, call, "refused to return \(logs.count) logs")
            let first: Height = view.range(ofLogs: call)?.first ?? logs[0]["blockNumber"]?.quantity ?? 0
            let last: Height = max(first + 1, logs[limit]["blockNumber"]?.quantity ?? 0) - 1
            let advice: String = "Try with this block range [\(UInt256(first).quantity), \(UInt256(last).quantity)]."
            let data: JSONValue = ["from": .quantity(first), "limit": .integer(limit), "to": .quantity(last)]
            return .failure(
                RPCError(code: -32005, message: "query returned more than \(limit) results. \(advice)", data: data))
        }
        let older: [JSONValue] = logs.filter { $0["blockNumber"]?.quantity ?? 0 < view.head }
        guard let decision = decisions[.missingLogs], older.count < logs.count else { return nil }
        record(decision, call, "left out \((logs.count - older.count).counted("log")) of block \(view.head)")
        return .success(.array(older))
    }
}
