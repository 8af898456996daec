public import EthRPC
public import RPCServer

extension RPCServer {
    /// Listens and answers until `stop`.
    ///
    /// - Parameters:
    ///   - events: Where the node tells what happens; nothing ever does on one that nobody publishes to.
    ///   - testnet: Faults on purpose; nil where the manifest does not allow them, and then
    ///     the `testnet_*` methods do not exist.
    public static func start(
        _ configuration: RPCConfiguration, chain: any ChainReader, node: any NodeService,
        events: EventHub = EventHub(), testnet: (any TestnetService)? = nil
    ) async throws(RPCServerError) -> RPCServer {
        let context = RPCContext(configuration: configuration, chain: chain, node: node, events: events)
        var options = ServerOptions(
            http: (configuration.host, configuration.port),
            webSocket: configuration.webSocketPort.map { (configuration.webSocketHost, $0) },
            hostNames: configuration.hostNames, origins: configuration.origins, policy: configuration.policy)
        (options.others, options.ipcPath) = (configuration.otherEndpoints, configuration.ipcPath)
        return try await start(
            options, dispatcher: Dispatcher(context, testnet: testnet),
            status: NodeStatusReports(context: context, webSocketPort: configuration.webSocketPort),
            subscriptions: context.subscriptions, startFeed: { context.startFeed($0, after: nil) })
    }

    /// Makes a suspended server serve this chain. Its addresses and limits stay as they were.
    package func resume(
        _ configuration: RPCConfiguration, chain: any ChainReader, node: any NodeService, events: EventHub,
        testnet: (any TestnetService)?
    ) {
        var configuration: RPCConfiguration = configuration
        configuration.subscriptions = subscriptions as? Subscriptions<Topic>
        let context = RPCContext(configuration: configuration, chain: chain, node: node, events: events)
        resume(
            dispatcher: Dispatcher(context, testnet: testnet),
            status: NodeStatusReports(context: context, webSocketPort: configuration.webSocketPort),
            startFeed: context.startFeed)
    }
}

extension RPCContext {
    fileprivate func startFeed(_ sink: NotificationSink, after previous: (any NotificationSource)?)
        -> any NotificationSource
    {
        let feed: EventFeed = EventFeed(context: self, sink: sink)
        if let previous = previous as? EventFeed { feed.takeOver(from: previous) }
        feed.begin(reading: events)
        if previous != nil { events.publish(.head(chain.headHeight)) }
        return feed
    }
}
