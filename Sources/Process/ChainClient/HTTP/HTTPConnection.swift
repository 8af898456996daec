internal import NIOCore
internal import NIOHTTP1
internal import NIOWebSocket
internal import Network
internal import Primitives

/// One keep-alive connection: the end of its pipeline. It carries one exchange at a time.
final class HTTPConnection: ChannelInboundHandler {
    typealias InboundIn = HTTPClientResponsePart
    typealias OutboundOut = HTTPClientRequestPart

    let shortcut = ExchangeShortcut()
    private let address: RPCAddress
    private let answerBytesMax: Int
    private let headers: HTTPHeaders
    private let connections: HTTPConnections
    private var context: ChannelHandlerContext?
    private(set) var exchange: HTTPExchange?
    private var head: HTTPResponseHead?
    private var body = Bytes()
    /// Why the connection ends, where more is known than that it does.
    private var failure: RPCClientError?
    /// Whether the server is there, and is who it should be.
    private(set) var isOpen = false
    private var isEnding = false
    /// What the server has sent instead of opening a WebSocket.
    private(set) var handshakeResponse: HTTPResponseHead?
    /// When a handshake that has not ended is given up.
    let openingDeadline: NIODeadline
    /// Whether it has carried an exchange. Then the server may have closed it since, unheard by us.
    private var isUsed = false

    init(_ address: RPCAddress, _ options: RPCClientOptions, of connections: HTTPConnections) {
        (self.address, self.connections) = (address, connections)
        answerBytesMax = options.answerBytesMax
        openingDeadline = .now() + TimeAmount(options.timeout)
        headers = HTTPHeaders(asking: address, packed: options.takesPacked)
    }

    var isIdle: Bool { isOpen && !isEnding && exchange == nil }

    func handlerAdded(context: ChannelHandlerContext) { self.context = context }
    func handlerRemoved(context: ChannelHandlerContext) { self.context = nil }

    func channelActive(context: ChannelHandlerContext) {
        if !address.isSecure || address.isWebSocket { open() }
        context.fireChannelActive()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event is WebTLS.Opened { open() }
        context.fireUserInboundEventTriggered(event)
    }

    private func open() {
        isOpen = true
        connections.hasOpened(self)
    }

    func close() {
        isEnding = true
        context?.close(promise: nil)
    }

    func closeUnlessOpen(_ error: RPCClientError) {
        guard !isOpen else { return }
        failure = failure ?? error
        close()
    }

    /// Gives up the exchange that it carries. Answers come in order, so nothing else can follow.
    func abandon() {
        exchange = nil
        close()
    }

    /// - Precondition: The connection is idle.
    func carry(_ exchange: HTTPExchange) {
        precondition(context != nil, "an idle connection is in a pipeline")
        self.exchange = exchange
        let question: ServerQuestion = exchange.question
        if question.report != nil || !shortcut.send(question.body, for: self) { encode(question) }
    }

    func encode(_ question: ServerQuestion) {
        context?.write(wrapOutboundOut(.head(head(of: question))), promise: nil)
        context?.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(bytes: question.body)))), promise: nil)
        context?.writeAndFlush(wrapOutboundOut(.end(nil)), promise: nil)
    }

    private func head(of question: ServerQuestion) -> HTTPRequestHead {
        var headers = headers
        headers.add(name: "Content-Length", value: String(question.body.count))
        let method: HTTPMethod = question.report != nil && question.body.isEmpty ? .GET : .POST
        var uri: String = question.report ?? address.target
        if let proxy = address.proxy, !address.needsTunnel {
            uri = "http://\(address.host)\(uri)"
            if let authorization = proxy.authorization {
                headers.add(name: "Proxy-Authorization", value: authorization)
            }
        }
        return HTTPRequestHead(version: .http1_1, method: method, uri: uri, headers: headers)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(let head):
            self.head = head
            body = []
            if let count = head.headers.first(name: "Content-Length").flatMap(Int.init), count <= answerBytesMax {
                body.reserveCapacity(count)
            }
        case .body(let piece):
            guard body.count + piece.readableBytes <= answerBytesMax else { return refuseAsTooLarge() }
            body += piece.readableBytesView
        case .end: finish()
        }
    }

    private func refuseAsTooLarge() {
        failure = .answerTooLarge(address.endpoint, limit: answerBytesMax)
        close()
    }

    private func finish() {
        guard let head, let question = exchange?.question else { return close() }
        if question.report == nil { shortcut.remember(self.head(of: question), head) }
        receive(ServerAnswer(head: head, body: body))
    }

    func receive(_ answer: ServerAnswer) {
        guard let exchange else { return close() }
        guard answer.body.count <= answerBytesMax else { return refuseAsTooLarge() }
        (self.exchange, head, body, isUsed) = (nil, nil, [], true)
        if !answer.head.isKeepAlive { close() }
        exchange.completion(.success(answer))
        connections.serve()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch error {
        case HTTPParserError.invalidEOFState, DisconnectReason.closedByPeer: break
        case is HTTPParserError: failure = .malformed(address.endpoint, reason: error.readableDescription)
        case let reason as DisconnectReason where !isOpen:
            failure = .unreachable(address.endpoint, reason: reason.description)
        case let refusal as HTTPHandshake.HandshakeRefusal where !isEnding:
            failure = .unreachable(address.endpoint, reason: refusal.reason)
            handshakeResponse = refusal.response
        case NIOWebSocketError.invalidFrameLength, is NIOWebSocketFrameAggregator.Error:
            failure = .answerTooLarge(address.endpoint, limit: answerBytesMax)
        default: break
        }
        close()
    }

    func channelInactive(context: ChannelHandlerContext) {
        let (lost, endpoint) = (exchange, address.endpoint)
        let mayRepeat = isUsed && head == nil && failure == nil
        exchange = nil
        isEnding = true
        let handshake: String = address.isSecure ? "TLS" : "WebSocket"
        let silence: RPCClientError =
            isOpen
            ? .closed(endpoint)
            : .unreachable(endpoint, reason: "the server closed the connection during the \(handshake) handshake")
        connections.hasEnded(self, failure ?? silence, lost, mayRepeat: mayRepeat)
        context.fireChannelInactive()
    }
}

extension HTTPHeaders {
    /// Those of all requests to `address`.
    init(asking address: RPCAddress, packed: Bool) {
        self.init()
        add(name: "Host", value: address.host)
        // Some services turn away whoever does not say what he is.
        add(name: "User-Agent", value: "firetower")
        add(name: "Content-Type", value: "application/json")
        add(name: "Accept", value: "application/json")
        if packed { add(name: "Accept-Encoding", value: "gzip") }
        for header in address.headers { add(name: header.name, value: header.value) }
    }
}
