package import NIOCore
import NIOHTTP1
import NIOPosix
package import NIOWebSocket
import Network
package import Primitives

/// A WebSocket to a node, which sends one request and receives everything that follows.
package final class WebSocketStream: ChannelInboundHandler {
    package typealias InboundIn = WebSocketFrame

    private let request: Bytes
    private let receive: (Bytes?) -> Void
    private var channel: (any Channel)?
    private var isClosed: Bool = false
    private var hasReceived: Bool = false

    private static let (messageBytesMax, framesMax): (Int, Int) = (32 << 20, 1_024)
    private static let responseTimeout: TimeAmount = .seconds(10)

    /// - Parameter receive: Gets each message on `loop`, and nil once the connection has ended or has failed to open.
    package init(
        to address: RPCAddress, on loop: any EventLoop, sending request: Bytes, receive: @escaping (Bytes?) -> Void
    ) {
        (self.request, self.receive) = (request, receive)
        let bound: NIOLoopBound<WebSocketStream> = NIOLoopBound(self, eventLoop: loop)
        ClientBootstrap(group: loop)
            .channelInitializer { channel in loop.makeCompletedFuture { try bound.value.configure(channel, address) } }
            .connect(host: address.endpoint.host, port: address.endpoint.port)
            .assumeIsolated().whenComplete { [self] outcome in
                guard case .success(let opened) = outcome else { return receive(nil) }
                channel = opened
                opened.closeFuture.assumeIsolated().whenComplete { _ in receive(nil) }
                if isClosed { close() }
                loop.assumeIsolated().scheduleTask(in: Self.responseTimeout) { if !self.hasReceived { self.close() } }
            }
    }

    private func configure(_ channel: any Channel, _ address: RPCAddress) throws {
        let bound: NIOLoopBound<WebSocketStream> = NIOLoopBound(self, eventLoop: channel.eventLoop)
        let (pipeline, opener) = (channel.pipeline.syncOperations, Opener(address))
        let upgrader = NIOWebSocketClientUpgrader(maxFrameSize: Self.messageBytesMax) { channel, _ in
            channel.eventLoop.makeCompletedFuture {
                let aggregator = NIOWebSocketFrameAggregator(
                    minNonFinalFragmentSize: 0, maxAccumulatedFrameCount: Self.framesMax,
                    maxAccumulatedFrameSize: Self.messageBytesMax)
                try channel.pipeline.syncOperations.addHandlers(aggregator, bound.value)
            }
        }
        try pipeline.addHTTPClientHandlers(
            leftOverBytesStrategy: .forwardBytes,
            withClientUpgrade: ([upgrader], { $0.pipeline.syncOperations.removeHandler(name: "opener", promise: nil) }))
        try pipeline.addHandler(opener, name: "opener")
        if address.isSecure { try WebTLS(host: address.endpoint.host).addHandler(to: pipeline) }
    }

    package func close() {
        isClosed = true
        channel?.close(promise: nil)
    }

    package func handlerAdded(context: ChannelHandlerContext) { send(.text, ByteBuffer(bytes: request), context) }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame: WebSocketFrame = Self.unwrapInboundIn(data)
        switch frame.opcode {
        case .text, .binary:
            hasReceived = true
            receive(Bytes(buffer: frame.unmaskedData))
        case .ping: send(.pong, frame.unmaskedData, context)
        case .pong: return
        default: close()
        }
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }

    private func send(_ opcode: WebSocketOpcode, _ data: ByteBuffer, _ context: ChannelHandlerContext) {
        context.writeAndFlush(
            NIOAny(WebSocketFrame(fin: true, opcode: opcode, maskKey: .random(), data: data)), promise: nil)
    }

    /// Sends the handshake. Any response that reaches it is a refusal.
    private final class Opener: ChannelInboundHandler, RemovableChannelHandler {
        typealias InboundIn = HTTPClientResponsePart

        private let address: RPCAddress

        init(_ address: RPCAddress) { self.address = address }

        func channelActive(context: ChannelHandlerContext) { if !address.isSecure { open(context) } }
        func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
            if event is WebTLS.Opened { open(context) }
        }
        func channelRead(context: ChannelHandlerContext, data: NIOAny) { context.close(promise: nil) }
        func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

        private func open(_ context: ChannelHandlerContext) {
            let headers: HTTPHeaders = HTTPHeaders(asking: address, packed: false)
            let head: HTTPRequestHead = HTTPRequestHead(
                version: .http1_1, method: .GET, uri: address.target, headers: headers)
            context.write(NIOAny(HTTPClientRequestPart.head(head)), promise: nil)
            context.writeAndFlush(NIOAny(HTTPClientRequestPart.end(nil)), promise: nil)
        }
    }
}
