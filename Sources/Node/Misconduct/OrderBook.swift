import Primitives

/// The orders to misbehave that a node was given, and what became of them.
struct OrderBook: Sendable {
    /// Orders that wait for their height.
    static let aheadMax = 64
    /// Orders that are settled and kept for whoever asks.
    static let settledMax = 64

    /// Orders whose height is yet to be sealed, also those that are settled by now.
    private(set) var ahead: [Injection] = []
    /// Every order that is not forgotten, oldest first.
    private(set) var reports: [InjectionReport] = []

    var isFull: Bool { ahead.count >= Self.aheadMax }

    func orders(at height: Height) -> [Injection] { ahead.filter { $0.height == height } }

    func isWaiting(_ order: Injection) -> Bool { reports.contains { $0.injection == order && $0.status == .waiting } }

    /// Returns whether the order is new and there is room for it.
    mutating func take(_ order: Injection) -> Bool {
        guard !isFull, !isWaiting(order) else { return false }
        // A client could not tell a cancelled order from this one, which repeats it.
        reports.removeAll { report in
            guard case .missed = report.status else { return false }
            return (report.injection.fault, report.injection.height) == (order.fault, order.height)
        }
        reports.append(InjectionReport(order))
        return true
    }

    /// Keeps an order until its height is sealed.
    mutating func keep(_ order: Injection) { ahead.append(order) }

    mutating func withdraw(_ order: Injection) { ahead.removeAll { $0 == order } }

    /// Notes what became of an order; the first outcome stands. Returns whether this is it.
    mutating func settle(_ order: Injection, _ status: InjectionReport.Status, hasProposed: Bool = false) -> Bool {
        guard let index = reports.firstIndex(where: { $0.injection == order && $0.status == .waiting }) else {
            return false
        }
        reports[index].status = status
        if case .missed = status { reports[index].hasProposed = hasProposed }
        let settled = reports.indices.filter { reports[$0].status != .waiting }
        if settled.count > Self.settledMax { reports.remove(at: settled[0]) }
        return true
    }

    mutating func setMatches(_ matches: [String: Int], of order: Injection) {
        if let index = reports.lastIndex(where: { $0.injection == order }) { reports[index].matches = matches }
    }

    /// `height` is sealed.
    mutating func forget(through height: Height) { ahead.removeAll { $0.height <= height } }
}
