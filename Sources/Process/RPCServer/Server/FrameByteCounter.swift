import NIOCore

/// Counts what the decoder after it holds of a frame that is not whole, against the budget for bodies.
final class FrameByteCounter: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    private let connections: Connections
    private var held = 0
    private var discards = false

    init(connections: Connections) {
        self.connections = connections
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !discards else { return }
        let size = Self.unwrapInboundIn(data).readableBytes
        guard connections.reserve(size) else { return context.close(promise: nil) }
        held += size
        context.fireChannelRead(data)
    }

    /// A frame is whole: what the decoder may hold now came with its last bytes, and is little.
    func frameCame() {
        connections.release(held)
        held = 0
    }

    /// From now on what comes is thrown away: nobody waits for a frame any more.
    func discard() {
        discards = true
        frameCame()
    }

    func handlerRemoved(context: ChannelHandlerContext) { frameCame() }
}
