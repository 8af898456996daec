internal import Primitives
internal import Synchronization
internal import Waiting

/// How far the nodes of a large network have come while they start. They share the machine, so the progress of any one
/// is a reason to keep waiting for all.
final class StartProgress: Sendable {
    private struct Seen {
        /// The most that it has had, so that a link that keeps breaking is no progress.
        var links: UInt64 = 0
        var isReady: Bool = false
    }

    private static let reportInterval: Duration = .seconds(5)

    private let count: Int
    private let nodes: Mutex<[String: Seen]> = Mutex([:])

    /// Nil for a small network.
    init?(nodes count: Int) {
        guard count > NetworkSize.smallMax else { return nil }
        self.count = count
    }

    /// Between two requests to one node. Together they stay at 200 a second.
    var pollInterval: Duration { .milliseconds(5 * count) }

    func note(_ node: String, links: UInt64) {
        nodes.withLock { $0[node, default: Seen()].links = max(links, $0[node]?.links ?? 0) }
    }

    func noteReady(_ node: String) { nodes.withLock { $0[node, default: Seen()].isReady = true } }

    var line: String {
        let seen: [Seen] = nodes.withLock { Array($0.values) }
        let links: UInt64 = seen.reduce(0) { $0 + $1.links } / 2
        return "\(seen.count) of \(count) nodes respond, with at least \(links.counted("link")); "
            + "\(seen.count(where: \.isReady)) have the block"
    }

    /// Reports `line` until the task is cancelled.
    func reporting(to report: @Sendable @escaping (String) -> Void) -> Task<Void, Never> {
        // The interval paces the output. No result depends on it.
        Task { while await Poll(every: Self.reportInterval).next() { report(line) } }
    }
}
