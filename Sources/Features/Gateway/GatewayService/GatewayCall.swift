import Configuration
import Crypto
import GatewayAgents
import JSON
import NIOCore
import NIOHTTP1
import Primitives
import Providers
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

    private static let heightMethods: [String] = [
        "eth_blockNumber", "eth_getBlockBy", "eth_getBlockReceipts", "eth_getHeader", "eth_getTransaction",
        "eth_getLogs",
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
    var mustSurviveFailover: Bool { sendsTransaction || showsHeight }
    var showsHeight: Bool {
        Self.heightMethods.contains(where: name.hasPrefix) && name != "eth_getTransactionCount"
            && self[0] != .string("pending")
    }
    var isRepeatable: Bool { !Self.unrepeatable.contains(where: name.hasPrefix) }

    /// Nil unless it sends a signed transaction.
    var transactionHash: Hash32? {
        guard name == "eth_sendRawTransaction", let raw = self[0].flatMap({ try? dataArgument($0) }) else { return nil }
        return keccak256(raw)
    }

    /// - Precondition: The call has all parameters before this one.
    func replacing(_ index: Int, with value: JSONValue) -> GatewayCall {
        let replaced: [JSONValue] = Array(parameters.prefix(index)) + [value] + Array(parameters.dropFirst(index + 1))
        return GatewayCall(json.setting(["params": .array(replaced)]))
    }

    func response(_ outcome: Result<JSONValue, RPCError>) -> JSONValue {
        switch outcome {
        case .success(let result): return ["jsonrpc": "2.0", "id": id ?? .null, "result": result]
        case .failure(let error):
            let fields: JSONValue = ["code": .integer(error.code), "message": .string(error.message)]
            return [
                "jsonrpc": "2.0", "id": id ?? .null, "error": error.data.map { fields.setting(["data": $0]) } ?? fields,
            ]
        }
    }
}

/// The body of an HTTP request, or a WebSocket message.
struct GatewayRequest: Sendable {
    let body: Bytes
    let calls: [GatewayCall]
    let isBatch: Bool
    /// Nil for the gateway's own calls.
    let caller: Caller?

    init(_ body: Bytes, _ document: JSONValue, from caller: Caller?) {
        (self.body, self.caller, isBatch) = (body, caller, document.array != nil)
        calls = (document.array ?? [document]).map(GatewayCall.init)
    }

    init(_ call: GatewayCall) { self.init(call.json.encoded, call.json, from: nil) }

    var isOverWebSocket: Bool { caller?.canBeToldLater == true }

    func isAffected(by fault: GatewayFault, at index: Int) -> Bool {
        let call: GatewayCall = calls[index]
        return switch fault {
        case .nullReceipt: call.name == "eth_getTransactionReceipt"
        case .missingLogs, .logRange, .logCount: call.name == "eth_getLogs"
        case .lostTransaction, .timeoutAfterSend: call.sendsTransaction
        case .batchLimit, .reorderBatch: isBatch
        case .badGateway, .truncate: !isOverWebSocket
        case .lag: LaggingView.canAffect(call)
        default: fault.occasion == .request
        }
    }

    func reply(_ responses: [JSONValue], status: Int = 200) -> GatewayReply {
        guard let first = responses.first else { return GatewayReply(status: status, body: []) }
        return GatewayReply(status: status, body: (isBatch ? .array(responses) : first).encoded)
    }

    func reply(_ error: RPCError, status: Int = 200) -> GatewayReply {
        reply((calls.isEmpty ? [GatewayCall(.null)] : calls).map { $0.response(.failure(error)) }, status: status)
    }
}

struct GatewayReply: Sendable {
    let status: Int
    var body: Bytes
    var retryAfter: Duration?
    var isTruncated: Bool = false
    /// The index of the upstream that has sent it.
    var source: Int?
    var place: LargeAnswers.Place?

    /// A WebSocket gets no message for it.
    static let timedOut = GatewayReply(status: 504, body: Bytes("Gateway Timeout\n".utf8))

    /// Errors are short, so longer responses are not searched for one.
    private static let errorBytesMax: Int = 16 << 10
    private static let errorKey: Bytes = Bytes("\"error\"".utf8)

    /// Some providers throttle with HTTP status 200.
    var isThrottled: Bool { status == 429 || errors.contains(where: Self.isThrottling) }

    /// Whether another node may do better. Hardhat also gives reverts the code of internal errors, but with data.
    var isNodesFailure: Bool {
        status == 429 || status >= 500
            || errors.contains {
                Self.isThrottling($0) || ($0.code == RPCError.internalError("").code && $0.data == nil)
            }
    }

    private var errors: [RPCError] {
        // The library's search for a subsequence would take a third of the gateway's time.
        let mayHaveError: Bool =
            body.count <= Self.errorBytesMax
            && body.indices.contains { body[$0] == UInt8(ascii: "\"") && body[$0...].starts(with: Self.errorKey) }
        return mayHaveError ? responses.compactMap(\.error) : []
    }

    private static func isThrottling(_ error: RPCError) -> Bool {
        ProviderTrouble(code: Int64(error.code), message: error.message) == .throttled
    }

    func answer(overWebSocket: Bool) -> HTTPAnswer {
        let isJSON: Bool = body.first == UInt8(ascii: "{") || body.first == UInt8(ascii: "[") || body.isEmpty
        let isSent: Bool = !overWebSocket || status != Self.timedOut.status
        var answer: HTTPAnswer = .json(HTTPResponseStatus(statusCode: status), ByteBuffer(bytes: isSent ? body : []))
        if !isJSON { answer.contentType = "text/plain" }
        // The header counts whole seconds.
        if let retryAfter { answer.headers = [("retry-after", String((retryAfter.wholeMilliseconds + 999) / 1_000))] }
        (answer.truncatedLength, answer.place) = (isTruncated ? sentByteCount : nil, place)
        return answer
    }

    var sentByteCount: Int { isTruncated ? body.count / 2 : body.count }

    /// Empty if the body is not JSON.
    var responses: [JSONValue] {
        var limits = JSONLimits()
        limits.valuesMax = .max
        return (try? JSONParser.parse(body, limits: limits)).map { $0.array ?? [$0] } ?? []
    }
}

extension JSONValue {
    var quantity: UInt64? { try? quantityArgument(self) }

    /// Nil unless it is a response with an error.
    var error: RPCError? {
        guard let error = self["error"], !error.isNull else { return nil }
        return RPCError(
            code: Int(error["code"]?.int64 ?? -32000), message: error["message"]?.string ?? "", data: error["data"])
    }

    /// The highest block that this result names.
    var height: Height? {
        array.map { $0.compactMap(\.height).max() } ?? (self["blockNumber"] ?? self["number"])?.quantity
    }

    var encoded: Bytes {
        var writer = JSONWriter()
        writer.value(self)
        return Bytes(writer.finish().readableBytesView)
    }
}
