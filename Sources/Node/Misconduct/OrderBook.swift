import FaultCatalog
import Incidents
import Primitives

/// The orders to misbehave that a node was given, and what became of them.
struct OrderBook: Sendable {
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
    private(set) var reports: [InjectionReport] = []
    /// Counts the changes that a host must store.
    private(set) var revision: UInt64 = 0

    var isFull: Bool { ahead.count >= Self.aheadMax }

    func orders(at height: Height) -> [Injection] { ahead.filter { $0.height == height } }

    func isWaiting(_ order: Injection) -> Bool { reports.contains { $0.injection == order && $0.status == .waiting } }

    /// Returns whether the order is new and there is room for it.
    mutating func take(_ order: Injection, in era: UInt64) -> Bool {
        guard !isFull, !isWaiting(order) else { return false }
        // A client could not tell a cancelled order from this one, which repeats it.
        reports.removeAll { report in
            guard case .missed = report.status, report.injection.id == order.id else { return false }
            return (report.injection.fault, report.injection.height) == (order.fault, order.height)
        }
        let turns: [Int] = reports.indices.filter {
            order.repeats && reports[$0].injection.id == order.id && reports[$0].status != .waiting
        }
        if turns.count >= Self.turnsMax { reports.remove(at: turns[1]) }
        reports.append(InjectionReport(order))
        reports[reports.count - 1].era = era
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
        if let index = reports.lastIndex(where: { $0.injection == order }) { reports[index].injection = next }
    }

    func report(of order: Injection) -> InjectionReport? { reports.last { $0.injection == order } }

    mutating func update(_ order: Injection, _ change: (inout InjectionReport) -> Void) {
        guard let index = reports.lastIndex(where: { $0.injection == order }) else { return }
        change(&reports[index])
        revision += 1
    }

    /// Notes what became of an order; the first outcome stands. Returns whether this is it.
    mutating func settle(
        _ order: Injection, _ status: InjectionReport.Status, hasProposed: Bool = false,
        cause: InjectionRecord.MissCause = .timing
    ) -> Bool {
        guard let index = reports.firstIndex(where: { $0.injection == order && $0.status == .waiting }) else {
            return false
        }
        (reports[index].status, reports[index].missCause) = (status, cause)
        revision += 1
        if case .missed = status { reports[index].hasProposed = hasProposed }
        let settled = reports.indices.filter { reports[$0].status != .waiting }
        if settled.count > Self.settledMax { reports.remove(at: settled[0]) }
        return true
    }

    mutating func cancelRetries(of id: UInt64?) {
        for index in reports.indices where id == nil || reports[index].injection.id == id {
            reports[index].retriesLeft = 0
        }
    }

    mutating func setMatches(_ matches: [String: Int], of order: Injection) {
        if let index = reports.lastIndex(where: { $0.injection == order }) { reports[index].matches = matches }
    }

    /// `height` is sealed.
    mutating func forget(through height: Height) { ahead.removeAll { $0.height <= height } }
}
