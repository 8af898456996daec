internal import Configuration
public import Primitives

/// Why a call of a node's JSON-RPC gave no result.
public enum RPCClientError: Error, Sendable, CustomStringConvertible {
    case unreachable(Endpoint, reason: String)
    case timedOut(Endpoint, after: Duration)
    /// The connection ended before the answer.
    case closed(Endpoint)
    /// The server has too much to do, or thinks that we ask too much (429, 503).
    ///
    /// - Parameter retryAfter: How long it asks to be left alone; nil where it does not say.
    case busy(Endpoint, code: Int, retryAfter: Duration?)
    case httpStatus(Endpoint, code: Int)
    case answerTooLarge(Endpoint, limit: Int)
    case malformed(Endpoint, reason: String)
    /// The node answered with an error of JSON-RPC.
    case refused(RPCRefusal)

    public var description: String {
        switch self {
        case .unreachable(let endpoint, let reason): "cannot reach \(endpoint): \(reason)"
        case .timedOut(let endpoint, let after): "no response from \(endpoint) within \(after.text)"
        case .closed(let endpoint): "\(endpoint) closed the connection"
        case .busy(let endpoint, let code, nil): "\(endpoint) is busy: HTTP status \(code)"
        case .busy(let endpoint, let code, let pause?):
            "\(endpoint) is busy: HTTP status \(code), retry after \(pause.text)"
        case .httpStatus(let endpoint, let code): "\(endpoint) returned HTTP status \(code)"
        case .answerTooLarge(let endpoint, let limit):
            "the response from \(endpoint) exceeds the limit of \(limit.counted("byte"))"
        case .malformed(let endpoint, let reason): "\(endpoint) returned an invalid JSON-RPC response: \(reason)"
        case .refused(let refusal): refusal.description
        }
    }
}

/// The `error` of a JSON-RPC answer.
public struct RPCRefusal: Error, Hashable, Sendable, CustomStringConvertible {
    public let code: Int64
    public let message: String
    /// The revert data of a call, in hex.
    public let data: String?

    public init(code: Int64, message: String, data: String? = nil) {
        (self.code, self.message, self.data) = (code, message, data)
    }

    public var description: String { "\(message) (code \(code))" }

    /// The specification's code of a method that does not exist.
    public static let unknownMethod: Int64 = -32601
}

// A relayed error has only its text.
extension RPCClientError {
    /// Whether the host can be reached, and nothing listens at the port.
    package var isConnectionRefused: Bool { connectFailure?.contains("connection refused") == true }
    /// A stopped container loses its name. A client that is cut off from its name server sees the same.
    package var isUnknownHost: Bool { connectFailure?.hasPrefix("cannot resolve") == true }

    private var connectFailure: String? {
        if case .unreachable(_, let reason) = self { reason.lowercased() } else { nil }
    }
}
