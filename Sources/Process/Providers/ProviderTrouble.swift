/// What a client can do about a failed call to somebody else's node.
package enum ProviderTrouble: Sendable {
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

    private static let phrases: [(trouble: Self, phrases: [String])] = [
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

    /// Providers agree on few codes: they report throttling as -32005, -32007 or 429, and almost anything as -32000.
    package init(code: Int64, message: String) {
        let message: String = message.lowercased()
        let byCode: Self =
            switch code {
            case 429, -32005, -32007, -32016: .throttled
            // The last two are Besu's for a method that is switched off.
            case -32600, -32601, -32602, -32604, -50001: .unsupported
            default: .other
            }
        self = Self.phrases.first { $0.phrases.contains { message.firstRange(of: $0) != nil } }?.trouble ?? byCode
    }

    /// For an HTTP status other than 200.
    package init(status: Int) {
        self =
            switch status {
            case 429: .throttled
            case 401, 403: .unauthorized
            case 408, 500...: .temporary
            default: .unsupported
            }
    }
}
