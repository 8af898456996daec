import NIOCore
import NIOHTTP1
import NIOWebSocket
import Network
import Primitives

/// One HTTP exchange after which the connection carries something else: a proxy's tunnel, or a WebSocket.
///
/// The handlers above it see the channel become active only when the server has agreed.
final class HTTPHandshake: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    struct HandshakeRefusal: Error {
        let reason: String
        /// Set if the response means what it would mean to a POST, as a redirect or a 429 does.
        var response: HTTPResponseHead?
    }

    private let request: String
    private let waitsForTLS: Bool
    /// Returns nil if the server has agreed.
    private let refusal: (HTTPResponseHead) -> HandshakeRefusal?
    private var received: Bytes = []
    private var isDone: Bool = false

    private static let headBytesMax: Int = 64 << 10

    private init(
        _ line: String, _ headers: HTTPHeaders, waitsForTLS: Bool,
        refusal: @escaping (HTTPResponseHead) -> HandshakeRefusal?
    ) {
        request = "\(line) HTTP/1.1\r\n" + headers.map { "\($0.name): \($0.value)\r\n" }.joined() + "\r\n"
        (self.waitsForTLS, self.refusal) = (waitsForTLS, refusal)
    }

    /// Puts what the address needs at the head of a new pipeline: a tunnel, and TLS within it.
    static func addTunnel(to pipeline: ChannelPipeline.SynchronousOperations, for address: RPCAddress, tls: WebTLS?)
        throws
    {
        try tls?.addHandler(to: pipeline)
        guard let proxy = address.proxy, address.needsTunnel else { return }
        var headers: HTTPHeaders = ["Host": address.endpoint.description]
        if let authorization = proxy.authorization { headers.add(name: "Proxy-Authorization", value: authorization) }
        let tunnel: HTTPHandshake = .init("CONNECT \(address.endpoint)", headers, waitsForTLS: false) { head in
            200..<300 ~= head.status.code
                ? nil : .init(reason: "the proxy \(proxy.endpoint) returned HTTP status \(head.status.code)")
        }
        try pipeline.addHandler(tunnel, position: .first)
    }

    static func webSocket(at address: RPCAddress) -> HTTPHandshake {
        // It only makes and checks the keys.
        let keys: NIOWebSocketClientUpgrader = .init { channel, _ in channel.eventLoop.makeSucceededVoidFuture() }
        var headers: HTTPHeaders = .init(asking: address, packed: false)
        headers.add(contentsOf: [("Connection", "Upgrade"), ("Upgrade", "websocket")])
        keys.addCustom(upgradeRequestHeaders: &headers)
        return HTTPHandshake("GET \(address.target)", headers, waitsForTLS: address.isSecure) { head in
            guard head.status != .switchingProtocols || !keys.shouldAllowUpgrade(upgradeResponse: head) else {
                return nil
            }
            return .init(
                reason: "it does not accept a WebSocket: HTTP status \(head.status.code)",
                response: head.status.code >= 300 ? head : nil)
        }
    }

    func channelActive(context: ChannelHandlerContext) {
        if !waitsForTLS { send(context) }
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is WebTLS.Opened { send(context) } else { context.fireUserInboundEventTriggered(event) }
    }

    private func send(_ context: ChannelHandlerContext) {
        context.writeAndFlush(NIOAny(ByteBuffer(string: request)), promise: nil)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !isDone else { return context.fireChannelRead(data) }
        received += Self.unwrapInboundIn(data).readableBytesView
        let end: Range<Int>? = received.firstRange(of: Bytes("\r\n\r\n".utf8))
        guard end != nil || received.count > Self.headBytesMax else { return }
        guard let end, let head = Self.head(String(decoding: received[..<end.lowerBound], as: UTF8.self)) else {
            return context.fireErrorCaught(HandshakeRefusal(reason: "the response to the handshake is not HTTP"))
        }
        if let error = refusal(head) { return context.fireErrorCaught(error) }
        let rest: ByteBuffer = .init(bytes: received[end.upperBound...])
        (isDone, received) = (true, [])
        context.fireChannelActive()
        if rest.readableBytes > 0 { context.fireChannelRead(NIOAny(rest)) }
    }

    private static func head(_ text: String) -> HTTPResponseHead? {
        let lines: [Substring] = text.split(whereSeparator: \.isNewline)
        guard text.hasPrefix("HTTP/1."),
            let status = lines[0].split(separator: " ").dropFirst().first.flatMap({ UInt16($0) })
        else { return nil }
        var head: HTTPResponseHead = .init(version: .http1_1, status: .init(statusCode: Int(status)))
        for parts in lines.dropFirst().map({ $0.split(separator: ":", maxSplits: 1) })
        where parts.count == 2 && parts[0].allSatisfy(\.isASCII) {
            head.headers.add(name: String(parts[0]), value: String(parts[1].drop(while: \.isWhitespace)))
        }
        return head
    }
}
