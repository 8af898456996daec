import FaultCatalog
import Incidents
import Primitives

/// The orders to misbehave that a node was given, and what became of them.
struct OrderBook: Sendable {
    typealias Turn = (height: Height, round: UInt64)

    struct Entry: Sendable {
        var injection: Injection
        var record: InjectionRecord
        /// Cancelling sets it to zero, even if the turn has begun.
        var retriesLeft: Int
    }

    /// Orders that wait for their height.
    static let aheadMax = 64
    /// Orders that are settled and kept for whoever asks.
    static let settledMax = 64
    /// The finished turns that are kept of a repeating injection, so that it does not displace the others. The first one
    /// stays, because it marks the start.
    static let turnsMax: Int = 8

    /// Orders whose height is yet to be sealed, also those that are settled by now.
    private(set) var ahead: [Injection] = []
    /// Every order that is not forgotten, oldest first.
    private(set) var entries: [Entry] = []
    /// Counts the changes that a host must store.
    private(set) var revision: UInt64 = 0

    var isFull: Bool { ahead.count >= Self.aheadMax }

    func orders(at height: Height) -> [Injection] { ahead.filter { $0.height == height } }

    func isWaiting(_ order: Injection) -> Bool {
        entries.contains { $0.injection == order && $0.record.status == .waiting }
    }

    /// Returns whether the order is new and there is room for it.
    mutating func take(_ order: Injection, at node: Address, in era: UInt64) -> Bool {
        guard !isFull, !isWaiting(order) else { return false }
        // A client could not tell a cancelled order from this one, which repeats it.
        entries.removeAll {
            $0.record.miss != nil && $0.injection.id == order.id && $0.injection.fault == order.fault
                && $0.injection.height == order.height
        }
        let turns: [Int] = entries.indices.filter {
            order.repeats && entries[$0].injection.id == order.id && entries[$0].record.status != .waiting
        }
        if turns.count >= Self.turnsMax { entries.remove(at: turns[1]) }
        entries.append(Entry(injection: order, record: order.record(at: node, in: era), retriesLeft: order.retriesMax))
        revision += 1
        return true
    }

    /// Keeps an order until its height is sealed.
    mutating func keep(_ order: Injection) { ahead.append(order) }

    mutating func withdraw(_ order: Injection) {
        ahead.removeAll { $0 == order }
        revision += 1
    }

    /// Changes the height or the slack of an order. A restarted node repeats such moves, so they need not be stored.
    mutating func replace(_ order: Injection, by next: Injection) {
        if let index = ahead.firstIndex(of: order) { ahead[index] = next }
        guard let index = entries.lastIndex(where: { $0.injection == order }) else { return }
        entries[index].injection = next
        entries[index].record.height = next.height
    }

    func entry(of order: Injection) -> Entry? { entries.last { $0.injection == order } }

    func record(of order: Injection) -> InjectionRecord? { entry(of: order)?.record }

    mutating func update(_ order: Injection, _ change: (inout InjectionRecord) -> Void) {
        guard let index = entries.lastIndex(where: { $0.injection == order }) else { return }
        change(&entries[index].record)
        revision += 1
    }

    /// Notes what became of an order; the first outcome stands. Returns whether this is it.
    ///
    /// - Parameter turn: Where it was applied.
    mutating func settle(
        _ order: Injection, _ status: InjectionRecord.Status, at turn: Turn? = nil, hasProposed: Bool = false
    ) -> Bool {
        guard let index = entries.firstIndex(where: { $0.injection == order && $0.record.status == .waiting }) else {
            return false
        }
        entries[index].record.status = status
        entries[index].record.appliedHeight = turn?.height
        entries[index].record.appliedRound = turn?.round
        revision += 1
        if case .missed = status { entries[index].record.hasProposed = hasProposed }
        let settled: [Int] = entries.indices.filter { entries[$0].record.status != .waiting }
        if settled.count > Self.settledMax { entries.remove(at: settled[0]) }
        return true
    }

    mutating func cancelRetries(of id: UInt64?) {
        for index in entries.indices where id == nil || entries[index].injection.id == id {
            entries[index].retriesLeft = 0
        }
    }

    mutating func setMatches(_ matches: [String: Int], of order: Injection) {
        guard let index = entries.lastIndex(where: { $0.injection == order }) else { return }
        entries[index].record.matches = matches.mapValues { UInt64($0) }
    }

    /// `height` is sealed.
    mutating func forget(through height: Height) { ahead.removeAll { $0.height <= height } }
}
