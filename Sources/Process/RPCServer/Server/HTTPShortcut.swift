import HTTPHeads
import JSON
import NIOCore
import NIOHTTP1
import Primitives

/// Stands before the decoder, and serves calls that repeat the head of the one before without decoding or encoding heads.
///
/// It must know that no request is half read or unanswered. So it serves only while each call arrives after the response to
/// the last, in one read or, as Python sends it, in one for the head and one for the body. At anything else it steps aside
/// for good.
final class HTTPShortcut: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = ByteBuffer

    private let service: HTTPService
    /// Nil once it has stepped aside.
    private var handler: HTTPHandler?
    private var call: RepeatedCall?
    /// A head whose body has not arrived, and whether the decoder has been given it.
    private var start: (head: ByteBuffer, isDecoded: Bool)?
    private var isServing: Bool = false
    /// What has arrived behind the call that is being served. No further read starts until it is passed on.
    private var held: [NIOAny] = []
    private var owesRead: Bool = false
    private var owesEndOfInput: Bool = false

    init(service: HTTPService, to handler: HTTPHandler) { (self.service, self.handler) = (service, handler) }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isServing else { return held.append(data) }
        guard handler != nil else { return context.fireChannelRead(data) }
        var bytes: ByteBuffer = Self.unwrapInboundIn(data)
        if var start = start.take() {
            start.head.writeImmutableBuffer(bytes)
            bytes = start.head
            if start.isDecoded {
                context.fireChannelRead(data)
                return remember(bytes)
            }
        }
        guard let handler, handler.isIdle, context.channel.isWritable else {
            handler = nil
            return context.fireChannelRead(NIOAny(bytes))
        }
        if let call, let body = call.request.body(of: bytes) {
            if !serve(body, usually: call.response, by: handler, context) { context.fireChannelRead(NIOAny(bytes)) }
        } else if let length = call?.request.awaitedLength(after: bytes), length <= bodyBytesMax {
            start = (bytes, false)
            handler.awaitBody()
        } else {
            context.fireChannelRead(NIOAny(bytes))
            remember(bytes)
        }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard !held.isEmpty, event as? ChannelEvent == .inputClosed else {
            return context.fireUserInboundEventTriggered(event)
        }
        owesEndOfInput = true
    }

    private var bodyBytesMax: Int { min(service.limits.inlineBodyBytesMax, service.limits.bodyBytesMax) }

    /// - Parameter bytes: All that the decoder has been given of the current request.
    private func remember(_ bytes: ByteBuffer) {
        guard let head = handler?.lastCall else { return handler = nil }
        let response: HTTPResponseHead = service.responseHead(to: head, .json(.ok, ByteBuffer()), closes: false)
        call = RepeatedCall(bytes, decodedAs: head, response: response)
        guard call == nil else { return }
        if RepeatedHead(head)?.awaitedLength(after: bytes) == nil { handler = nil } else { start = (bytes, true) }
    }

    /// Returns false if the call has to go through the decoder.
    private func serve(
        _ body: Bytes, usually usual: RepeatedHead, by handler: HTTPHandler, _ context: ChannelHandlerContext
    )
        -> Bool
    {
        guard let head = handler.lastCall, service.handler?.isREST != true else { return false }
        guard service.handler == nil else {
            isServing = true
            handler.passOn(body, with: head) { self.send($0, to: head, usually: usual, context) }
            return true
        }
        guard body.count <= bodyBytesMax else { return false }
        switch handler.begin(repeated: body) {
        case .answered(let json): context.writeAndFlush(Self.wrapOutboundOut(usual.message(with: json)), promise: nil)
        case .parsed(let request):
            isServing = true
            handler.work(onRepeated: request, with: head) { self.send($0, to: head, usually: usual, context) }
        }
        return true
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
        written?.futureResult.whenComplete { [place = answer.place] _ in place?.release() }
        context.writeAndFlush(Self.wrapOutboundOut(message), promise: written)
        isServing = false
        guard !held.isEmpty else { return }
        let reads: [NIOAny] = held
        (held, handler) = ([], nil)
        for data in reads { context.fireChannelRead(data) }
        if owesEndOfInput { context.fireUserInboundEventTriggered(ChannelEvent.inputClosed) }
        if owesRead { context.read() }
    }

    func read(context: ChannelHandlerContext) {
        owesRead = !held.isEmpty
        if !owesRead { context.read() }
    }
}
