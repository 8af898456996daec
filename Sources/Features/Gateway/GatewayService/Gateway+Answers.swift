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
        var call: GatewayCall = call
        if call.name == "eth_getFilterLogs" {
            do { call = try logQuery(for: call) } catch { return (call.response(.failure(error)), 200, nil) }
        }
        if GatewayFeed.serves(call, in: request), let caller = request.caller {
            do {
                return (call.response(.success(try await answerFromFeed(call, of: caller, by: decisions))), 200, nil)
            } catch {
                let isThrottled: Bool = error.code == RPCError.busy.code && upstreams.restTime > .zero
                return (call.response(.failure(error)), isThrottled ? 429 : 200, isThrottled ? upstreams.restTime : nil)
            }
        }
        if let outcome = try await losing(call, by: decisions) { return (call.response(outcome), 200, nil) }
        var (view, forwarded): (LaggingView?, GatewayCall) = (nil, call)
        if [.lag, .missingLogs, .logRange, .logCount].contains(where: decisions.concern)
            || LaggingView.asksForFinality(call)
        {
            let actual: LaggingView = try await self.view(for: call)
            let current: LaggingView = actual.behind(by: firstStriking(.lag, in: decisions)?.rule.amount ?? 0)
            if let (refusal, status) = rangeRefusal(of: call, in: current, by: decisions) {
                return (call.response(.failure(refusal)), status, nil)
            }
            if let decision = strikeLag(in: decisions, of: current, if: { $0.changes(call) }) {
                record(decision, call, "answered as of block \(current.head)")
            }
            switch current.rewrite(call) {
            case .answer(let outcome): return (call.response(outcome), 200, nil)
            case .forward(let rewritten): (view, forwarded) = (current, rewritten)
            }
        }
        let reply: GatewayReply = try await forward(GatewayRequest(forwarded))
        let response: JSONValue =
            reply.responses.first
            ?? call.response(.failure(.internalError("the upstream has returned HTTP status \(reply.status)")))
        guard let result = response["result"], !result.isNull,
            let outcome = try await altered(result, of: call, in: view, by: decisions)
        else { return (response, reply.status, reply.retryAfter) }
        return (call.response(outcome), reply.status, reply.retryAfter)
    }

    /// Only the first rule that strikes sets the lag of a call, even if a later one would have an effect.
    private func strikeLag(in decisions: [FaultDecision], of view: LaggingView, if hasEffect: (LaggingView) -> Bool)
        -> FaultDecision?
    {
        let last: Int = firstStriking(.lag, in: decisions)?.position ?? .max
        return strike(.lag, in: decisions.filter { $0.position <= last }) { hasEffect(view.behind(by: $0.amount)) }
    }

    /// Clients parse these messages for the range that they should ask for.
    private func rangeRefusal(of call: GatewayCall, in view: LaggingView, by decisions: [FaultDecision])
        -> (error: RPCError, status: Int)?
    {
        guard let (first, last) = view.range(of: call), first <= last,
            let decision = strike(.logRange, in: decisions, if: { last - first >= $0.amount })
        else { return nil }
        let limit: UInt64 = decision.rule.amount
        record(decision, call, "refused a range of more than \(limit.counted("block"))")
        switch decision.rule.provider {
        case .quicknode:
            return (RPCError(code: -32614, message: "eth_getLogs is limited to a \(limit.grouped) range"), 413)
        case .alchemy:
            let message: String =
                "You can make eth_getLogs requests with up to a \(limit) block range. Based on your parameters, "
                + "this block range should work: [\(UInt256(first).quantity), \(UInt256(first + limit - 1).quantity)]"
            return (RPCError(code: -32600, message: message), 400)
        }
    }

    /// Nil if the result stays as it is.
    private func altered(
        _ result: JSONValue, of call: GatewayCall, in view: LaggingView?, by decisions: [FaultDecision]
    ) async throws(RPCError) -> Outcome? {
        if let view, decisions.concern(.lag), let height = try await height(of: result, of: call),
            let decision = strikeLag(in: decisions, of: view, if: { height > $0.head })
        {
            let lagging: LaggingView = view.behind(by: decision.rule.amount)
            record(decision, call, "answered as of block \(lagging.head)")
            return call.traits.anchor == .searchPage
                ? .success(lagging.trimming(page: result)) : LaggingView.hiding(result, of: call)
        }
        if call.traits.content == .blobs { return withholding(result, of: call, by: decisions).map { .failure($0) } }
        if let view, let items = result.array, let outcome = altered(logs: items, of: call, in: view, by: decisions) {
            return outcome
        }
        guard call.traits.hasReceipts, noteReceipts(in: result, of: call[0]),
            let decision = strike(.nullReceipt, in: decisions)
        else { return nil }
        record(decision, call, "returned null for a receipt that was seen")
        return .success(.null)
    }

    /// The newest block behind a result. Nil if the call has named it by tag or number, so that it was rewritten.
    private func height(of result: JSONValue, of call: GatewayCall) async throws(RPCError) -> Height? {
        if let height = call.beacon?.height(of: result) { return height }
        switch call.traits.anchor {
        case .result: return result.height
        case .searchPage: return result["txs"]?.height
        case .transaction: return try await lookUpHeight("eth_getTransactionByHash", call[0] ?? .null)
        case .resultTransaction: return try await lookUpHeight("eth_getTransactionByHash", result["hash"] ?? result)
        case .parameter, .range:
            guard let hash = LaggingView.blockHash(of: call) else { return nil }
            return try await lookUpHeight("eth_getBlockByHash", hash, false)
        case .head, .stream, nil: return nil
        }
    }

    /// Remembers the receipts of a result, and returns whether a client has had one of them before.
    ///
    /// - Parameter block: Tells raw receipts apart, which do not name their transactions.
    func noteReceipts(in result: JSONValue, of block: JSONValue? = nil) -> Bool {
        let keys: [Hash32] = (result.array ?? [result]).map { receipt in
            receipt["transactionHash"].flatMap { try? hashArgument($0) }
                ?? keccak256(JSONValue.array([block ?? .null, receipt]).encoded)
        }
        return keys.count { seenReceipts.note($0) } > 0
    }

    /// - Parameter logs: Logs, or the receipts of a block.
    private func altered(logs: [JSONValue], of call: GatewayCall, in view: LaggingView, by decisions: [FaultDecision])
        -> Outcome?
    {
        if let decision = strike(.logCount, in: decisions, if: { logs.count > $0.amount }) {
            record(decision, call, "refused to return \(logs.count) logs")
            let limit: Int = Int(decision.rule.amount)
            let first: Height = view.range(of: call)?.first ?? logs[0].height ?? 0
            let last: Height = max(first + 1, logs[limit].height ?? 0) - 1
            let advice: String = "Try with this block range [\(UInt256(first).quantity), \(UInt256(last).quantity)]."
            let data: JSONValue = ["from": .quantity(first), "limit": .integer(limit), "to": .quantity(last)]
            return .failure(
                RPCError(code: -32005, message: "query returned more than \(limit) results. \(advice)", data: data))
        }
        let count: Int = logs.filter { $0.height ?? 0 >= view.head }.reduce(0) { $0 + ($1["logs"]?.array?.count ?? 1) }
        guard count > 0, let decision = strike(.missingLogs, in: decisions) else { return nil }
        record(decision, call, "left out \(count.counted("log")) of block \(view.head)")
        return .success(.array(logs.filter { $0.height ?? 0 < view.head }))
    }
}
