import Chain
import ChainAccess
import EthRPC
import JSON
import Primitives
import RPCServer
import ShardAgents
import Synchronization

/// Tells subscribers and polling filters of the router's new blocks and logs, and of logs that a rollback has removed.
final class RouterFeed: NotificationSource {
    enum Topic: Sendable {
        case heads
        case logs(LogFilter)
    }

    private struct Filter {
        let topic: Topic
        /// Since the last poll.
        var changes: [JSONTree] = []
        var polledAt: ContinuousClock.Instant = .now
    }

    let limits = RPCLimits()
    let subscriptions: Subscriptions<Topic>
    private let sink = Mutex<NotificationSink?>(nil)
    private let filters = Mutex<[UInt256: Filter]>([:])

    init() { subscriptions = Subscriptions(limits: limits) }

    func start(_ sink: NotificationSink) -> any NotificationSource {
        self.sink.withLock { $0 = sink }
        return self
    }

    func stop() { sink.withLock { $0 = nil } }

    var wantsHeads: Bool { subscriptions.all.contains { if case .heads = $0.topic { true } else { false } } }

    /// - Parameter header: For the subscribers to heads.
    func announce(_ block: RouterBlock, header: JSONTree?) {
        publish { topic, isSubscription in
            guard case .logs(let filter) = topic else {
                return isSubscription ? header.map { [$0] } ?? [] : [.string(block.summary.hash.hex)]
            }
            return filter.covers(block) ? block.logs(where: filter.matches) : []
        }
    }

    func retract(_ blocks: ArraySlice<RouterBlock>) {
        publish { topic, _ in
            guard case .logs(let filter) = topic else { return [] }
            return blocks.filter(filter.covers).flatMap { $0.logs(where: filter.matches) }
                .map { $0.setting(["removed": true]) }
        }
    }

    private func publish(_ results: (Topic, _ isSubscription: Bool) -> [JSONTree]) {
        filters.withLock { filters in
            for (id, filter) in filters {
                filters[id]?.changes += results(filter.topic, false)
                // Its owner gets "filter not found", and so learns that it has missed something.
                let isFull: Bool = filters[id]?.changes.count ?? 0 > limits.filterChangesMax
                if isFull || .now - filter.polledAt > limits.filterLifetime { filters[id] = nil }
            }
        }
        guard let sink = sink.withLock({ $0 }) else { return }
        var batch = NotificationBatch(to: sink)
        for subscription in subscriptions.all {
            for result in results(subscription.topic, true) {
                batch.add([subscription]) { $0.value(JSONValue(result)) }
            }
        }
        batch.handOver()
    }

    // MARK: Filters

    func install(_ topic: Topic) throws(RPCError) -> JSONTree {
        let id = UInt256(limbs: .random(in: .min ... .max), .random(in: 1 << 60 ... .max), 0, 0)
        try filters.withLock { filters throws(RPCError) in
            guard filters.count < limits.filtersMax else {
                throw .server("too many filters: the limit is \(limits.filtersMax.grouped)")
            }
            filters[id] = Filter(topic: topic)
        }
        return .string(id.quantity)
    }

    func uninstall(_ id: UInt256) -> Bool { filters.withLock { $0.removeValue(forKey: id) != nil } }

    /// - Parameter takesChanges: Whether the changes are returned and forgotten.
    func poll(_ id: UInt256, takesChanges: Bool) throws(RPCError) -> (topic: Topic, changes: [JSONTree]) {
        try filters.withLock { filters throws(RPCError) in
            guard let filter = filters[id] else { throw .server("filter not found") }
            filters[id] = Filter(topic: filter.topic, changes: takesChanges ? [] : filter.changes)
            return (filter.topic, filter.changes)
        }
    }
}

extension LogFilter {
    fileprivate func covers(_ block: RouterBlock) -> Bool {
        part(from: LogPlace(height: block.summary.height), through: block.summary.height) != nil
    }
}
