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
    /// For a call, these are usually its own failure, such as a lack of gas or funds.
    private static let callFailureCodes: Set<Int64?> = [-32000, -32602]

    package init(_ cause: ProviderTrouble, _ description: String, retryAfter: Duration? = nil) {
        (self.cause, self.description, self.retryAfter) = (cause, description, retryAfter)
    }

    /// Reads the `error` of a response.
    package init(json: JSONValue, status: Int = 200, retryAfter: Duration? = nil) {
        let refusal: RPCRefusal = .init(
            code: json["code"]?.int64 ?? 0, message: json["message"]?.string ?? json.string ?? "no message",
            data: json["data"]?.string)
        self.init(
            ProviderTrouble(code: refusal.code, status: status, hasOutput: Self.isOutput(json["data"])),
            refusal.description, retryAfter: retryAfter)
        (self.refusal, self.json, self.status) = (refusal, json, (200..<300).contains(status) ? nil : status)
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
        case .answerTooLarge: self.init(.tooLarge, error.description)
        case .unreachable, .timedOut, .closed, .malformed: self.init(.temporary, error.description)
        }
    }

    /// Whether a smaller request may succeed.
    var mayBeLimit: Bool { cause == .tooLarge || cause == .unknown }

    /// Whether the node has answered this call with an error, which a client should see as it is once retries have ended.
    package var isAnswer: Bool { refusal != nil && [.execution, .unknown, .unsupported, .tooLarge].contains(cause) }

    /// Whether it counts as the result of such a request, which is therefore not retried.
    package func isResult(of kind: RequestKind) -> Bool {
        guard cause == .unknown else { return isAnswer && cause != .tooLarge }
        return kind == .change || (kind == .execution && Self.callFailureCodes.contains(refusal?.code))
    }

    private static func isOutput(_ data: JSONValue?) -> Bool {
        guard let data else { return false }
        return data.string?.hasPrefix("0x") ?? outputFields.contains { isOutput(data[$0]) }
    }
}
