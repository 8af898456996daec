import HTTPHeads
import NIOCore
import NIOHTTP1
import Primitives

/// Stands before the decoder, and serves calls that repeat the head of the one before without decoding or encoding heads.
///
/// It must know that no request is half read or unanswered. So it serves only while each read brings exactly one call, after
/// the response to the last, and steps aside for good at anything else.
final class GatewayShortcut: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = ByteBuffer

    /// Nil once it has stepped aside.
    private var handler: GatewayHTTPHandler?
    private var call: RepeatedCall?
    private var isServing: Bool = false
    /// What has arrived behind the call that is being served. No further read starts until it is passed on.
    private var held: [NIOAny] = []
    private var owesRead: Bool = false

    init(to handler: GatewayHTTPHandler) { self.handler = handler }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isServing else { return held.append(data) }
        guard let handler, handler.isIdle, context.channel.isWritable else {
            handler = nil
            return context.fireChannelRead(data)
        }
        let bytes: ByteBuffer = Self.unwrapInboundIn(data)
        if let call, let body = call.request.body(of: bytes), let head = handler.lastCall,
            handler.connections.reserve(body.count)
        {
            isServing = true
            return handler.serve(body, on: context.eventLoop) { reply in
                // The head of the last call is plain, so only the status and the headers of a fault can differ.
                let response: RepeatedHead? =
                    reply.isResult ? call.response : RepeatedHead(GatewayHTTPHandler.head(of: reply, to: head))
                self.send(reply, with: response, context)
            }
        }
        context.fireChannelRead(data)
        call = handler.lastCall.flatMap { head in
            let result = GatewayReply(status: 200, body: Bytes("{}".utf8))
            return RepeatedCall(bytes, decodedAs: head, response: GatewayHTTPHandler.head(of: result, to: head))
        }
        if call == nil { self.handler = nil }
    }

    private func send(_ reply: GatewayReply, with head: RepeatedHead?, _ context: ChannelHandlerContext) {
        guard var message = head?.message(with: reply.body) else {
            preconditionFailure("a plain call has a plain reply")
        }
        guard !reply.isTruncated else {
            message.moveWriterIndex(to: message.writerIndex - reply.body.count + reply.sentByteCount)
            return context.writeAndFlush(Self.wrapOutboundOut(message)).whenComplete { [channel = context.channel] _ in
                channel.close(promise: nil)
            }
        }
        context.writeAndFlush(Self.wrapOutboundOut(message), promise: nil)
        isServing = false
        guard !held.isEmpty else { return }
        let reads: [NIOAny] = held
        (held, handler) = ([], nil)
        for data in reads { context.fireChannelRead(data) }
        if owesRead { context.read() }
    }

    func read(context: ChannelHandlerContext) {
        owesRead = !held.isEmpty
        if !owesRead { context.read() }
    }
}
