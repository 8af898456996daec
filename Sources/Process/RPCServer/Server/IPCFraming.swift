import NIOCore
import NIOWebSocket

/// Lets `WebSocketHandler` serve a Unix socket as geth's IPC does: requests follow each other without a separator, and
/// each response ends with a newline.
final class IPCFraming: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = WebSocketFrame
    typealias OutboundIn = WebSocketFrame
    typealias OutboundOut = ByteBuffer

    private let bytesMax: Int
    /// The request so far, and where its last byte is in the JSON.
    private var request: ByteBuffer = ByteBuffer()
    private var depth: Int = 0
    private var isInString: Bool = false
    private var isEscaped: Bool = false

    init(bytesMax: Int) { self.bytesMax = bytesMax }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        for byte in Self.unwrapInboundIn(data).readableBytesView {
            let isEmpty: Bool = request.readableBytes == 0
            if isEmpty, byte <= UInt8(ascii: " ") { continue }
            guard request.readableBytes < bytesMax else {
                request = ByteBuffer()
                return context.fireErrorCaught(NIOWebSocketError.invalidFrameLength)
            }
            request.writeInteger(byte)
            if endsRequest(byte) { passRequest(context) }
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed, request.readableBytes > 0 { passRequest(context) }
        context.fireUserInboundEventTriggered(event)
    }

    private func passRequest(_ context: ChannelHandlerContext) {
        let whole: ByteBuffer = request
        (request, depth, isInString, isEscaped) = (ByteBuffer(), 0, false, false)
        receive(.text, whole, context)
    }

    /// What is not an object or an array ends with its line, and gets a parse error. So does a line that ends in a string.
    private func endsRequest(_ byte: UInt8) -> Bool {
        if depth == 0 || isInString, byte == UInt8(ascii: "\n") { return true }
        if isInString {
            (isInString, isEscaped) = (
                isEscaped || byte != UInt8(ascii: "\""), !isEscaped && byte == UInt8(ascii: "\\")
            )
            return false
        }
        switch byte {
        case UInt8(ascii: "\""): isInString = true
        case UInt8(ascii: "{"), UInt8(ascii: "["): depth += 1
        case UInt8(ascii: "}"), UInt8(ascii: "]"):
            depth -= 1
            return depth <= 0
        default: break
        }
        return false
    }

    private func receive(_ opcode: WebSocketOpcode, _ data: ByteBuffer, _ context: ChannelHandlerContext) {
        let frame: WebSocketFrame = WebSocketFrame(fin: true, opcode: opcode, maskKey: [0, 0, 0, 0], data: data)
        context.fireChannelRead(Self.wrapInboundOut(frame))
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        let frame: WebSocketFrame = Self.unwrapOutboundIn(data)
        guard frame.opcode == .text else {
            // The kernel reports a local peer that has gone.
            if frame.opcode == .ping { receive(.pong, frame.data, context) }
            promise?.succeed()
            return
        }
        context.write(Self.wrapOutboundOut(frame.data), promise: nil)
        context.write(Self.wrapOutboundOut(ByteBuffer(string: "\n")), promise: promise)
    }
}
