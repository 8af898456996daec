import NIOCore
import NIOHTTP1
import NIOPosix
import NIOWebSocket

/// Takes connections in and puts together what speaks on them.
struct Listener {
    /// Connections that the system holds until they are taken in.
    private static let queuedMax: Int32 = 256

    let loop: any EventLoop
    let service: HTTPService
    let connections: NIOLoopBound<Connections>
    let subscriptions: any SubscriptionRegistry

    /// Listens for HTTP, and for WebSocket where a request asks for it.
    func listen(host: String, port: Int) async throws(RPCServerError) -> any Channel {
        let (service, connections, headers, upgrader) = (service, connections, service.limits.decoding, upgrader)
        return try await bind(host: host, port: port) { channel in
            guard !connections.value.isOverfull else { throw TooManyConnections() }
            let pipeline = channel.pipeline.syncOperations
            let http = HTTPPipeline(limits: headers, upgrader: upgrader)
            let handler = HTTPHandler(service: service, connections: connections.value, http: http)
            try pipeline.addHandler(HTTPShortcut(service: service, to: handler))
            try http.join(pipeline)
            try pipeline.addHandler(handler)
        }
    }

    /// Listens on a Unix socket. It replaces an earlier socket at the path, but no other file.
    func listen(path: String) async throws(RPCServerError) -> any Channel {
        let (service, connections, subscriptions) = (service, connections, subscriptions)
        let server: ServerBootstrap = bootstrap { channel in
            guard !connections.value.isOverfull else { throw TooManyConnections() }
            let pipeline = channel.pipeline.syncOperations
            let counter: FrameByteCounter = FrameByteCounter(connections: connections.value)
            try pipeline.addHandler(counter)
            try pipeline.addHandler(IPCFraming(bytesMax: service.limits.receivedBytesMax))
            try pipeline.addHandler(
                WebSocketHandler(
                    service: service, connections: connections.value, subscriptions: subscriptions, undecoded: counter,
                    access: service.policy.anonymous))
        }
        do {
            return try await server.bind(unixDomainSocketPath: path, cleanupExistingSocketFile: true).get()
        } catch {
            throw .cannotListenAt(path: path, reason: listenFailure(error))
        }
    }

    private var upgrader: NIOWebSocketServerUpgrader {
        let (service, connections, subscriptions) = (service, connections, subscriptions)
        return NIOWebSocketServerUpgrader(
            maxFrameSize: service.limits.receivedBytesMax, automaticErrorHandling: false,
            // Whether it may be was decided when the request came.
            shouldUpgrade: { channel, head in
                channel.eventLoop.makeSucceededFuture(service.handshakeHeaders(to: head))
            },
            upgradePipelineHandler: { channel, head in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    let counter = FrameByteCounter(connections: connections.value)
                    let decoder = try pipeline.handler(type: ByteToMessageHandler<WebSocketFrameDecoder>.self)
                    try pipeline.addHandler(counter, position: .before(decoder))
                    try pipeline.addHandler(
                        WebSocketHandler(
                            service: service, connections: connections.value, subscriptions: subscriptions,
                            undecoded: counter, access: service.policy.access(of: head)))
                }
            })
    }

    private func bind(
        host: String, port: Int, _ configure: @escaping @Sendable (any Channel) throws -> Void
    ) async throws(RPCServerError) -> any Channel {
        do {
            return try await bootstrap(configure)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .bind(host: host, port: port).get()
        } catch {
            throw .cannotListen(host: host, port: port, reason: listenFailure(error))
        }
    }

    private func bootstrap(_ configure: @escaping @Sendable (any Channel) throws -> Void) -> ServerBootstrap {
        ServerBootstrap(group: loop)
            .serverChannelOption(.backlog, value: Self.queuedMax)
            // `nc -N` and `socat` close their sending side, and then wait for the responses.
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(OrderlyClose())
                    try configure(channel)
                }
            }
    }
}

extension RPCLimits {
    fileprivate var decoding: NIOHTTPDecoderLimitConfiguration {
        var decoder = NIOHTTPDecoderLimitConfiguration()
        decoder.maxHeaderFieldSize = headerBytesMax
        decoder.maxHeaderListSize = headerBytesMax
        decoder.maxHeaderFieldCount = headerFieldsMax
        return decoder
    }
}

/// The cause of a failed bind, without the name of the NIO function or error case.
private func listenFailure(_ error: any Error) -> String {
    switch error {
    case let error as IOError:
        // NIO's format is "<reason>: <strerror>) (errno: <code>)".
        let text = IOError(errnoCode: error.errnoCode, reason: "").description
        return String(text.drop { !$0.isLetter }.prefix { $0 != ")" && $0 != "(" })
    case is UnixDomainSocketPathWrongType: return "a file that is not a socket has this name"
    case SocketAddressError.unixDomainSocketPathTooLong: return "the path is too long for a socket"
    case is SocketAddressError, is SocketAddressError.UnknownHost: return "the host name cannot be resolved"
    default: return "\(error)"
    }
}

/// There is no room left to tell a connection that there are too many: it is closed as it comes.
private struct TooManyConnections: Error {}
