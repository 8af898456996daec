import JSON
public import Primitives
import Providers

/// A node of another network that answers JSON-RPC.
public protocol RemoteNode: Sendable {
    /// Its address for people, without what is secret in it.
    var name: String { get }
    /// Sends the body of a request, and gives back that of the answer.
    func post(_ request: Bytes) async throws(RemoteFailure) -> Bytes
}

/// Why a node gave no answer.
public struct RemoteFailure: Error, Hashable, Sendable, CustomStringConvertible {
    public enum Kind: Hashable, Sendable {
        /// It may answer later.
        case silent
        /// It may answer a smaller request.
        case tooMuch
        /// It does not know the method, or keeps it to itself.
        case unknownMethod
        /// It has no such block: not yet, or no more.
        case absent
        /// The answer is none.
        case malformed
        /// The block is of a kind that the genesis does not lead us to expect; the reason is the likely cause.
        case unexpected
    }

    public let kind: Kind
    public let reason: String
    /// How long it asks to be left alone.
    public let pause: Duration?

    public init(_ kind: Kind, _ reason: String, pause: Duration? = nil) {
        (self.kind, self.reason, self.pause) = (kind, reason, pause)
    }

    public var description: String { reason }

    /// Whether the node did answer, so that asking again in another way will not help.
    var isUndecodable: Bool { kind == .malformed || kind == .unexpected }
}

/// A call of JSON-RPC.
struct RemoteCall {
    let method: String
    /// A JSON array.
    let parameters: String

    /// - Parameter parameters: Hex and numbers, each a JSON value.
    init(_ method: String, _ parameters: String...) {
        (self.method, self.parameters) = (method, "[\(parameters.joined(separator: ","))]")
    }

    func text(_ id: Int) -> String {
        #"{"jsonrpc":"2.0","id":\#(id),"method":"\#(method)","params":\#(parameters)}"#
    }
}

extension Height {
    /// As a parameter of JSON-RPC.
    var quoted: String { "\"0x\(String(self, radix: 16))\"" }
}

extension RemoteNode {
    /// The answer to one call.
    func ask(_ call: RemoteCall) async throws(RemoteFailure) -> JSONValue {
        try await ask([call])[0].get()
    }

    /// The answers to several calls in one request, in their order. A node that refuses the first refuses them all.
    func ask(_ calls: [RemoteCall]) async throws(RemoteFailure) -> [Result<JSONValue, RemoteFailure>] {
        guard calls.count > 1 else {
            let answer = try Self.parse(try await post(Bytes(calls[0].text(0).utf8)))
            return [Self.result(answer)]
        }
        let request = calls.enumerated().map { $1.text($0) }.joined(separator: ",")
        let answer = try Self.parse(try await post(Bytes("[\(request)]".utf8)))
        guard let answers = answer.array else {
            // The batch as a whole is refused: it is too long, or none is allowed.
            throw RemoteFailure(.tooMuch, Self.refusal(answer)?.reason ?? "expected an array, found \(answer.kind)")
        }
        var results = [Result<JSONValue, RemoteFailure>?](repeating: nil, count: calls.count)
        for answer in answers {
            guard let id = answer["id"]?.int64, results.indices.contains(Int(id)) else { continue }
            results[Int(id)] = Self.result(answer)
        }
        return results.map {
            $0
                ?? .failure(
                    RemoteFailure(.tooMuch, "the response omits part of a batch of \(calls.count.counted("call"))"))
        }
    }

    private static func parse(_ answer: Bytes) throws(RemoteFailure) -> JSONValue {
        var limits = JSONLimits()
        limits.valuesMax = .max  // Its bytes are limited already.
        do throws(JSONError) {
            return try JSONParser.parse(answer, limits: limits)
        } catch {
            // It may have been cut off on the way.
            throw RemoteFailure(.silent, "the response is not JSON: \(error)")
        }
    }

    private static func result(_ answer: JSONValue) -> Result<JSONValue, RemoteFailure> {
        if let refusal = refusal(answer) { return .failure(refusal) }
        guard let result = answer["result"] else {
            return .failure(RemoteFailure(.malformed, "the response has neither a result nor an error"))
        }
        return .success(result)
    }

    private static func refusal(_ answer: JSONValue) -> RemoteFailure? {
        guard let error = answer["error"], !error.isNull else { return nil }
        let text = error["message"]?.string ?? "an error without a message"
        let code = error["code"]?.int64 ?? 0
        let kind: RemoteFailure.Kind =
            switch ProviderTrouble(code: code, message: text) {
            case .unsupported where ![-32600, -32602].contains(code): .unknownMethod
            // geth: the answers of a batch would be too long. The calls before this one are answered.
            case _ where code == -32003: .tooMuch
            case .other where code == -32005: .tooMuch
            case .throttled, .unauthorized: .silent
            case .temporary where text != "header not found": .silent
            default: .absent
            }
        return RemoteFailure(kind, "\(text) (code \(code))")
    }
}
