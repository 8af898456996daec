import HTTPHeads
import NIOCore
import NIOHTTP1

/// Stands before the decoder, and answers calls that repeat the head of the one before and need no worker.
///
/// It must know that no request is half read. So it serves only while each read brings exactly one call, and steps aside for
/// good at anything else.
final class HTTPShortcut: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let service: HTTPService
    /// Nil once it has stepped aside.
    private var handler: HTTPHandler?
    private var call: RepeatedCall?

    init(service: HTTPService, to handler: HTTPHandler) { (self.service, self.handler) = (service, handler) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let handler, handler.isIdle, context.channel.isWritable else {
            handler = nil
            return context.fireChannelRead(data)
        }
        let bytes = Self.unwrapInboundIn(data)
        if let call, let body = call.request.body(of: bytes) {
            guard let json = handler.answerAtOnce(body) else { return context.fireChannelRead(data) }
            return context.writeAndFlush(Self.wrapOutboundOut(call.response.message(with: json)), promise: nil)
        }
        context.fireChannelRead(data)
        call = handler.lastCall.flatMap { head in
            let response: HTTPResponseHead = service.responseHead(to: head, .json(.ok, ByteBuffer()), closes: false)
            return RepeatedCall(bytes, decodedAs: head, response: response)
        }
        if call == nil { self.handler = nil }
    }
}
