import NIOCore
import NIOHTTP1

/// Stands before the decoder, and answers calls that repeat the head of the one before and need no worker. Decoding, judging
/// and encoding heads is most of what such a call costs.
///
/// It must know that no request is half read. So it serves only while each read brings exactly one call, and steps aside for
/// good at anything else.
final class HTTPShortcut: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let service: HTTPService
    /// Nil once it has stepped aside.
    private var handler: HTTPHandler?
    private var head: RepeatedHead?

    init(service: HTTPService, to handler: HTTPHandler) { (self.service, self.handler) = (service, handler) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let handler, handler.isIdle, context.channel.isWritable else {
            handler = nil
            return context.fireChannelRead(data)
        }
        let bytes = Self.unwrapInboundIn(data)
        if let head, let body = head.body(of: bytes) {
            guard let json = handler.answerAtOnce(body) else { return context.fireChannelRead(data) }
            return context.writeAndFlush(Self.wrapOutboundOut(head.answer(with: json)), promise: nil)
        }
        context.fireChannelRead(data)
        head = handler.lastCall.flatMap { call in
            RepeatedHead(
                bytes, decodedAs: call, answer: service.responseHead(to: call, .json(.ok, ByteBuffer()), closes: false))
        }
        if head == nil { self.handler = nil }
    }
}
