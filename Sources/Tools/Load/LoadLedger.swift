internal import Configuration
package import Primitives
internal import Synchronization

/// What became of each transaction of a load: written by senders and observers at the same time.
package final class LoadLedger: Sendable {
    package typealias Instant = ContinuousClock.Instant

    private struct State {
        var sentAt: [Instant?]
        /// At the observer that is responsible.
        var includedAt: [Instant?]
        /// At whichever observer was first: what counts where the responsible node is down.
        var sightedAt: [Instant?]
        var sentCount = 0
        var includedCount = 0
        var sightedCount = 0
        var lastIncluded: Instant?
        var refusals: [String: Int] = [:]
        var unreadable: [String: Int] = [:]
        var blocks: [Height: Hash32] = [:]
        var hasRolledBack: Bool = false
    }

    private let indexes: [Hash32: Int]
    private let state: Mutex<State>

    package init(_ hashes: [Hash32]) {
        indexes = [Hash32: Int](hashes.enumerated().map { ($1, $0) }, uniquingKeysWith: { first, _ in first })
        state = Mutex(
            State(
                sentAt: [Instant?](repeating: nil, count: hashes.count),
                includedAt: [Instant?](repeating: nil, count: hashes.count),
                sightedAt: [Instant?](repeating: nil, count: hashes.count)))
    }

    /// Transaction `index` has left for a node. Sent again after a refusal, it keeps its first time.
    func sent(_ sent: [Int], at now: Instant) {
        state.withLock { state in
            for index in sent where state.sentAt[index] == nil {
                state.sentAt[index] = now
                state.sentCount += 1
            }
        }
    }

    func refused(_ reason: String) {
        state.withLock { $0.refusals[reason, default: 0] += 1 }
    }

    /// A request to a node failed as a whole.
    func failed(_ reason: String) {
        state.withLock { $0.unreadable[reason, default: 0] += 1 }
    }

    /// A node has shown this block. Where another was seen at its height, the chain has gone back.
    func saw(_ block: Hash32, at height: Height) {
        state.withLock { state in
            if let other = state.blocks.updateValue(block, forKey: height), other != block {
                state.hasRolledBack = true
            }
        }
    }

    /// A block with these transactions can be read at an observing node.
    ///
    /// - Parameter counts: Whether the observer is responsible for transaction `index`.
    func included(_ hashes: [Hash32], at now: Instant, counts: (Int) -> Bool) {
        state.withLock { state in
            for hash in hashes {
                guard let index = indexes[hash], state.sentAt[index] != nil else { continue }
                if state.sightedAt[index] == nil {
                    state.sightedAt[index] = now
                    state.sightedCount += 1
                    state.lastIncluded = now
                }
                guard counts(index), state.includedAt[index] == nil else { continue }
                state.includedAt[index] = now
                state.includedCount += 1
                state.lastIncluded = now
            }
        }
    }

    /// Sent, and in no block that any node has shown.
    package var outstanding: Int { state.withLock { $0.sentCount - $0.sightedCount } }

    /// In a block, but not yet at the node at which it is to be seen.
    package var unconfirmed: Int { state.withLock { $0.sightedCount - $0.includedCount } }

    /// What was sent and is in no block, where a node has failed: it may have had some of it alone.
    package var perhapsLost: [Int] {
        state.withLock { state in
            guard !state.unreadable.isEmpty else { return [] }
            return state.sentAt.indices.filter { state.sentAt[$0] != nil && state.sightedAt[$0] == nil }
        }
    }

    /// The outcome of a load that began at `start`.
    package func report(from start: Instant) -> LoadReport {
        state.withLock { state in
            var latencies: [Duration] = []
            latencies.reserveCapacity(state.sightedCount)
            for index in state.sentAt.indices {
                guard let sent = state.sentAt[index] else { continue }
                if let end = state.includedAt[index] ?? state.sightedAt[index] { latencies.append(end - sent) }
            }
            return LoadReport(
                sent: state.sentCount, included: state.sightedCount,
                elapsed: (state.lastIncluded ?? start) - start, latencies: Percentiles(latencies),
                refusals: state.refusals, failures: state.unreadable, hasRolledBack: state.hasRolledBack)
        }
    }
}

/// The outcome of a load.
public struct LoadReport: Sendable {
    /// Transactions that a node was given, and those that were seen in a block.
    public let sent, included: Int
    /// Of those included, the transfers that moved nothing; counted for tokens, where such a thing can be.
    public package(set) var failedCount = 0
    /// Why fewer transfers a second came through than were asked for, and what to do; nil where as many did.
    public package(set) var shortfall: String?
    /// From the first send to the last inclusion.
    public let elapsed: Duration
    /// From send to the moment when another node had the block and its receipts.
    public let latencies: Percentiles
    /// Refusals by text; a transaction refused for want of room is sent again and can occur here more than once.
    public let refusals: [String: Int]
    /// Requests that failed as a whole, by text.
    public let failures: [String: Int]
    /// Whether the chain has left blocks that the load had seen.
    public let hasRolledBack: Bool

    public var transfersPerSecond: Double {
        let seconds = elapsed.inSeconds
        return seconds > 0 ? Double(included) / seconds : 0
    }

    public var lines: [String] {
        let tenths = Int((transfersPerSecond * 10).rounded())
        let rate = "\((tenths / 10).grouped).\(tenths % 10)"
        var lines = [
            "sent      \(sent.grouped)",
            "included  \(included.grouped)" + (included < sent ? " (\((sent - included).grouped) missing)" : ""),
            "rate      \(rate) transfers/s over "
                + "\(elapsed.seconds(digits: 1)) s",
            "latency   \(latencies.summary) (send to receipt at another node)",
        ]
        if hasRolledBack {
            lines.append(
                "rollback  the chain was rolled back during the run: transfers in discarded blocks count as included, "
                    + "and later transfers from their senders may be stuck behind a nonce gap")
        }
        if let shortfall { lines.append("slower    \(shortfall)") }
        if failedCount > 0 { lines.append("FAILED    \(failedCount.counted("included transaction")) had no effect") }
        for (reason, count) in refusals.sorted(by: { $0.key < $1.key }) {
            lines.append("rejected  \(count.grouped) x \(reason)")
        }
        for (reason, count) in failures.sorted(by: { $0.key < $1.key }) {
            lines.append("failed    \(count.grouped) x \(reason) (retried)")
        }
        return lines
    }
}
