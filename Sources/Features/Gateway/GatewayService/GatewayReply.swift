import ChainClient
import Configuration
import JSON
import NIOCore
import NIOHTTP1
import Primitives
import RPCServer

struct GatewayReply: Sendable {
    let status: Int
    var body: Bytes
    var retryAfter: Duration?
    var isTruncated: Bool = false
    /// Nil for JSON and text.
    var contentType: String?
    /// Nil if the gateway has made it.
    var source: UpstreamAttempt?
    var place: LargeAnswers.Place?
    /// Whether it is the injected timeout, for which a WebSocket gets no message.
    var isWithheld: Bool = false

    static let timedOut = GatewayReply(status: 504, body: Bytes("Gateway Timeout\n".utf8), isWithheld: true)

    var isThrottled: Bool { source?.isThrottled == true }
    /// Whether another node may do better.
    var isNodesFailure: Bool { source?.isUpstreamsFailure == true || source?.hasInternalError == true }

    func answer(overWebSocket: Bool) -> HTTPAnswer {
        let isJSON: Bool = body.first == UInt8(ascii: "{") || body.first == UInt8(ascii: "[") || body.isEmpty
        let isSent: Bool = !overWebSocket || !isWithheld
        var answer: HTTPAnswer = .json(HTTPResponseStatus(statusCode: status), ByteBuffer(bytes: isSent ? body : []))
        if let type = contentType ?? (isJSON ? nil : "text/plain") { answer.contentType = type }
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

extension GatewayReply {
    init(_ outcome: Result<JSONValue, RPCError>, to call: GatewayCall) {
        self.init(status: 200, body: call.response(outcome).encoded)
    }

    /// Nil if the upstream has not responded.
    init?(_ attempt: UpstreamAttempt) {
        guard case .success(let (status, body, retryAfter)) = attempt.outcome else { return nil }
        self.init(status: status, body: body, retryAfter: retryAfter, source: attempt)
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
