import NIOCore
import NIOHTTP1
import NIOWebSocket

/// What speaks HTTP/1.1 on one connection before its `HTTPHandler`, and what becomes of it where a client offers to
/// speak something else. Lives on the connection's event loop.
final class HTTPPipeline {
    private typealias Decoder = ByteToMessageHandler<HTTPRequestDecoder>

    private let limits: NIOHTTPDecoderLimitConfiguration
    private let upgrader: NIOWebSocketServerUpgrader
    private let encoder = HTTPResponseEncoder()
    private let queue = HTTPServerPipelineHandler()
    private let validator = NIOHTTPResponseHeadersValidator()
    private var decoder: Decoder

    init(limits: NIOHTTPDecoderLimitConfiguration, upgrader: NIOWebSocketServerUpgrader) {
        (self.limits, self.upgrader) = (limits, upgrader)
        decoder = Self.decoder(limits)
    }

    private static func decoder(_ limits: NIOHTTPDecoderLimitConfiguration) -> Decoder {
        ByteToMessageHandler(HTTPRequestDecoder(leftOverBytesStrategy: .forwardBytes, limitConfiguration: limits))
    }

    func join(_ pipeline: ChannelPipeline.SynchronousOperations) throws {
        try pipeline.addHandlers([encoder, decoder, queue, validator])
    }

    /// Whether the decoder stops behind `head`, since what follows may be another protocol: HTTP/2 after Java's
    /// "Upgrade: h2c", or a tunnel.
    static func isLast(_ head: HTTPRequestHead) -> Bool {
        if head.method == .CONNECT { return true }
        return head.headers.contains(name: "upgrade")
            && head.headers[canonicalForm: "connection"].contains { $0.lowercased() == "upgrade" }
    }

    /// The offer is not taken, and HTTP goes on (RFC 9110, 7.8): a new decoder begins with what the last one has left.
    ///
    /// - Precondition: The request after which the decoder stops has come to its end.
    func goOn(_ pipeline: ChannelPipeline.SynchronousOperations) {
        let next = Self.decoder(limits)
        // Only a pipeline that is no more takes no handler.
        guard (try? pipeline.addHandler(next, position: .after(decoder))) != nil else { return }
        pipeline.removeHandler(decoder, promise: nil)
        decoder = next
    }

    /// Answers a handshake, and gives the connection to WebSocket in place of `handler`.
    ///
    /// - Parameter failed: Called where the handshake is none after all; HTTP goes on.
    func upgrade(
        after head: HTTPRequestHead, _ context: ChannelHandlerContext, inPlaceOf handler: any RemovableChannelHandler,
        failed: @escaping () -> Void
    ) {
        upgrader.buildUpgradeResponse(channel: context.channel, upgradeRequest: head, initialResponseHeaders: [:])
            .assumeIsolated().whenComplete { answer in
                guard case .success(let headers) = answer else { return failed() }
                let response = HTTPResponseHead(version: .http1_1, status: .switchingProtocols, headers: headers)
                context.writeAndFlush(HTTPHandler.wrapOutboundOut(.head(response)), promise: nil)
                let pipeline = context.pipeline.syncOperations
                pipeline.removeHandler(self.encoder, promise: nil)
                let joined = self.upgrader.upgrade(context: context, upgradeRequest: head)
                for old in [self.validator, self.queue, handler] as [any RemovableChannelHandler] {
                    pipeline.removeHandler(old, promise: nil)
                }
                // Last, since it gives what has come behind the handshake to whoever stands next.
                pipeline.removeHandler(self.decoder, promise: nil)
                let channel = context.channel
                joined.whenFailure { _ in channel.close(promise: nil) }
            }
    }
}
