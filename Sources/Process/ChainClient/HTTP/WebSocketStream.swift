package import NIOCore
import NIOPosix
import Network
package import Primitives

/// A WebSocket to a node, which sends one request and receives everything that follows.
package final class WebSocketStream: ChannelInboundHandler {
    package typealias InboundIn = ByteBuffer

    private let request: Bytes
    private let receive: (Bytes?) -> Void
    private var channel: (any Channel)?
    private var isClosed: Bool = false
    private var hasReceived: Bool = false

    private static let messageBytesMax: Int = 32 << 20
    private static let responseTimeout: TimeAmount = .seconds(10)

    /// - Parameter receive: Gets each message on `loop`, and nil once the connection has ended or has failed to open.
    package init(
        to address: RPCAddress, on loop: any EventLoop, sending request: Bytes, receive: @escaping (Bytes?) -> Void
    ) {
        (self.request, self.receive) = (request, receive)
        let address: RPCAddress = address.overWebSocket
        let bound: NIOLoopBound<WebSocketStream> = NIOLoopBound(self, eventLoop: loop)
        ClientBootstrap(group: loop)
            .channelInitializer { channel in loop.makeCompletedFuture { try bound.value.configure(channel, address) } }
            .connect(host: address.firstHop.host, port: address.firstHop.port)
            .assumeIsolated().whenComplete { [self] outcome in
                guard case .success(let opened) = outcome else { return receive(nil) }
                channel = opened
                opened.closeFuture.assumeIsolated().whenComplete { _ in receive(nil) }
                if isClosed { close() }
                loop.assumeIsolated().scheduleTask(in: Self.responseTimeout) { if !self.hasReceived { self.close() } }
            }
    }

    private func configure(_ channel: any Channel, _ address: RPCAddress) throws {
        let pipeline: ChannelPipeline.SynchronousOperations = channel.pipeline.syncOperations
        try WebSocketMessages.add(to: pipeline, for: address, bytesMax: Self.messageBytesMax)
        try HTTPHandshake.addTunnel(
            to: pipeline, for: address, tls: address.isSecure ? WebTLS(host: address.endpoint.host) : nil)
        try pipeline.addHandler(self)
    }

    package func close() {
        isClosed = true
        channel?.close(promise: nil)
    }

    package func channelActive(context: ChannelHandlerContext) {
        context.writeAndFlush(NIOAny(ByteBuffer(bytes: request)), promise: nil)
    }

    package func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        hasReceived = true
        receive(Bytes(buffer: Self.unwrapInboundIn(data)))
    }

    package func errorCaught(context: ChannelHandlerContext, error: any Error) { close() }
}
