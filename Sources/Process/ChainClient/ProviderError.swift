import Primitives

/// A failed call to somebody else's node, by what a client can do about it.
///
/// Providers agree on few codes: they report throttling as -32005, -32007 or 429, and almost anything as -32000.
package struct ProviderError: Error, Sendable, CustomStringConvertible {
    package enum Cause: Sendable {
        /// The client asks too often.
        case throttled
        /// The same call may succeed later.
        case temporary
        /// The node no longer has the state of that block.
        case pruned
        /// The key is missing or wrong.
        case unauthorized
        /// The method or its parameters are not supported.
        case unsupported
        /// It may be the call's own result, such as a revert.
        case other
    }

    package let cause: Cause
    package let description: String
    /// Nil if the node gave no error of JSON-RPC.
    package let refusal: RPCRefusal?
    package let retryAfter: Duration?

    private static let phrases: [(cause: Cause, phrases: [String])] = [
        (.other, ["execution reverted", "returned more than", "block range", "response size"]),
        (
            .pruned,
            [
                "missing trie node", "pruned", "historical state", "state is not available", "state unavailable",
                "archive", "no state available",
            ]
        ),
        (.throttled, ["rate limit", "rate exceeded", "limit reached", "too many requests", "capacity"]),
        (.temporary, ["header not found", "at this time", "try again", "timeout", "timed out", "temporar"]),
        (.unauthorized, ["api key", "unauthorized", "authenticated", "project id"]),
    ]

    package init(_ cause: Cause, _ description: String, retryAfter: Duration? = nil) {
        (self.cause, self.description, refusal, self.retryAfter) = (cause, description, nil, retryAfter)
    }

    package init(_ refusal: RPCRefusal) {
        let message: String = refusal.message.lowercased()
        let byCode: Cause =
            switch refusal.code {
            case 429, -32005, -32007, -32016: .throttled
            // The last two are Besu's for a method that is switched off.
            case -32600, -32601, -32602, -32604, -50001: .unsupported
            default: .other
            }
        cause = Self.phrases.first { $0.phrases.contains { message.firstRange(of: $0) != nil } }?.cause ?? byCode
        (description, self.refusal, retryAfter) = (refusal.description, refusal, nil)
    }

    package init(_ error: RPCClientError) {
        var (cause, retryAfter): (Cause, Duration?) = (.temporary, nil)
        switch error {
        case .refused(let refusal):
            self.init(refusal)
            return
        case .busy(_, let code, let pause): (cause, retryAfter) = (code == 429 ? .throttled : .temporary, pause)
        case .httpStatus(_, let code) where code == 401 || code == 403: cause = .unauthorized
        case .httpStatus(_, let code) where code < 500 && code != 408: cause = .unsupported
        case .answerTooLarge: cause = .other
        case .unreachable, .timedOut, .closed, .malformed, .httpStatus: break
        }
        self.init(cause, error.description, retryAfter: retryAfter)
    }
}
