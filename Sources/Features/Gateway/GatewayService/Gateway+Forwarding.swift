import ChainClient
import GatewayAgents
import JSON
import NodeAPI
import Primitives
import Providers
import RPCServer
import Waiting

// Requests that reach an upstream unchanged.
extension Gateway {
    /// Serves reads that need nothing but a node's response. It starts a task only if the node fails.
    ///
    /// - Returns: False if `respond` has to serve the request.
    func passThrough(_ request: GatewayRequest, completion: @escaping @Sendable (GatewayReply) -> Void) -> Bool {
        func isPlainRead(_ call: GatewayCall) -> Bool {
            call.isRepeatable && !call.sendsTransaction && !(upstreams.hasSeveral && call.showsHeight)
                && !GatewayFeed.serves(call, in: request) && !LaggingView.asksForFinality(call) && !isRestricted(call)
        }
        func finish(_ reply: GatewayReply) {
            chain.requestCount -= 1
            completion(request.completing(reply))
        }
        guard schedule.rules.isEmpty, !chain.isReorganizing, request.calls.allSatisfy(isPlainRead) else { return false }
        chain.requestCount += 1
        let hasBegun: Bool = upstreams.client.begin(request.body) { [self] attempt in
            if let reply = upstreams.reply(of: attempt, to: request) { return finish(reply) }
            Task {
                do throws(RPCError) {
                    finish(try await upstreams.post(request, after: attempt).reply)
                } catch {
                    finish(self.reply(to: request, after: error))
                }
            }
        }
        if !hasBegun { chain.requestCount -= 1 }
        return hasBegun
    }

    /// Passes a request on unchanged, and makes sure that no single node's death loses its transactions.
    func forwardUnchanged(_ request: GatewayRequest) async throws(RPCError) -> GatewayReply {
        if let call = request.calls.first, let beacon = call.beacon { return try await forward(beacon, for: call) }
        var (reply, isRepeated) = try await upstreams.post(request)
        guard upstreams.hasSeveral || isRepeated, request.calls.contains(where: \.mustSurviveFailover) else {
            return reply
        }
        let source: Int = reply.source?.index ?? upstreams.client.latest
        var (responses, accepted): ([JSONValue], [JSONValue]) = (reply.responses, [])
        for (position, call) in request.calls.enumerated() {
            // Nodes keep the order of a batch, but other providers need not.
            let isInOrder: Bool = position < responses.count && responses[position]["id"] == call.id
            guard let index = isInOrder ? position : responses.firstIndex(where: { $0["id"] == call.id }) else {
                continue
            }
            let result: JSONValue? = responses[index]["result"]
            if let result { upstreams.observe(result, of: call, at: reply.source?.index) }
            guard call.sendsTransaction else { continue }
            if let result {
                // A plain copy would lose the conditions, and a transaction with a receipt is already in a block.
                guard call.name != "eth_sendRawTransactionConditional", !call.traits.hasReceipts else { continue }
                let isSigned: Bool = call.traits.submission == .signed
                let lookUp: RawRequest = .init("eth_getRawTransactionByHash", result)
                // A provider without this method cannot be replicated, and the transaction was accepted all the same.
                let raw: JSONValue? = isSigned ? call[0] : try? await upstreams.result(of: lookUp, from: source)
                if let raw, !raw.isNull { accepted.append(isSigned ? raw : await attachingSidecar(of: call, to: raw)) }
            } else if isRepeated, let hash = call.transactionHash, let error = responses[index]["error"],
                ProviderError(json: error).cause != .execution, responses[index].error?.code != Self.receiptTimeoutCode,
                try await !upstreams.call(EthAPI.transaction(hash).raw).isNull
            {
                // The node that has failed had passed it on, so this one calls it known.
                responses[index] = call.response(try await outcome(ofAccepted: call, hash))
                reply.body = request.reply(responses).body
            }
        }
        if !accepted.isEmpty { await upstreams.replicate(accepted, from: source) }
        return reply
    }

    /// What the node that has accepted the transaction would have returned.
    private func outcome(ofAccepted call: GatewayCall, _ hash: Hash32) async throws(RPCError) -> Result<
        JSONValue, RPCError
    > {
        guard call.traits.hasReceipts else { return .success(.string(hash.hex)) }
        let poll: Poll = .init(every: settings.pollInterval, atMost: Self.receiptTimeout(of: call))
        repeat {
            let receipt: JSONValue = try await upstreams.call(EthAPI.receipt(hash).raw)
            if !receipt.isNull { return .success(receipt) }
        } while await poll.next()
        return .failure(Self.notMinedInTime(hash.hex))
    }
}
