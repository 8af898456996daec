package import Chain
package import JSON
package import Primitives

// Filters and subscriptions for a service that stands in front of nodes, such as the gateway and the shards' router.

/// A block as filters and subscriptions see it.
package struct FeedBlock: Sendable {
    package let height: Height
    package let hash: Hash32
    /// For the subscribers to heads.
    fileprivate let header: JSONValue?
    fileprivate let logs: @Sendable (_ isWanted: (Log) -> Bool) -> [JSONValue]

    package init(
        height: Height, hash: Hash32, header: JSONValue?, logs: @escaping @Sendable ((Log) -> Bool) -> [JSONValue]
    ) {
        (self.height, self.hash, self.header, self.logs) = (height, hash, header, logs)
    }
}

package enum FeedEvent: Sendable {
    case added(FeedBlock)
    /// By a rollback.
    case removed(FeedBlock)
    /// The hashes of transactions.
    case pending([JSONValue])
}

extension Topic {
    /// What a client gets for the event: as notifications, or as the changes of a filter.
    package func results(of event: FeedEvent, isSubscription: Bool) -> [JSONValue] {
        func logs(of block: FeedBlock, _ filter: LogFilter) -> [JSONValue] {
            filter.part(from: LogPlace(height: block.height), through: block.height) == nil
                ? [] : block.logs(filter.matches)
        }
        return switch (self, event) {
        case (.heads, .added(let block)): isSubscription ? block.header.map { [$0] } ?? [] : [.string(block.hash.hex)]
        case (.logs(let filter), .added(let block)): logs(of: block, filter)
        case (.logs(let filter), .removed(let block)): logs(of: block, filter).map { $0.setting(["removed": true]) }
        case (.pending, .pending(let hashes)): hashes
        default: []
        }
    }
}
