internal import HTTPHeads
import JSON
import NIOCore
import NIOPosix
internal import Platform
package import Primitives
import Synchronization
import Waiting

/// Where a server listens and who may call it.
package struct ServerOptions: Sendable {
    let http: (host: String, port: Int)
    /// A second port, which users know as the one for WebSocket.
    let webSocket: (host: String, port: Int)?
    let access: HTTPAccess
    let policy: AccessPolicy
    /// Further addresses for the same, and a Unix socket.
    package var others: [Endpoint] = []
    package var ipcPath: String?

    package init(
        http: (host: String, port: Int), webSocket: (host: String, port: Int)?, hostNames: [String], origins: [String],
        policy: AccessPolicy
    ) {
        (self.http, self.webSocket, self.policy) = (http, webSocket, policy)
        access = HTTPAccess(hostNames: hostNames + HTTPAccess.machineNames(listeningOn: http.host), origins: origins)
    }
}

/// Why the server does not run.
public enum RPCServerError: Error, CustomStringConvertible {
    case cannotListen(host: String, port: Int, reason: String)
    case cannotListenAt(path: String, reason: String)

    public var description: String {
        switch self {
        case .cannotListen(let host, let port, let reason): "JSON-RPC cannot listen on \(host):\(port): \(reason)"
        case .cannotListenAt(let path, let reason): "JSON-RPC cannot listen at \(path): \(reason)"
        }
    }
}

/// The JSON-RPC server: HTTP/1.1 on one event loop of its own, method bodies on a few worker threads.
public final class RPCServer: Sendable {
    /// The port that it listens on.
    public let port: Int
    /// The port besides that is known for WebSocket, if there is one.
    public let webSocketPort: Int?

    /// Nil if the server runs on the loop of its handler.
    private let group: MultiThreadedEventLoopGroup?
    private let listeners: [any Channel]
    private let service: HTTPService
    private let feed: Mutex<(any NotificationSource)?>
    package let subscriptions: any SubscriptionRegistry
    package let sink: NotificationSink
    private let sweeping: RepeatedTask

    private init(
        group: MultiThreadedEventLoopGroup?, http: any Channel, webSocket: (any Channel)?, others: [any Channel],
        listener: Listener, startFeed: (NotificationSink) -> (any NotificationSource)?
    ) {
        let connections: NIOLoopBound<Connections> = listener.connections
        (self.group, service, subscriptions) = (group, listener.service, listener.subscriptions)
        sink = NotificationSink(loop: listener.loop, connections: connections)
        feed = Mutex(startFeed(sink))
        listeners = [http] + (webSocket.map { [$0] } ?? []) + others
        port = http.localAddress?.port ?? 0
        webSocketPort = webSocket?.localAddress?.port
        sweeping = listener.loop.scheduleRepeatedTask(initialDelay: .seconds(1), delay: .seconds(1)) { _ in
            connections.value.sweep(at: .now())
        }
    }

    /// Listens and answers until `stop`.
    ///
    /// - Parameters:
    ///   - handler: Gets the requests, if there is one. `dispatcher` then supplies only the limits.
    ///   - startFeed: Called once the server listens. The server stops the feed that it returns.
    package static func start(
        _ options: ServerOptions, dispatcher: Dispatcher, handler: RequestHandler? = nil, status: any ServerStatus,
        subscriptions: any SubscriptionRegistry = Subscriptions<Never>(limits: RPCLimits()),
        startFeed: (NotificationSink) -> (any NotificationSource)? = { _ in nil }
    ) async throws(RPCServerError) -> RPCServer {
        let limits = dispatcher.limits
        HTTPDecoderTypes.resolve()
        let group: MultiThreadedEventLoopGroup? = handler == nil ? MultiThreadedEventLoopGroup(numberOfThreads: 1) : nil
        guard let loop = handler?.loop ?? group?.next() else {
            preconditionFailure("a server has a handler or a group")
        }
        let connections: NIOLoopBound<Connections>
        do {
            connections = try await loop.submit { NIOLoopBound(Connections(limits: limits), eventLoop: loop) }.get()
        } catch {
            throw .cannotListen(host: options.http.host, port: options.http.port, reason: "\(error)")
        }
        let service = HTTPService(
            access: options.access, policy: options.policy, limits: limits, handler: handler,
            reporter: Reporter(
                status: status, dispatcher: dispatcher, load: { await currentLoad(of: connections, on: loop) }))
        let listener = Listener(loop: loop, service: service, connections: connections, subscriptions: subscriptions)
        do throws(RPCServerError) {
            let http = try await listener.listen(host: options.http.host, port: options.http.port)
            var webSocket: (any Channel)?
            if let (host, port) = options.webSocket {
                webSocket = try await listener.listen(host: host, port: port)
            }
            var others: [any Channel] = []
            for other in options.others { others.append(try await listener.listen(host: other.host, port: other.port)) }
            if let path = options.ipcPath { others.append(try await listener.listen(path: path)) }
            return RPCServer(
                group: group, http: http, webSocket: webSocket, others: others, listener: listener, startFeed: startFeed
            )
        } catch {
            await service.workers?.stop()
            // The error to report is the one that prevented the start.
            try? await group?.shutdownGracefully()
            throw error
        }
    }

    /// What the event loop has to do, at this moment.
    var load: ServerLoad {
        get async { await currentLoad(of: sink.connections, on: sink.loop) }
    }

    /// Requests that are being answered hold up the end for so long at most.
    private static let answersDeadline = Duration.seconds(2)

    /// Keeps its ports and connections, but holds queries and refuses other requests until `resume`. It is called for a
    /// request, and waits for the others that are being answered.
    package func suspend(because reason: String) async {
        let refusing: [RPCMethod] = service.dispatcher.table.map { method in
            RPCMethod(method.description, .immediate { _, _ throws(RPCError) in throw .server(reason) })
        }
        let dispatcher: Dispatcher = Dispatcher(refusing, limits: service.limits)
        service.current.withLock { ($0.dispatcher, $0.suspension) = (dispatcher, reason) }
        await feed.withLock { $0 }?.stop()
        // These counters send no event when they change.
        _ = await Poll(every: .milliseconds(5), atMost: Self.answersDeadline).until {
            await load.waiting <= 1 + service.heldCount.load(ordering: .relaxed)
        }
    }

    /// Serves another chain to the same connections and subscriptions.
    ///
    /// - Parameter startFeed: Also gets the stopped feed of the previous chain.
    package func resume(
        dispatcher: Dispatcher, status: any ServerStatus,
        startFeed: (NotificationSink, (any NotificationSource)?) -> any NotificationSource
    ) {
        let started: any NotificationSource = startFeed(sink, feed.withLock { $0 })
        feed.withLock { $0 = started }
        service.current.withLock { ($0.dispatcher, $0.status, $0.suspension) = (dispatcher, status, nil) }
        service.resumptions.notify()
    }

    /// Stops listening, closes every connection and ends the threads.
    public func stop() async {
        sweeping.cancel()
        await feed.withLock { $0.take() }?.stop()
        // These fail only if the socket or the loop is closed already.
        for listener in listeners { try? await listener.close().get() }
        try? await sink.loop.submit { [sink] in sink.connections.value.closeAll() }.get()
        guard let group, let workers = service.workers else { return }
        // Requests that are being answered speak to the node, and then to this loop: both must be there.
        _ = await Task {
            await Poll(every: .milliseconds(5), atMost: Self.answersDeadline).until { await load.waiting == 0 }
        }.value
        await workers.stop()
        // This fails only if the threads have ended already.
        try? await group.shutdownGracefully()
    }
}

private func currentLoad(of connections: NIOLoopBound<Connections>, on loop: any EventLoop) async -> ServerLoad {
    // A loop that has ended has no load.
    (try? await loop.submit { connections.value.load }.get()) ?? ServerLoad()
}
