import NIOCore
import NIOHTTP1
import NIOPosix
import NIOWebSocket
import Primitives
import RPCServer

/// What the connections of one gateway share. It is used on the gateway's event loop.
final class GatewayConnections {
    let gateway: Gateway
    let access: HTTPAccess
    let limits = RPCLimits()
    fileprivate var channels: [ObjectIdentifier: any Channel] = [:]
    /// Of requests that are being received or served.
    private var bodyBytes: Int = 0

    fileprivate init(_ gateway: Gateway, access: HTTPAccess) { (self.gateway, self.access) = (gateway, access) }

    func allows(_ head: HTTPRequestHead) -> Bool {
        let host: String? = head.headers.first(name: "host")
        return access.allows(host: host) && head.headers["origin"].allSatisfy { access.allows(origin: $0, at: host) }
    }

    func reserve(_ count: Int) -> Bool {
        guard bodyBytes + count <= limits.bodyBytesInFlightMax else { return false }
        bodyBytes += count
        return true
    }

    func release(_ count: Int) { bodyBytes -= count }

    /// - Parameter body: Its bytes are reserved, and released with the reply.
    func serve(
        _ body: Bytes, from socket: GatewaySocket?, on loop: any EventLoop,
        then finish: @escaping (GatewayReply) -> Void
    ) {
        let count: Int = body.count
        let bound = NIOLoopBound(
            { (reply: GatewayReply) in
                self.release(count)
                finish(reply)
            }, eventLoop: loop)
        gateway.assumeIsolated { $0.accept(body, from: socket) { bound.value($0) } }
    }
}

/// Accepts HTTP and WebSocket on one port. The nodes' server cannot be used: it never sends a broken response.
struct GatewayServer: Sendable {
    private let listener: any Channel
    private let connections: NIOLoopBoundBox<GatewayConnections>

    private static let connectionsMax: Int = 1_024
    private static let backlog: Int32 = 256

    init(for gateway: Gateway, on loop: any EventLoop, _ settings: Gateway.Settings) async throws(RPCServerError) {
        let access = HTTPAccess(hostNames: settings.hostNames, origins: [])
        let shared = NIOLoopBoundBox.makeBoxSendingValue(GatewayConnections(gateway, access: access), eventLoop: loop)
        let unsentMax: Int = RPCLimits().webSocketBacklogBytesMax
        do {
            listener = try await ServerBootstrap(group: loop)
                .serverChannelOption(.backlog, value: Self.backlog)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
                .childChannelOption(.writeBufferWaterMark, value: .init(low: unsentMax / 2, high: unsentMax))
                .childChannelInitializer { channel in
                    guard shared.value.channels.count < Self.connectionsMax else { return channel.close() }
                    return loop.makeCompletedFuture { try Self.configure(channel, shared) }
                }
                .bind(host: settings.listen.host, port: settings.listen.port).get()
        } catch {
            throw .cannotListen(host: settings.listen.host, port: settings.listen.port, reason: listenFailure(error))
        }
        connections = shared
    }

    var port: Int { listener.localAddress?.port ?? 0 }

    /// - Precondition: It is called on the event loop.
    func close() {
        listener.close(promise: nil)
        for channel in connections.value.channels.values { channel.close(promise: nil) }
    }

    private static func configure(_ channel: any Channel, _ shared: NIOLoopBoundBox<GatewayConnections>) throws {
        let (id, limits) = (ObjectIdentifier(channel), shared.value.limits)
        shared.value.channels[id] = channel
        channel.closeFuture.whenComplete { _ in shared.value.channels[id] = nil }
        let upgrader = NIOWebSocketServerUpgrader(
            maxFrameSize: limits.bodyBytesMax, automaticErrorHandling: false,
            shouldUpgrade: { channel, _ in channel.eventLoop.makeSucceededFuture([:]) },
            upgradePipelineHandler: { channel, _ in
                channel.eventLoop.makeCompletedFuture {
                    let aggregator = NIOWebSocketFrameAggregator(
                        minNonFinalFragmentSize: 0, maxAccumulatedFrameCount: limits.webSocketFramesMax,
                        maxAccumulatedFrameSize: limits.bodyBytesMax)
                    try channel.pipeline.syncOperations.addHandlers(
                        aggregator, GatewaySocketHandler(shared.value, channel))
                }
            })
        let http = HTTPPipeline(limits: limits.decoding, upgrader: upgrader)
        let handler = GatewayHTTPHandler(shared.value, http)
        try channel.pipeline.syncOperations.addHandler(GatewayShortcut(to: handler))
        try http.join(channel.pipeline.syncOperations)
        try channel.pipeline.syncOperations.addHandler(handler)
    }
}
