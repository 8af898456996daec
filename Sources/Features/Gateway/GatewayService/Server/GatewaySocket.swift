import NIOCore
import NIOWebSocket
import Primitives
import RPCServer
import Synchronization

/// A client's WebSocket, as the gateway writes to it.
final class GatewaySocket: Sendable {
    private let channel: any Channel
    private let silentUntil = Mutex<ContinuousClock.Instant?>(nil)

    fileprivate init(_ channel: any Channel) { self.channel = channel }

    var isOpen: Bool { channel.isActive }
    var isSilent: Bool { silentUntil.withLock { $0.map { .now < $0 } ?? false } }

    /// What would have been sent in that time is lost.
    func silence(for duration: Duration) { silentUntil.withLock { $0 = .now + duration } }

    /// Without a close frame.
    func close() { channel.close(promise: nil) }

    func send(_ message: Bytes) { send(.text, ByteBuffer(bytes: message)) }

    /// A client that has fallen too far behind is disconnected.
    fileprivate func send(_ opcode: WebSocketOpcode, _ content: ByteBuffer) {
        guard channel.isWritable else { return close() }
        guard !isSilent else { return }
        channel.writeAndFlush(WebSocketFrame(fin: true, opcode: opcode, data: content), promise: nil)
    }
}

/// Reads the messages of one WebSocket.
final class GatewaySocketHandler: ChannelInboundHandler {
    typealias InboundIn = WebSocketFrame

    private let connections: GatewayConnections
    private let socket: GatewaySocket
    private var openCount: Int = 0

    /// Requests of one connection that wait for their responses.
    private static let openCountMax: Int = 1_024

    init(_ connections: GatewayConnections, _ channel: any Channel) {
        (self.connections, socket) = (connections, GatewaySocket(channel))
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame: WebSocketFrame = unwrapInboundIn(data)
        switch frame.opcode {
        case .text, .binary: serve(Bytes(frame.unmaskedData.readableBytesView), on: context.eventLoop)
        case .ping: socket.send(.pong, frame.unmaskedData)
        case .pong: return
        default:
            socket.send(.connectionClose, ByteBuffer(bytes: frame.unmaskedData.readableBytesView.prefix(2)))
            socket.close()
        }
    }

    private func serve(_ message: Bytes, on loop: any EventLoop) {
        guard openCount < Self.openCountMax, connections.reserve(message.count) else {
            return socket.send(GatewayRequest(message).reply(.busy).body)
        }
        openCount += 1
        connections.serve(message, from: socket, on: loop) { [self] reply in
            openCount -= 1
            if reply.status != GatewayReply.timedOut.status, !reply.body.isEmpty { socket.send(reply.body) }
        }
    }

    /// The connection is broken, or a frame is invalid or too large.
    func errorCaught(context: ChannelHandlerContext, error: any Error) { socket.close() }
}
