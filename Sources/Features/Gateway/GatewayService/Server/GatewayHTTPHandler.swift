import Configuration
import NIOCore
import NIOHTTP1
import Primitives
import RPCServer

/// One HTTP connection to the gateway.
final class GatewayHTTPHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    let connections: GatewayConnections
    private let http: HTTPPipeline
    private var head: HTTPRequestHead?
    /// The head of the last request, if that was served as a call.
    private(set) var lastCall: HTTPRequestHead?
    private var body: Bytes = []
    /// Why the rest of the body is discarded.
    private var refusal: GatewayReply?
    /// When a client that neither sends nor reads is disconnected. Nil while the gateway owes it a response.
    private var deadline: NIODeadline?
    private var sweeping: RepeatedTask?

    private static let sweepInterval: TimeAmount = .seconds(5)

    init(_ connections: GatewayConnections, _ http: HTTPPipeline) {
        (self.connections, self.http) = (connections, http)
    }

    func handlerAdded(context: ChannelHandlerContext) {
        deadline = .now() + connections.limits.idleTimeout
        let (bound, channel) = (NIOLoopBound(self, eventLoop: context.eventLoop), context.channel)
        sweeping = context.eventLoop.scheduleRepeatedTask(initialDelay: Self.sweepInterval, delay: Self.sweepInterval) {
            _ in
            if let deadline = bound.value.deadline, deadline < .now() { channel.close(promise: nil) }
        }
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        sweeping?.cancel()
        discardBody()
    }

    var isIdle: Bool { head == nil && deadline != nil }

    private func discardBody() {
        connections.release(body.count)
        body = []
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            // It sends requests without reading the responses.
            guard context.channel.isWritable else { return context.close(promise: nil) }
            (self.head, lastCall, refusal, deadline) = (head, nil, nil, .now() + connections.limits.receiveTimeout)
            guard head.headers.first(name: "expect")?.lowercased() == "100-continue" else { return }
            context.writeAndFlush(
                wrapOutboundOut(.head(HTTPResponseHead(version: .http1_1, status: .continue))), promise: nil)
        case .body(let part):
            guard head != nil, refusal == nil else { return }
            if body.count + part.readableBytes > connections.limits.bodyBytesMax {
                refusal = GatewayRequest([]).reply(
                    .requestTooLarge(limit: connections.limits.bodyBytesMax), status: 413)
            } else if connections.reserve(part.readableBytes) {
                body += part.readableBytesView
            } else {
                refusal = GatewayRequest([]).reply(.busy, status: 503)
            }
        case .end: if let head = head.take() { handle(head, context) }
        }
    }

    private func handle(_ head: HTTPRequestHead, _ context: ChannelHandlerContext) {
        func finish(_ status: Int, _ text: String) {
            send(GatewayReply(status: status, body: Bytes(text.utf8)), to: head, context)
        }
        defer { discardBody() }
        guard connections.allows(head) else { return finish(403, "this host name or origin may not use the gateway\n") }
        if HTTPPipeline.isLast(head) {
            guard head.headers.first(name: "upgrade")?.lowercased() != "websocket" else {
                return http.upgrade(after: head, context, inPlaceOf: self) { context.close(promise: nil) }
            }
            http.goOn(context.pipeline.syncOperations)
        }
        if let refusal { return send(refusal, to: head, context) }
        guard head.method == .POST else {
            return finish(200, head.method == .GET ? "Firetower gateway. Send JSON-RPC by POST or WebSocket.\n" : "")
        }
        let request: Bytes = body
        (body, lastCall) = ([], head)
        serve(request, on: context.eventLoop) { self.send($0, to: head, context) }
    }

    /// - Parameter body: Its bytes are reserved.
    func serve(_ body: Bytes, on loop: any EventLoop, then send: @escaping (GatewayReply) -> Void) {
        deadline = nil
        connections.serve(body, from: nil, on: loop) { [self] reply in
            deadline = .now() + connections.limits.idleTimeout
            send(reply)
        }
    }

    static func head(of reply: GatewayReply, to request: HTTPRequestHead) -> HTTPResponseHead {
        var headers: HTTPHeaders = [
            "content-type": reply.isJSON ? "application/json" : "text/plain",
            "content-length": String(reply.body.count),
        ]
        // The header counts whole seconds.
        if let pause = reply.retryAfter {
            headers.add(name: "retry-after", value: String((pause.wholeMilliseconds + 999) / 1_000))
        }
        if reply.status != 403, let origin = request.headers.first(name: "origin") {
            headers.add(name: "access-control-allow-origin", value: origin)
            headers.add(name: "access-control-allow-headers", value: "*")
            headers.add(name: "access-control-expose-headers", value: "retry-after")
        }
        if !request.isKeepAlive { headers.add(name: "connection", value: "close") }
        return HTTPResponseHead(version: .http1_1, status: .init(statusCode: reply.status), headers: headers)
    }

    private func send(_ reply: GatewayReply, to request: HTTPRequestHead, _ context: ChannelHandlerContext) {
        guard context.channel.isActive else { return }
        deadline = .now() + connections.limits.idleTimeout
        context.write(wrapOutboundOut(.head(Self.head(of: reply, to: request))), promise: nil)
        let content = ByteBuffer(bytes: reply.body.prefix(reply.sentByteCount))
        guard reply.isTruncated || !request.isKeepAlive else {
            context.write(wrapOutboundOut(.body(.byteBuffer(content))), promise: nil)
            return context.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
        }
        context.writeAndFlush(wrapOutboundOut(.body(.byteBuffer(content)))).whenComplete {
            [channel = context.channel] _ in
            channel.close(promise: nil)
        }
    }

    /// The connection is broken, or the client does not speak HTTP. There is nobody to tell.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}
