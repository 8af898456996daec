import ServiceHost

/// Holds the requests that spend from the node's account until the chain has been read after their arrival.
///
/// A client may have changed the balance just before its request, and the node reads the chain only periodically.
struct FundingQueue {
    struct Entry {
        let handler: ChannelServer.Handler
        let request: ServiceRequest
        let arrival: ContinuousClock.Instant = .now
    }

    static let countMax: Int = 64
    static let timeout: Duration = .seconds(10)

    private var entries: [Entry] = []

    var isEmpty: Bool { entries.isEmpty }

    /// - Returns: False if the queue is full.
    mutating func add(_ entry: Entry) -> Bool {
        guard entries.count < Self.countMax else { return false }
        entries.append(entry)
        return true
    }

    mutating func take(arrivedBefore time: ContinuousClock.Instant) -> [Entry] {
        let due: [Entry] = Array(entries.prefix { $0.arrival < time })
        entries.removeFirst(due.count)
        return due
    }
}
