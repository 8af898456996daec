package import JSON
package import NodeAPI
internal import Primitives

// Both ends of `council_relay`. A failure of the second hop looks to the caller like that of a direct request.
extension RPCClient {
    /// The relaying node gives up this much earlier than its client, so that the error names the right node.
    private static let relayShare: Double = 0.9

    /// Asks the node at `address` to pass the request on, and returns the response of `target`.
    func response(to request: JSONValue, of target: RelayTarget, timeout: Duration) async throws(RPCClientError)
        -> JSONValue
    {
        let call: RPCRequest<RelayOutcome> = RelayAPI.relay(
            target.path, request, UInt64((timeout * Self.relayShare).milliseconds))
        var writer: JSONWriter = .init()
        writer.request(call.raw, id: 1)
        let outcome: RelayOutcome = try read(result(of: await directDocument(answering: writer.finish())), as: call)
        switch (outcome.failure, outcome.response) {
        case (nil, let response?): return response
        case (.unreachable, _): throw .unreachable(target.endpoint, reason: outcome.reason)
        case (.timeout, _): throw .timedOut(target.endpoint, after: timeout)
        case (.closed, _): throw .closed(target.endpoint)
        case (.busy, _): throw .busy(target.endpoint, code: 503, retryAfter: nil)
        case (.invalid, _), (nil, nil): throw .malformed(target.endpoint, reason: outcome.reason)
        }
    }

    /// Sends a client's request or batch as it is.
    package func passOn(_ request: JSONValue) async -> RelayOutcome {
        var writer: JSONWriter = .init()
        writer.value(request)
        do { return RelayOutcome(response: try await directDocument(answering: writer.finish())) } catch {
            return switch error {
            case .unreachable(_, let reason): RelayOutcome(.unreachable, reason: reason)
            case .timedOut: RelayOutcome(.timeout, reason: error.description)
            case .closed: RelayOutcome(.closed, reason: error.description)
            case .busy: RelayOutcome(.busy, reason: error.description)
            case .httpStatus, .answerTooLarge, .malformed, .refused: RelayOutcome(.invalid, reason: error.description)
            }
        }
    }
}
