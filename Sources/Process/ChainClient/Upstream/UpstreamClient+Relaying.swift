import JSON
package import Primitives
import Providers

/// A request that one upstream was given as it is.
package struct UpstreamAttempt: Sendable {
    package let index: Int
    package let outcome: Result<RPCClient.Relayed, RPCClientError>
    /// Whether an upstream that has failed may have run the request before.
    package fileprivate(set) var isRepeated: Bool = false

    /// Set if a provider has returned a successful HTTP status, but neither a response to each call nor a refusal of all.
    package let omission: ProviderError?

    private static let internalErrorCode: Int64 = -32603
    /// A longer object in response to a single call is taken for its result, and is not parsed.
    package static let errorBytesMax: Int = 16 << 10

    /// - Parameter request: Nil for a network's own node, whose responses need no check.
    fileprivate init(index: Int, outcome: Result<RPCClient.Relayed, RPCClientError>, request: Bytes?) {
        (self.index, self.outcome) = (index, outcome)
        if let request, case .success(let response) = outcome, response.status < 300 {
            omission = Self.omission(in: response.body, to: request)
        } else {
            omission = nil
        }
    }

    private static func omission(in body: Bytes, to request: Bytes) -> ProviderError? {
        var limits: JSONLimits = .init()
        (limits.depthMax, limits.skipsDeeperValues) = (3, true)
        guard let calls = try? JSONParser.parse(request, limits: limits),
            calls.array != nil || body.count <= errorBytesMax || body.first != UInt8(ascii: "{")
        else { return nil }
        limits.valuesMax = .max
        let asked: Set<JSONValue?> = Set((calls.array ?? [calls]).compactMap { $0["id"] })
        let document: JSONValue = (try? JSONParser.parse(body, limits: limits)) ?? .null
        let found: [JSONValue] = (document.array ?? [document]).filter {
            $0["result"] != nil || $0["error"]?.isNull == false
        }
        let missing: Set<JSONValue?> = asked.subtracting(found.map { $0["id"] })
        let isRefused: Bool = found.contains { $0["error"]?.isNull == false && ($0["id"] ?? .null).isNull }
        guard !missing.isEmpty, !isRefused else { return nil }
        // Some providers cut a batch off at their limit.
        return ProviderError(missing.count < asked.count ? .tooLarge : .temporary, "an invalid response")
    }

    /// Empty unless the response may contain an error.
    private var responses: [JSONValue] {
        guard case .success(let response) = outcome,
            let document = JSONValue(responseWithErrors: response.body, status: response.status)
        else { return [] }
        return document.array ?? [document]
    }

    /// The JSON-RPC errors in the response and its omission, or else its HTTP error.
    fileprivate var errors: [ProviderError] {
        guard let status else { return [] }
        let found: [ProviderError] = responses.compactMap { $0["error"] }.filter { !$0.isNull }.map {
            ProviderError(json: $0, status: status)
        }
        if let omission { return omission.cause == .temporary ? [omission] : found + [omission] }
        return found.isEmpty && status >= 300 ? [ProviderError(.init(status: status), "HTTP status \(status)")] : found
    }

    private var status: Int? { (try? outcome.get())?.status }

    /// Whether no call has run. A provider may serve a part of a batch, and throttle the rest.
    fileprivate var wasTurnedAway: Bool {
        [401, 407, 429].contains(status) && responses.allSatisfy { $0["result"] == nil || $0["error"]?.isNull == false }
    }

    /// Some providers throttle with HTTP status 200.
    package var isThrottled: Bool { errors.contains { $0.cause == .throttled } }
    package var hasInternalError: Bool {
        errors.contains { $0.cause == .unknown && $0.refusal?.code == Self.internalErrorCode }
    }

    /// Whether smaller batches or ranges may succeed. A batch without any result may have been refused as a whole.
    package func mayExceedLimit(_ kind: RequestKind) -> Bool {
        errors.contains { $0.mayBeLimit && (!$0.isResult(of: kind) || responses.allSatisfy { $0["result"] == nil }) }
    }

    /// Whether the upstream has to be left. A failed execution would come back from the next one as a known transaction.
    package var isUpstreamsFailure: Bool {
        guard case .success = outcome else { return true }
        let causes: [ProviderTrouble] = errors.map(\.cause)
        return !causes.contains(.execution) && causes.contains { [.throttled, .temporary, .unauthorized].contains($0) }
    }
}

// Requests of the gateway's clients, which may change the chain.
extension UpstreamClient {
    /// Makes the first attempt of `relay` for a repeatable request without a task, on the client's event loop.
    ///
    /// - Returns: False during a failover, and then nothing is sent.
    package func begin(_ body: Bytes, completion: @escaping (UpstreamAttempt) -> Void) -> Bool {
        guard let index = current, upstreams[index].transport == nil else { return false }
        let request: Bytes? = upstreams[index].address.isProvider ? body : nil
        nodes[index].client.relay(body) { completion(UpstreamAttempt(index: index, outcome: $0, request: request)) }
        return true
    }

    /// False if the upstream has not responded, or if another should be tried.
    package func isFinal(_ attempt: UpstreamAttempt) -> Bool {
        switch attempt.outcome {
        case .success: !hasSeveral || !attempt.isUpstreamsFailure
        case .failure(.answerTooLarge): true
        case .failure: false
        }
    }

    /// Whether the response has an unknown error that another upstream may not have. A network's own nodes share all
    /// errors but the internal ones.
    package func isDoubtful(_ attempt: UpstreamAttempt, _ kind: RequestKind) -> Bool {
        attempt.errors.contains { $0.cause == .unknown && !$0.isResult(of: kind) }
            && (upstreams[attempt.index].address.isProvider || attempt.hasInternalError)
    }

    /// Leaves the upstream of a doubtful attempt if another one serves the request, so an invalid call causes no failover.
    ///
    /// - Returns: Whether requests go elsewhere now.
    package func leaveIfOtherServes(_ body: Bytes, after attempt: UpstreamAttempt) async -> Bool {
        for index in upstreams.indices
        where index != attempt.index && choice.members[index].health != nil && choice.hasSameChain(index)
            && choice.members[index].restsUntil <= nodes.now
        {
            let other: UpstreamAttempt = await send(body, to: index)
            guard !other.isUpstreamsFailure, other.errors.allSatisfy({ $0.cause == .execution }) else { continue }
            return await leave(attempt.index, because: "it has refused a request that \(upstreams[index].name) serves")
        }
        return false
    }

    /// Returns the final attempt. If all upstreams throttle or fail with an HTTP error, it is the last of those.
    ///
    /// - Parameter first: An attempt of `begin`.
    package func relay(_ body: Bytes, isRepeatable: Bool, after first: UpstreamAttempt? = nil)
        async throws(ProviderError) -> UpstreamAttempt
    {
        var (made, answered): (UpstreamAttempt?, UpstreamAttempt?) = (first, nil)
        var (isRepeated, problem): (Bool, String) = (false, "")
        try await failingOver(from: first?.index) { index in
            let attempt: UpstreamAttempt =
                if let made = made.take() { made } else { await send(body, to: index, isRepeatable: isRepeatable) }
            guard !isFinal(attempt) else {
                answered = attempt
                return nil
            }
            var (failure, mayHaveRun): (AttemptFailure, Bool)
            switch attempt.outcome {
            case .success(let (status, _, retryAfter)):
                failure = .init(
                    reason: attempt.omission?.description ?? "HTTP status \(status)", isDown: 502...504 ~= status,
                    retryAfter: retryAfter)
                answered = attempt
                mayHaveRun = !attempt.wasTurnedAway
            case .failure(let error):
                failure = .init(reason: error.description, isDown: true)
                mayHaveRun = if case .unreachable = error { false } else { true }
                problem = "no upstream node has responded: \(error)"
                if mayHaveRun, !isRepeatable {
                    (answered, problem) = (
                        nil, "the node failed during the call, which may or may not have run: \(error)"
                    )
                }
            }
            (failure.mayRepeat, isRepeated) = (isRepeatable || !mayHaveRun, isRepeated || mayHaveRun)
            return failure
        }
        guard var answered else { throw ProviderError(.temporary, problem) }
        answered.isRepeated = isRepeated && isFinal(answered)
        return answered
    }

    /// Sends a GET, with failover. Status 503 is a result: it reports missing data, and no failure of the upstream.
    ///
    /// - Parameter only: An upstream to ask once, without failover.
    package func relay(getting target: String, from only: Int? = nil) async throws(ProviderError) -> RPCClient.Relayed {
        var (answered, problem): (RPCClient.Relayed?, String) = (nil, "")
        func attempt(at index: Int) async -> AttemptFailure? {
            guard !upstreams[index].address.isWebSocket else {
                problem = "\(upstreams[index].name) is a WebSocket, and this request needs an HTTP upstream"
                return nil
            }
            do throws(RPCClientError) {
                let response: RPCClient.Relayed = try await nodes[index].client.relay(getting: target)
                answered = response
                guard hasSeveral, [401, 407, 429, 500, 502, 504].contains(response.status) else { return nil }
                return AttemptFailure(
                    reason: "HTTP status \(response.status)", isDown: response.status > 500,
                    retryAfter: response.retryAfter)
            } catch {
                problem = "no upstream node has responded: \(error)"
                return AttemptFailure(reason: error.description, isDown: true)
            }
        }
        if let only { _ = await attempt(at: only) } else { try await failingOver { await attempt(at: $0) } }
        guard let answered else { throw ProviderError(.temporary, problem) }
        return answered
    }

    /// One attempt, without failover.
    package func send(_ body: Bytes, to index: Int, isRepeatable: Bool = true) async -> UpstreamAttempt {
        let client: RPCClient = isRepeatable ? nodes[index].client : senders[index]
        let outcome: Result<RPCClient.Relayed, RPCClientError>
        do { outcome = .success(try await client.relay(body)) } catch { outcome = .failure(error) }
        return UpstreamAttempt(
            index: index, outcome: outcome, request: upstreams[index].address.isProvider ? body : nil)
    }
}

extension JSONValue {
    /// Errors are short, so only this much of a response is searched for one.
    private static let errorSearchBytesMax: Int = 16 << 10
    private static let errorKey: Bytes = Bytes("\"error\"".utf8)
    private static let errorResponseBytesMax: Int = 1 << 20

    /// Parses a response only if it may contain an error.
    init?(responseWithErrors body: Bytes, status: Int) {
        // The library's search for a subsequence would take a third of the gateway's time.
        guard body.count <= Self.errorResponseBytesMax,
            status != 200
                || body.indices.prefix(Self.errorSearchBytesMax).contains(where: {
                    body[$0] == UInt8(ascii: "\"") && body[$0...].starts(with: Self.errorKey)
                }),
            let document = try? JSONParser.parse(body)
        else { return nil }
        self = document
    }
}
