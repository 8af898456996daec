package import JSON
import Primitives
package import Providers

/// A failed call to somebody else's node.
package struct ProviderError: Error, Sendable, CustomStringConvertible {
    package internal(set) var cause: ProviderTrouble
    package internal(set) var description: String
    /// Nil if the node gave no error of JSON-RPC.
    package private(set) var refusal: RPCRefusal?
    /// The same error with all its fields.
    package private(set) var json: JSONValue?
    /// The HTTP status, if that was an error too.
    package private(set) var status: Int?
    package let retryAfter: Duration?

    /// Where Hardhat, Ganache and some providers put a contract's output within `data`.
    private static let outputFields: [String] = ["data", "result", "txHash", "originalError"]

    package init(_ cause: ProviderTrouble, _ description: String, retryAfter: Duration? = nil) {
        (self.cause, self.description, self.retryAfter) = (cause, description, retryAfter)
    }

    /// Reads the `error` of a response.
    package init(json: JSONValue, status: Int = 200, retryAfter: Duration? = nil) {
        let refusal: RPCRefusal = .init(
            code: json["code"]?.int64 ?? 0, message: json["message"]?.string ?? json.string ?? "no message",
            data: json["data"]?.string)
        self.init(
            ProviderTrouble(code: refusal.code, message: refusal.message, hasOutput: Self.isOutput(json["data"])),
            refusal.description, retryAfter: retryAfter)
        (self.refusal, self.json, self.status) = (refusal, json, (200..<300).contains(status) ? nil : status)
        // Servers also send 400, 403 and 500 with ordinary errors, so only these statuses say more than the text.
        if [401, 413, 429, 502, 503, 504].contains(status), cause != .execution, !isLimit {
            cause = ProviderTrouble(status: status)
        }
    }

    package init(_ refusal: RPCRefusal) {
        let fields: JSONValue = ["code": .integer(refusal.code), "message": .string(refusal.message)]
        self.init(json: refusal.data.map { fields.setting(["data": .string($0)]) } ?? fields)
    }

    package init(_ error: RPCClientError) {
        switch error {
        case .refused(let refusal): self.init(refusal)
        case .busy(_, let code, let pause):
            self.init(ProviderTrouble(status: code), error.description, retryAfter: pause)
            status = code
        case .httpStatus(_, let code):
            self.init(ProviderTrouble(status: code), error.description)
            status = code
        case .answerTooLarge: self.init(.sizeLimit, error.description)
        case .unreachable, .timedOut, .closed, .malformed: self.init(.temporary, error.description)
        }
    }

    /// Whether a smaller request may succeed.
    package var isLimit: Bool { [.batchLimit, .rangeLimit, .sizeLimit].contains(cause) }

    /// Whether it is the node's own answer to this call, which a client should see as it is.
    package var isAnswer: Bool {
        refusal != nil && [.execution, .other, .unsupported, .rangeLimit, .sizeLimit].contains(cause)
    }

    /// Whether the provider says that a limit is exceeded, and not which one.
    package var isUnnamedLimit: Bool {
        guard let refusal, refusal.code == ProviderTrouble.limitCode, cause == .throttled, status != 429 else {
            return false
        }
        return ProviderTrouble(code: 0, message: refusal.message, hasOutput: false) == .other
    }

    private static func isOutput(_ data: JSONValue?) -> Bool {
        guard let data else { return false }
        guard let text = data.string else { return outputFields.contains { isOutput(data[$0]) } }
        return text.hasPrefix("0x") || text.prefix("revert".count).lowercased() == "revert"
    }
}
