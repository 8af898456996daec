import Configuration
import JSON
import NIOCore
import NIOHTTP1
import Primitives
import Providers
import RPCServer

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
