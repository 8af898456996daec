import HTTPHeads
import NIOCore
import NIOHTTP1
import Primitives

/// Stands before the decoder, and serves calls that repeat the head of the one before without decoding or encoding heads.
///
/// It must know that no request is half read or unanswered. So it serves only while each read brings exactly one call, after
/// the response to the last, and steps aside for good at anything else.
final class HTTPShortcut: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = ByteBuffer

    private let service: HTTPService
    /// Nil once it has stepped aside.
    private var handler: HTTPHandler?
    private var call: RepeatedCall?
    private var isServing: Bool = false
    /// What has arrived behind the call that is being served. No further read starts until it is passed on.
    private var held: [NIOAny] = []
    private var owesRead: Bool = false

    init(service: HTTPService, to handler: HTTPHandler) { (self.service, self.handler) = (service, handler) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isServing else { return held.append(data) }
        guard let handler, handler.isIdle, context.channel.isWritable else {
            handler = nil
            return context.fireChannelRead(data)
        }
        let bytes = Self.unwrapInboundIn(data)
        if let call, let body = call.request.body(of: bytes) {
            if service.handler?.isREST == false, let head = handler.lastCall {
                isServing = true
                return handler.passOn(body, with: head) { self.send($0, to: head, usually: call.response, context) }
            }
            guard service.handler == nil, let json = handler.answerAtOnce(body) else {
                return context.fireChannelRead(data)
            }
            return context.writeAndFlush(Self.wrapOutboundOut(call.response.message(with: json)), promise: nil)
        }
        context.fireChannelRead(data)
        call = handler.lastCall.flatMap { head in
            let response: HTTPResponseHead = service.responseHead(to: head, .json(.ok, ByteBuffer()), closes: false)
            return RepeatedCall(bytes, decodedAs: head, response: response)
        }
        if call == nil { self.handler = nil }
    }

    private func send(
        _ answer: HTTPAnswer, to request: HTTPRequestHead, usually usual: RepeatedHead, _ context: ChannelHandlerContext
    ) {
        let isUsual: Bool = answer.status == .ok && answer.headers.isEmpty && answer.contentType == "application/json"
        guard let head = isUsual ? usual : RepeatedHead(service.responseHead(to: request, answer, closes: false)) else {
            preconditionFailure("a plain call has a plain response")
        }
        var message: ByteBuffer = head.message(with: answer.body)
        if let length = answer.truncatedLength {
            message.moveWriterIndex(to: message.writerIndex - answer.body.readableBytes + length)
            return context.writeAndFlush(Self.wrapOutboundOut(message)).whenComplete { [channel = context.channel] _ in
                channel.close(promise: nil)
            }
        }
        // A large response keeps its place until the client has it.
        let written: EventLoopPromise<Void>? = answer.place.map { _ in context.eventLoop.makePromise() }
        written?.futureResult.whenComplete { [place = answer.place] _ in withExtendedLifetime(place) {} }
        context.writeAndFlush(Self.wrapOutboundOut(message), promise: written)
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
