import JSON
import NIOCore
import NIOHTTP1
import NIOWebSocket
import Primitives

/// The client's side of a WebSocket: frames below, whole messages above.
final class WebSocketMessages: ChannelDuplexHandler {
    typealias InboundIn = WebSocketFrame
    typealias OutboundIn = ByteBuffer

    /// geth sends a large response in frames of a kilobyte.
    private static let framesMax: Int = 1 << 18

    static func add(to pipeline: ChannelPipeline.SynchronousOperations, for address: RPCAddress, bytesMax: Int) throws {
        try pipeline.addHandlers(
            HTTPHandshake.webSocket(at: address), WebSocketFrameEncoder(),
            ByteToMessageHandler(WebSocketFrameDecoder(maxFrameSize: min(bytesMax, Int(UInt32.max)))),
            NIOWebSocketFrameAggregator(
                minNonFinalFragmentSize: 0, maxAccumulatedFrameCount: framesMax, maxAccumulatedFrameSize: bytesMax),
            WebSocketMessages())
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame: WebSocketFrame = Self.unwrapInboundIn(data)
        switch frame.opcode {
        case .text, .binary: context.fireChannelRead(NIOAny(frame.unmaskedData))
        case .ping where context.channel.isWritable:
            context.writeAndFlush(Self.frame(.pong, frame.unmaskedData), promise: nil)
        case .ping, .pong: return
        default: context.close(promise: nil)
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        context.write(Self.frame(.text, Self.unwrapOutboundIn(data)), promise: promise)
    }

    private static func frame(_ opcode: WebSocketOpcode, _ data: ByteBuffer) -> NIOAny {
        NIOAny(WebSocketFrame(fin: true, opcode: opcode, maskKey: .random(), data: data))
    }
}

/// Lets an `HTTPConnection` use a WebSocket: a request's body is one message, and its response is another.
final class WebSocketExchange: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = HTTPClientRequestPart

    /// Those of the calls that wait for a response.
    private var ids: Set<JSONValue> = []

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .body(.byteBuffer(let body)) = Self.unwrapOutboundIn(data) else {
            promise?.succeed()
            return
        }
        let calls: [JSONValue] = Self.parts(of: body)
        // Nobody would receive the notifications of a subscription, and a GET has no calls.
        let isSent: Bool =
            !calls.isEmpty && !calls.contains { $0["method"]?.string?.hasSuffix("_subscribe") == true }
        ids = isSent ? Set(calls.compactMap { $0["id"] }) : []
        if isSent { context.write(NIOAny(body), promise: promise) } else { promise?.succeed() }
        guard ids.isEmpty else { return }
        let refusal: JSONValue = [
            "jsonrpc": "2.0", "id": calls.first?["id"] ?? .null,
            "error": ["code": .integer(-32600), "message": "expected calls other than subscriptions"],
        ]
        // The connection ends, because a late error about a call without an id would look like the next response.
        context.eventLoop.assumeIsolated().execute {
            Self.respond(ByteBuffer(bytes: isSent ? [] : refusal.json()), ["Connection": "close"], context)
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let message: ByteBuffer = Self.unwrapInboundIn(data)
        let isResponse: Bool = Self.parts(of: message).contains { part in
            let id: JSONValue = part["id"] ?? .null
            return part["method"] == nil && (ids.contains(id) || (id.isNull && part["error"] != nil))
        }
        guard isResponse, !ids.isEmpty else { return }
        ids = []
        Self.respond(message, [:], context)
    }

    private static func respond(_ body: ByteBuffer, _ headers: HTTPHeaders, _ context: ChannelHandlerContext) {
        let head: HTTPResponseHead = .init(version: .http1_1, status: .ok, headers: headers)
        for part: HTTPClientResponsePart in [.head(head), .body(body), .end(nil)] {
            context.fireChannelRead(NIOAny(part))
        }
    }

    /// Empty if the message is not JSON.
    private static func parts(of message: ByteBuffer) -> [JSONValue] {
        var limits: JSONLimits = .init()
        limits.valuesMax = .max  // Its bytes are limited already.
        return (try? JSONParser.parse(Bytes(buffer: message), limits: limits)).map { $0.array ?? [$0] } ?? []
    }
}
