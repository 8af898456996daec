internal import HTTPHeads
internal import NIOCore
internal import NIOHTTP1
internal import Primitives

/// Stands between a connection's socket and its HTTP encoder and decoder, and bypasses both for a call whose heads repeat
/// those of the call before.
final class ExchangeShortcut: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundIn = IOData
    typealias OutboundOut = ByteBuffer

    private struct Heads {
        let request, response: RepeatedHead
        let decodedResponse: HTTPResponseHead
    }

    private var context: ChannelHandlerContext?
    private var heads: Heads?
    /// Set from a request that has bypassed the encoder until the first bytes of its response.
    private var waiting: HTTPConnection?
    private var discardsWrites: Bool = false

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { (self.context, waiting) = (nil, nil) }

    /// Takes the heads of a call that has gone through the encoder and the decoder.
    func remember(_ request: HTTPRequestHead, _ response: HTTPResponseHead) {
        heads = nil
        guard response.status == .ok, let responseHead = RepeatedHead(response), let requestHead = RepeatedHead(request)
        else { return }
        heads = Heads(request: requestHead, response: responseHead, decodedResponse: response)
    }

    /// - Returns: False if the call has to go through the encoder.
    func send(_ body: Bytes, for connection: HTTPConnection) -> Bool {
        guard let heads, let context else { return false }
        waiting = connection
        context.writeAndFlush(Self.wrapOutboundOut(heads.request.message(with: body)), promise: nil)
        return true
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard let connection = waiting.take() else { return context.fireChannelRead(data) }
        if let heads, let body = heads.response.body(of: Self.unwrapInboundIn(data)) {
            return connection.receive(ServerAnswer(head: heads.decodedResponse, body: body))
        }
        // The decoder accepts a response only after it has seen a request.
        discardsWrites = true
        connection.encode(ServerQuestion(body: []))
        discardsWrites = false
        context.fireChannelRead(data)
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        if discardsWrites { promise?.succeed() } else { context.write(data, promise: promise) }
    }
}
