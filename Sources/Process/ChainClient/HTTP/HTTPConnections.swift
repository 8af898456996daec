internal import HTTPHeads
internal import NIOCore
internal import NIOHTTP1
internal import NIOPosix
internal import Network
internal import Primitives

/// The connections of one client to its server, and the exchanges that wait for one. Used on one event loop.
///
/// Exchanges go out in the order in which they came. A connection opens when there is need of one and stays for the
/// next exchange; one whose exchange was given up is closed, since answers come in order.
final class HTTPConnections {
    private let address: RPCAddress
    private let options: RPCClientOptions
    private let loop: any EventLoop
    private var tls: WebTLS?
    private var waiting = CircularBuffer<HTTPExchange>()
    /// Open ones, and those that are still proving who the server is.
    private var connections: [HTTPConnection] = []
    /// Those that nobody has answered yet.
    private var openingCount = 0
    /// Counts calls of `close`: what was opening then is of no use.
    private var age = 0
    /// Fires at the earliest deadline or before. All exchanges have the same timeout, so a new one never moves it.
    private var timer: Scheduled<Void>?

    init(_ address: RPCAddress, _ options: RPCClientOptions, on loop: any EventLoop) {
        (self.address, self.options, self.loop) = (address, options, loop)
        HTTPDecoderTypes.resolve()
    }

    func send(_ question: ServerQuestion, completion: @escaping (HTTPExchange.Outcome) -> Void) {
        let deadline: NIODeadline = .now() + TimeAmount(options.timeout)
        waiting.append(HTTPExchange(question, deadline: deadline, completion: completion))
        if timer == nil { startTimer(for: deadline) }
        serve()
    }

    private func startTimer(for deadline: NIODeadline) {
        timer = loop.assumeIsolated().scheduleTask(deadline: deadline) { self.failOverdue() }
    }

    private func failOverdue() {
        let now: NIODeadline = .now()
        var overdue: [HTTPExchange] = waiting.filter { $0.deadline <= now }
        waiting.removeAll { $0.deadline <= now }
        for connection in connections {
            guard let exchange = connection.exchange, exchange.deadline <= now else { continue }
            overdue.append(exchange)
            connection.abandon()
        }
        timer = nil
        if let next = (waiting + connections.compactMap(\.exchange)).map(\.deadline).min() { startTimer(for: next) }
        for exchange in overdue { exchange.completion(.failure(.timedOut(address.endpoint, after: options.timeout))) }
    }

    /// Hands waiting exchanges to idle connections, the last used first, and opens more where there is need.
    func serve() {
        while !waiting.isEmpty, let connection = connections.last(where: \.isIdle) {
            connection.carry(waiting.removeFirst())
        }
        let opening = openingCount + connections.count { !$0.isOpen }
        let wanted = min(waiting.count - opening, options.connectionsMax - openingCount - connections.count)
        for _ in 0..<max(0, wanted) { open() }
    }

    private func open() {
        let (address, options, age) = (address, options, age)
        let (bound, isSecure) = (NIOLoopBound(self, eventLoop: loop), address.isSecure)
        if isSecure, tls == nil {
            do throws(NetworkFailure) {
                tls = try WebTLS(host: address.endpoint.host, authorities: options.authorities)
            } catch {
                return failWaiting(.unreachable(address.endpoint, reason: error.description))
            }
        }
        openingCount += 1
        ClientBootstrap(group: loop)
            .resolver(HostLookup(sharing: address.firstHop, on: loop))
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connectTimeout(TimeAmount(options.timeout))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    let connection = HTTPConnection(address, options, of: bound.value)
                    if address.isWebSocket {
                        try WebSocketMessages.add(to: pipeline, for: address, bytesMax: options.answerBytesMax)
                        try pipeline.addHandler(WebSocketExchange())
                    } else {
                        try pipeline.addHandler(connection.shortcut)
                        try pipeline.addHTTPClientHandlers()
                    }
                    try HTTPHandshake.addTunnel(to: pipeline, for: address, tls: bound.value.tls)
                    try pipeline.addHandler(connection)
                }
            }
            .connect(host: address.firstHop.host, port: address.firstHop.port)
            .assumeIsolated().whenComplete { outcome in self.hasConnected(outcome, age) }
    }

    private func hasConnected(_ outcome: Result<any Channel, any Error>, _ age: Int) {
        openingCount -= 1
        switch outcome {
        case .success(let channel):
            guard age == self.age else { return channel.close(promise: nil) }
            if let connection = try? channel.pipeline.syncOperations.handler(type: HTTPConnection.self) {
                connections.append(connection)
                if address.needsTunnel { limitHandshake(of: connection) }
            }
            serve()
        case .failure(let error):
            // Others may still serve those who wait.
            guard age == self.age, connections.isEmpty, openingCount == 0 else { return }
            let hop: String = address.proxy.map { "the proxy \($0.endpoint): " } ?? ""
            failWaiting(.unreachable(address.endpoint, reason: hop + error.readableDescription))
        }
    }

    /// A connection whose handshake hangs would otherwise keep its place for ever.
    private func limitHandshake(of connection: HTTPConnection) {
        let error: RPCClientError = .timedOut(address.endpoint, after: options.timeout)
        loop.assumeIsolated().scheduleTask(deadline: connection.openingDeadline) { [weak connection] in
            connection?.closeUnlessOpen(error)
        }
    }

    func hasOpened(_ connection: HTTPConnection) { serve() }

    /// - Parameters:
    ///   - lost: The exchange that it carried.
    ///   - mayRepeat: Whether the server had closed it before it could see that exchange, by all appearances.
    func hasEnded(_ connection: HTTPConnection, _ error: RPCClientError, _ lost: HTTPExchange?, mayRepeat: Bool) {
        connections.removeAll { $0 === connection }
        if let lost {
            if mayRepeat, options.repeatsLost, !lost.isRepeated {
                lost.isRepeated = true
                waiting.prepend(lost)
            } else {
                lost.completion(.failure(error))
            }
        } else if case .unreachable = error {
            // The other connections serve those who wait. Another one now would be refused in the same way.
            guard connections.isEmpty, openingCount == 0 else { return }
            endWaiting(
                connection.handshakeResponse.map { .success(ServerAnswer(head: $0, body: [])) } ?? .failure(error))
        }
        serve()
    }

    private func failWaiting(_ error: RPCClientError) { endWaiting(.failure(error)) }

    private func endWaiting(_ outcome: HTTPExchange.Outcome) {
        let ended = waiting
        waiting.removeAll()
        for exchange in ended { exchange.completion(outcome) }
    }

    /// Ends all connections, and what they carry. The next exchange opens another.
    func close() {
        age += 1
        failWaiting(.closed(address.endpoint))
        for connection in connections { connection.close() }
        if waiting.isEmpty, connections.allSatisfy({ $0.exchange == nil }) { timer.take()?.cancel() }
    }
}
