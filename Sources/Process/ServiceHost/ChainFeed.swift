package import Chain
package import EthRPC
package import JSON
package import Primitives
package import RPCServer
import Synchronization

// Filters and subscriptions for a service that stands in front of nodes, such as the gateway and the shards' router.

/// A block as filters and subscriptions see it.
package struct FeedBlock: Sendable {
    package let height: Height
    package let hash: Hash32
    /// For the subscribers to heads.
    fileprivate let header: JSONTree?
    fileprivate let logs: @Sendable (_ isWanted: (Log) -> Bool) -> [JSONTree]

    package init(
        height: Height, hash: Hash32, header: JSONTree?, logs: @escaping @Sendable ((Log) -> Bool) -> [JSONTree]
    ) {
        (self.height, self.hash, self.header, self.logs) = (height, hash, header, logs)
    }
}

package enum FeedEvent: Sendable {
    case added(FeedBlock)
    /// By a rollback.
    case removed(FeedBlock)
    /// The hashes of transactions.
    case pending([JSONTree])
}

package enum FeedTopic: Sendable {
    case heads
    /// With the filter as the client has written it.
    case logs(LogFilter, JSONValue)
    case pendingTransactions

    /// - Parameter method: `eth_subscribe`, or one that creates a filter.
    package init(_ method: String, _ arguments: Arguments) throws(RPCError) {
        let isSubscription: Bool = method == "eth_subscribe"
        switch isSubscription ? try arguments.read(0, textArgument) : method {
        case "newHeads", "eth_newBlockFilter": self = .heads
        case "logs", "eth_newFilter":
            let json: JSONValue = isSubscription ? arguments[1] ?? [:] : try arguments.required(0)
            self = .logs(try Arguments(values: [json]).read(0, LogFilter.init), json)
        case "newPendingTransactions", "eth_newPendingTransactionFilter":
            guard try arguments.flag(isSubscription ? 1 : 0) != true else {
                throw .invalidParameters("only the hashes of pending transactions are available here")
            }
            self = .pendingTransactions
        case let name: throw .unknownSubscription(name, in: "eth")
        }
    }

    /// As `eth_subscribe` takes it.
    package var name: String {
        switch self {
        case .heads: "newHeads"
        case .logs: "logs"
        case .pendingTransactions: "newPendingTransactions"
        }
    }

    package var isAboutPool: Bool { if case .pendingTransactions = self { true } else { false } }

    package func results(of event: FeedEvent, isSubscription: Bool) -> [JSONTree] {
        func logs(of block: FeedBlock, _ filter: LogFilter) -> [JSONTree] {
            filter.part(from: LogPlace(height: block.height), through: block.height) == nil
                ? [] : block.logs(filter.matches)
        }
        return switch (self, event) {
        case (.heads, .added(let block)): isSubscription ? block.header.map { [$0] } ?? [] : [.string(block.hash.hex)]
        case (.logs(let filter, _), .added(let block)): logs(of: block, filter)
        case (.logs(let filter, _), .removed(let block)): logs(of: block, filter).map { $0.setting(["removed": true]) }
        case (.pendingTransactions, .pending(let hashes)): hashes
        default: []
        }
    }
}

/// The filters that clients poll.
package final class PollingFilters: Sendable {
    private struct Filter {
        let topic: FeedTopic
        /// Since the last poll.
        var changes: [JSONTree] = []
        var polledAt: ContinuousClock.Instant = .now
    }

    private let limits = RPCLimits()
    private let filters = Mutex<[UInt256: Filter]>([:])

    package init() {}

    package static func randomID() -> UInt256 {
        UInt256(limbs: .random(in: .min ... .max), .random(in: 1 << 60 ... .max), 0, 0)
    }

    package var topics: [FeedTopic] { filters.withLock { $0.values.map(\.topic) } }

    package func publish(_ event: FeedEvent) {
        filters.withLock { filters in
            for (id, filter) in filters {
                filters[id]?.changes += filter.topic.results(of: event, isSubscription: false)
                // Its owner gets "filter not found", and so learns that it has missed something.
                let isFull: Bool = filters[id]?.changes.count ?? 0 > limits.filterChangesMax
                if isFull || .now - filter.polledAt > limits.filterLifetime { filters[id] = nil }
            }
        }
    }

    package func install(_ topic: FeedTopic) throws(RPCError) -> JSONTree {
        let id: UInt256 = Self.randomID()
        try filters.withLock { filters throws(RPCError) in
            guard filters.count < limits.filtersMax else {
                throw .server("too many filters: the limit is \(limits.filtersMax.grouped)")
            }
            filters[id] = Filter(topic: topic)
        }
        return .string(id.quantity)
    }

    package func uninstall(_ id: UInt256) -> Bool { filters.withLock { $0.removeValue(forKey: id) != nil } }

    package func removeAll() { filters.withLock { $0 = [:] } }

    package func takeChanges(of id: UInt256) throws(RPCError) -> [JSONTree] {
        try filters.withLock { filters throws(RPCError) in
            guard let filter = filters[id] else { throw .server("filter not found") }
            filters[id] = Filter(topic: filter.topic)
            return filter.changes
        }
    }

    package func logFilter(_ id: UInt256) throws(RPCError) -> (filter: LogFilter, json: JSONValue) {
        try filters.withLock { filters throws(RPCError) in
            guard case .logs(let filter, let json) = filters[id]?.topic else { throw .server("filter not found") }
            filters[id]?.polledAt = .now
            return (filter, json)
        }
    }
}
