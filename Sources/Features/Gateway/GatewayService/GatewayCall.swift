import Crypto
import JSON
import NIOCore
import Primitives
import RPCServer

/// One call of a request. It may be invalid: the node then says why.
struct GatewayCall: Sendable {
    let json: JSONValue
    let method: String
    /// The method under its Ethereum name.
    let name: String

    private static let aliases: [String] = ["klay_", "kaia_"]
    /// Methods that do something else when they run a second time.
    private static let unrepeatable: [String] = [
        "evm_", "anvil_", "hardhat_", "testnet_", "personal_", "eth_sendTransaction", "eth_sendUnsigned",
    ]

    init(_ json: JSONValue) {
        let method: String = json["method"]?.string ?? ""
        (self.json, self.method) = (json, method)
        name = Self.aliases.contains(where: method.hasPrefix) ? "eth_" + method.dropFirst(5) : method
    }

    /// Nil for a notification, which gets no response.
    var id: JSONValue? { json["id"] }
    var parameters: [JSONValue] { json["params"]?.array ?? [] }

    subscript(index: Int) -> JSONValue? { index < parameters.count ? parameters[index] : nil }

    var sendsTransaction: Bool { name == "eth_sendRawTransaction" || name == "eth_sendTransaction" }
    /// Whether its result promises something that the next node must keep: a transaction, or a height.
    var mustSurviveFailover: Bool { sendsTransaction || name == "eth_blockNumber" }
    var isRepeatable: Bool { !Self.unrepeatable.contains(where: name.hasPrefix) }

    /// Nil unless it sends a signed transaction.
    var transactionHash: Hash32? {
        guard name == "eth_sendRawTransaction", let raw = self[0].flatMap({ try? dataArgument($0) }) else { return nil }
        return keccak256(raw)
    }

    /// - Precondition: The call has all parameters before this one.
    func replacing(_ index: Int, with value: JSONValue) -> GatewayCall {
        let replaced: [JSONValue] = parameters.prefix(index) + [value] + parameters.dropFirst(index + 1)
        return GatewayCall(json.setting("params", .array(replaced)))
    }

    func response(_ outcome: Result<JSONValue, RPCError>) -> JSONValue {
        let frame: JSONValue = .fields(["jsonrpc": .string("2.0"), "id": id ?? .null])
        switch outcome {
        case .success(let result): return frame.setting("result", result)
        case .failure(let error):
            let fields: JSONValue = .fields(["code": .integer(error.code), "message": .string(error.message)])
            return frame.setting("error", error.data.map { fields.setting("data", $0) } ?? fields)
        }
    }
}

/// The body of an HTTP request, or a WebSocket message.
struct GatewayRequest: Sendable {
    let body: Bytes
    /// Empty if the body is not JSON.
    let calls: [GatewayCall]
    let isBatch: Bool
    let socket: GatewaySocket?

    init(_ body: Bytes, from socket: GatewaySocket? = nil) {
        // The node explains what is wrong with a body that cannot be parsed.
        let document: JSONValue? = try? JSONParser.parse(body)
        (self.body, self.socket, isBatch) = (body, socket, document?.array != nil)
        calls = (document?.array ?? document.map { [$0] } ?? []).map(GatewayCall.init)
    }

    init(_ call: GatewayCall) { (body, calls, isBatch, socket) = (call.json.encoded, [call], false, nil) }

    func reply(_ responses: [JSONValue], status: Int = 200) -> GatewayReply {
        guard let first = responses.first else { return GatewayReply(status: status, body: []) }
        return GatewayReply(status: status, body: (isBatch ? .array(responses) : first).encoded)
    }

    func reply(_ error: RPCError, status: Int = 200) -> GatewayReply {
        reply((calls.isEmpty ? [GatewayCall(.null)] : calls).map { $0.response(.failure(error)) }, status: status)
    }

    func reply(upstreamFailure error: RPCError) -> GatewayReply {
        reply(error, status: error == .responseTooLarge ? 200 : 502)
    }
}

struct GatewayReply: Sendable {
    let status: Int
    var body: Bytes
    var retryAfter: Duration?
    var isTruncated: Bool = false

    /// A WebSocket gets no message for it.
    static let timedOut = GatewayReply(status: 504, body: Bytes("Gateway Timeout\n".utf8))

    var isJSON: Bool { body.first == UInt8(ascii: "{") || body.first == UInt8(ascii: "[") }
    /// Whether its HTTP head is the usual one.
    var isResult: Bool { status == 200 && retryAfter == nil && isJSON }
    var sentByteCount: Int { isTruncated ? body.count / 2 : body.count }

    /// Empty if the body is not JSON.
    var responses: [JSONValue] {
        var limits = JSONLimits()
        limits.valuesMax = .max
        return (try? JSONParser.parse(body, limits: limits)).map { $0.array ?? [$0] } ?? []
    }
}

extension JSONValue {
    static func quantity(_ value: UInt64) -> JSONValue { .string(UInt256(value).quantity) }

    static func fields(_ members: KeyValuePairs<String, JSONValue>) -> JSONValue {
        .object(JSONObject(members.map { JSONObject.Member($0.key, $0.value) }))
    }

    var quantity: UInt64? { try? quantityArgument(self) }

    var encoded: Bytes {
        var writer = JSONWriter()
        writer.value(self)
        return Bytes(writer.finish().readableBytesView)
    }

    func setting(_ name: String, _ value: JSONValue) -> JSONValue {
        guard let object else { return self }
        return .object(JSONObject(object.members.filter { $0.name != name } + [JSONObject.Member(name, value)]))
    }
}
