/// Why a call to somebody else's node has failed. It follows from the HTTP status and the code, never from the text.
package enum ProviderTrouble: Sendable {
    /// The EVM has run the call, and the error is its result.
    case execution
    /// The client asks too often.
    case throttled
    /// The server or the connection has failed, and the same call may succeed later.
    case temporary
    /// The result shows that the server lacks a block.
    case lagging
    /// The request or its response is too large.
    case tooLarge
    /// The key is missing or wrong.
    case unauthorized
    /// The method is not supported.
    case unsupported
    /// Providers use the same codes for limits, throttling, pruned state and invalid calls, so the request decides.
    case unknown

    /// geth's code for a revert, and Nethermind's for any failed execution.
    private static let executionCodes: Set<Int64> = [3, -32015]

    /// For an error of JSON-RPC. Servers also send status 500 and code -32603 with ordinary errors.
    ///
    /// - Parameter hasOutput: Whether the error carries what a contract has returned.
    package init(code: Int64, status: Int, hasOutput: Bool) {
        let byStatus: Self = status == 500 ? .unknown : Self(status: status)
        let byCode: Self = [429: .throttled, -32601: .unsupported][code] ?? .unknown
        self = hasOutput || Self.executionCodes.contains(code) ? .execution : byStatus == .unknown ? byCode : byStatus
    }

    package init(status: Int) {
        self =
            switch status {
            case 429: .throttled
            case 401, 407: .unauthorized
            case 413: .tooLarge
            case 408, 500...: .temporary
            default: .unknown
            }
    }
}
