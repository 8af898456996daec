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

    init(_ address: RPCAddress, _ options: RPCClientOptions, on loop: any EventLoop) {
        (self.address, self.options, self.loop) = (address, options, loop)
    }

    func send(_ exchange: HTTPExchange) {
        let (endpoint, timeout, promise) = (address.endpoint, options.timeout, exchange.promise)
        let deadline = loop.scheduleTask(in: TimeAmount(timeout)) {
            promise.fail(RPCClientError.timedOut(endpoint, after: timeout))
        }
        promise.futureResult.assumeIsolated().whenComplete { _ in
            deadline.cancel()
            self.forget(exchange)
        }
        waiting.append(exchange)
        serve()
    }

    /// Drops what is left of an exchange whose promise was kept, or broken.
    private func forget(_ exchange: HTTPExchange) {
        let place = exchange.place
        exchange.place = .settled
        switch place {
        case .waiting: waiting.removeAll { $0 === exchange }
        case .carried(let connection): connection.abandon()
        case .settled: break
        }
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
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .connectTimeout(TimeAmount(options.timeout))
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    let pipeline = channel.pipeline.syncOperations
                    try pipeline.addHTTPClientHandlers()
                    try bound.value.tls?.addHandler(to: pipeline)
                    try pipeline.addHandler(HTTPConnection(address, options, of: bound.value))
                }
            }
            .connect(host: address.endpoint.host, port: address.endpoint.port)
            .assumeIsolated().whenComplete { outcome in self.hasConnected(outcome, age) }
    }

    private func hasConnected(_ outcome: Result<any Channel, any Error>, _ age: Int) {
        openingCount -= 1
        switch outcome {
        case .success(let channel):
            guard age == self.age else { return channel.close(promise: nil) }
            if let connection = try? channel.pipeline.syncOperations.handler(type: HTTPConnection.self) {
                connections.append(connection)
            }
            serve()
        case .failure(let error):
            // Others may still serve those who wait.
            guard age == self.age, connections.isEmpty, openingCount == 0 else { return }
            failWaiting(.unreachable(address.endpoint, reason: error.readableDescription))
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
                (lost.isRepeated, lost.place) = (true, .waiting)
                waiting.prepend(lost)
            } else {
                lost.place = .settled
                lost.promise.fail(error)
            }
        } else if case .unreachable = error, connections.isEmpty, openingCount == 0 {
            failWaiting(error)
        }
        serve()
    }

    private func failWaiting(_ error: RPCClientError) {
        let failed = waiting
        waiting.removeAll()
        for exchange in failed {
            exchange.place = .settled
            exchange.promise.fail(error)
        }
    }

    /// Ends all connections, and what they carry. The next exchange opens another.
    func close() {
        age += 1
        failWaiting(.closed(address.endpoint))
        for connection in connections { connection.close() }
    }
}
