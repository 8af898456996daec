import Chain
package import Primitives

/// The latest logs that each filter or subscription has delivered. After a rollback their blocks can no longer be read,
/// and the client must get these logs again with `removed: true`.
package struct DeliveredLogs: Sendable {
    /// Bytes that are kept for one client. This also bounds the removed logs in one response.
    static let bytesPerClientMax = 8 << 20
    /// Bytes that are kept for all clients together. Beyond that, the client with the most loses its older half.
    static let bytesMax = 64 << 20

    private struct History {
        /// In the order of the chain.
        var logs: ArraySlice<PlacedLog> = []
        var bytes = 0
        /// Every log that was delivered from this place on is still in `logs`.
        var completeFrom = LogPlace(height: 0)

        mutating func forgetOldest(downTo limit: Int) {
            while bytes > limit, let oldest = logs.popFirst() {
                bytes -= oldest.weight
                completeFrom = LogPlace(height: oldest.place.height, logIndex: oldest.logIndex + 1)
            }
        }
    }

    /// By the id of the filter or subscription.
    private var histories: [UInt256: History] = [:]
    private(set) var bytes = 0

    package init() {}

    /// The logs that `client` has received from `place` on, oldest first; nil if some of them are forgotten.
    package func logs(of client: UInt256, from place: LogPlace) -> [PlacedLog]? {
        guard let history = histories[client] else { return [] }
        guard history.completeFrom <= place else { return nil }
        return history.logs.reversed().prefix { $0.place >= place }.reversed()
    }

    /// Records that `client` has received `log`, which must come after all that it has.
    package mutating func append(_ log: PlacedLog, to client: UInt256) {
        change(client) { history in
            history.logs.append(log)
            history.bytes += log.weight
            history.forgetOldest(downTo: Self.bytesPerClientMax)
        }
        while bytes > Self.bytesMax, let largest = histories.max(by: { $0.value.bytes < $1.value.bytes })?.key {
            change(largest) { history in
                history.forgetOldest(downTo: history.bytes / 2)
                // A slice keeps the memory of the elements that it has dropped.
                history.logs = Array(history.logs)[...]
            }
        }
    }

    /// Records that the logs of `client` from `place` on have been reported as removed.
    package mutating func retract(from place: LogPlace, of client: UInt256) {
        change(client) { history in
            while let last = history.logs.last, last.place >= place {
                history.bytes -= history.logs.removeLast().weight
            }
            history.completeFrom = min(history.completeFrom, place)
        }
    }

    mutating func remove(_ client: UInt256) {
        bytes -= histories.removeValue(forKey: client)?.bytes ?? 0
    }

    /// Forgets every client that is not among `clients`.
    package mutating func keep(only clients: Set<UInt256>) {
        for client in histories.keys.filter({ !clients.contains($0) }) { remove(client) }
    }

    private mutating func change(_ client: UInt256, _ body: (inout History) -> Void) {
        var history = histories.removeValue(forKey: client) ?? History()
        bytes -= history.bytes
        body(&history)
        bytes += history.bytes
        histories[client] = history
    }
}

extension PlacedLog {
    /// An upper bound on the bytes of its JSON, which is larger than the log is in memory.
    fileprivate var weight: Int { 1_024 + 2 * log.data.count }
}
