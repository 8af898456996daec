public import JSON
import Primitives

/// An error object of JSON-RPC: what a caller gets instead of a result.
///
/// Codes and words are those of geth, because libraries match on them. A caller's own mistake is
/// never -32603 or -32005: clients take those for our trouble and try again.
public struct RPCError: Error, Equatable, Sendable {
    public let code: Int
    public let message: String
    public let data: JSONValue?
    /// What has failed, for a `RequestDialect` to decide by. It is neither written nor compared.
    public let cause: (any Error)?

    public init(code: Int, message: String, data: JSONValue? = nil, cause: (any Error)? = nil) {
        (self.code, self.message, self.data, self.cause) = (code, message, data, cause)
    }

    public static func == (left: RPCError, right: RPCError) -> Bool {
        left.code == right.code && left.message == right.message && left.data == right.data
    }

    /// The default code of geth.
    package static let serverCode: Int = -32000

    /// The longest piece of a caller's own text that an error repeats, in characters.
    package static let echoedTextMax = JSONValue.echoedTextMax

    static let invalidRequest = RPCError(code: -32600, message: "invalid request")
    static let emptyBatch = RPCError(code: -32600, message: "empty batch")
    static let batchTooLarge = RPCError(code: -32600, message: "batch too large")
    static let nonArrayArguments = RPCError(code: -32602, message: "non-array args")
    package static let timeout = RPCError(code: -32002, message: "request timed out")
    package static let responseTooLarge = RPCError(code: -32003, message: "response too large")
    package static let busy = RPCError(code: -32005, message: "too many requests are queued; try again")

    static func tooManyConnections(limit: Int, name: String) -> RPCError {
        RPCError(
            code: busy.code,
            message: "too many connections: the limit is \(limit.grouped) (\(name)); close some or try again")
    }

    package static func requestTooLarge(limit: Int, advice: String?) -> RPCError {
        RPCError(
            code: -32600,
            message: "request too large: more than \(limit.counted("byte"))" + (advice.map { "; \($0)" } ?? ""))
    }

    static func parse(_ error: JSONError) -> RPCError {
        switch error {
        case .tooManyValues, .treeTooLarge, .tooManyMarks: RPCError(code: -32600, message: "invalid request: \(error)")
        default: RPCError(code: -32700, message: "parse error: \(error)")
        }
    }

    package static func methodNotFound(_ name: String) -> RPCError {
        RPCError(
            code: -32601, message: "the method \(name.prefix(echoedTextMax)) does not exist/is not available")
    }

    package static func missingArgument(_ index: Int) -> RPCError {
        RPCError(code: -32602, message: "missing value for required argument \(index)")
    }

    static func tooManyArguments(max: Int) -> RPCError {
        RPCError(code: -32602, message: "too many arguments, want at most \(max)")
    }

    package static func invalidArgument(_ index: Int, _ reason: String) -> RPCError {
        RPCError(code: -32602, message: "invalid argument \(index): \(reason)")
    }

    package static func invalidParameters(_ reason: String) -> RPCError {
        RPCError(code: -32602, message: reason)
    }

    /// Refused or impossible, in geth's default code.
    package static func server(_ message: String) -> RPCError {
        RPCError(code: serverCode, message: message)
    }

    /// Our own trouble: a disk that does not read.
    package static func internalError(_ message: String) -> RPCError {
        RPCError(code: -32603, message: "internal error: \(message)")
    }

    /// The state of a block that does not exist was asked for.
    package static let headerNotFound = server("header not found")
    package static let headerForHashNotFound = server("header for hash not found")
}
