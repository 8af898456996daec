import ChainAccess
import EthRPC
import JSON
import RPCServer
import ShardAgents
import Synchronization

/// Tells subscribers and polling filters of the router's new blocks and logs, and of logs that a rollback has removed.
final class RouterFeed: NotificationSource {
    let limits = RPCLimits()
    let subscriptions: Subscriptions<Topic>
    let filters = Filters(limits: RPCLimits())
    private let sink = Mutex<NotificationSink?>(nil)

    init() { subscriptions = Subscriptions(limits: limits) }

    func start(_ sink: NotificationSink) -> any NotificationSource {
        self.sink.withLock { $0 = sink }
        return self
    }

    func stop() { sink.withLock { $0 = nil } }

    var wantsHeads: Bool { subscriptions.all.contains { if case .heads = $0.topic { true } else { false } } }

    /// - Parameter header: For the subscribers to heads.
    func announce(_ block: RouterBlock, header: JSONValue?) { publish(.added(FeedBlock(block, header: header))) }

    func retract(_ blocks: ArraySlice<RouterBlock>) {
        for block in blocks where block.hasLogs { publish(.removed(FeedBlock(block, header: nil))) }
    }

    private func publish(_ event: FeedEvent) {
        filters.publish(event)
        guard let sink = sink.withLock({ $0 }) else { return }
        var batch = NotificationBatch(to: sink)
        for subscription in subscriptions.all {
            for result in subscription.topic.results(of: event, isSubscription: true) {
                batch.add([subscription]) { $0.value(result) }
            }
        }
        batch.handOver()
    }
}

extension FeedBlock {
    fileprivate init(_ block: RouterBlock, header: JSONValue?) {
        self.init(height: block.summary.height, hash: block.summary.hash, header: header) { block.logs(where: $0) }
    }
}
