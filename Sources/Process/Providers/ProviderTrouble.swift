/// What a client can do about a failed call to somebody else's node.
package enum ProviderTrouble: Sendable {
    /// The EVM has run the call, and the error is its result. A contract chooses the text.
    case execution
    /// The client asks too often.
    case throttled
    /// The same call may succeed later.
    case temporary
    /// The server does not have the block yet.
    case lagging
    /// The response has neither a result nor an error.
    case malformed
    /// The batch has too many calls, or the provider takes no batches.
    case batchLimit
    /// A query for logs covers too many blocks.
    case rangeLimit
    /// The request or its response has too many bytes or results.
    case sizeLimit
    /// The node no longer has the state of that block.
    case pruned
    /// The key is missing or wrong.
    case unauthorized
    /// The method or its parameters are not supported.
    case unsupported
    /// It may be the call's own result, such as a lack of funds.
    case other

    /// EIP-1474's "limit exceeded", which providers use for rates, batches and ranges alike.
    package static let limitCode: Int64 = -32005
    /// geth's code for a revert, and Nethermind's for any failed execution.
    private static let executionCodes: Set<Int64> = [3, -32015]

    /// The first match counts.
    private static let phrases: [(trouble: Self, phrases: [String])] = [
        (
            .execution,
            [
                "revert", "vm exception", "vm execution error", "evm error", "out of gas", "invalid opcode",
                "invalid jump", "stack underflow", "stack limit reached",
            ]
        ),
        (.lagging, ["header not found", "unknown block", "beyond current head"]),
        (.throttled, ["rate limit", "rate exceeded"]),
        (.sizeLimit, ["returned more than", "response size", "response too large", "max results", "too many logs"]),
        (.batchLimit, ["batch"]),
        (.other, ["invalid block range"]),
        (
            .rangeLimit,
            [
                "block range", "blocks range", "range limit", "range too", "range is too", "ranges over",
                "too many blocks", "logs is limited to",
            ]
        ),
        (
            .pruned,
            [
                "missing trie node", "pruned", "historical state", "state is not available", "state unavailable",
                "archive", "no state available",
            ]
        ),
        (.throttled, ["limit reached", "too many requests", "capacity"]),
        (.temporary, ["at this time", "try again", "timeout", "timed out", "temporar"]),
        (.unauthorized, ["api key", "unauthorized", "authenticated", "project id"]),
    ]

    /// Providers agree on few codes: they report throttling as -32005, -32007 or 429, and almost anything as -32000.
    ///
    /// - Parameter hasOutput: Whether the error carries what a contract has returned.
    package init(code: Int64, message: String, hasOutput: Bool) {
        guard !hasOutput, !Self.executionCodes.contains(code) else {
            self = .execution
            return
        }
        // The message of an unknown method repeats its name, which may be `evm_revert`.
        guard code != -32601 else {
            self = .unsupported
            return
        }
        let message: String = message.lowercased()
        let byCode: Self =
            switch code {
            case 429, Self.limitCode, -32007, -32016: .throttled
            // The last two are Besu's for a method that is switched off.
            case -32600, -32602, -32604, -50001: .unsupported
            default: .other
            }
        self = Self.phrases.first { $0.phrases.contains { message.firstRange(of: $0) != nil } }?.trouble ?? byCode
    }

    /// For an HTTP status other than 200.
    package init(status: Int) {
        self =
            switch status {
            case 429: .throttled
            case 401, 403, 407: .unauthorized
            case 413: .sizeLimit
            case 408, 500...: .temporary
            default: .unsupported
            }
    }
}
