import JSON
import Primitives
import RPCServer

/// The filters that clients have installed, and how far each has been read. Time comes as `now`.
///
/// A filter remembers the first height that it has not reported, so nothing accumulates for an idle client.
/// A log filter also remembers the latest logs that it has delivered, in case a rollback discards them.
struct FilterBook {
    typealias Instant = ContinuousClock.Instant

    /// What a filter tells of, from where on.
    enum Subject {
        /// Hashes of blocks from a height on.
        case blocks(next: Height)
        /// Logs from a place on.
        case logs(LogFilter, next: LogPlace)
        /// Transactions that became pending, from the one with a number of `EventHub` on.
        case pending(next: UInt64, hydrated: Bool)
        /// For a service that has no chain to read from later: what `publish` has brought since the last poll.
        case queued(Topic, [JSONValue])

        fileprivate mutating func rollBack(to height: Height) {
            switch self {
            case .blocks(let next): self = .blocks(next: min(next, height))
            case .logs(let filter, let next) where next.height >= height:
                self = .logs(filter, next: LogPlace(height: height))
            case .logs, .pending, .queued: break
            }
        }

        /// Addresses and topics that it holds in memory.
        fileprivate var terms: Int { logFilter?.termCount ?? 0 }

        var logFilter: LogFilter? {
            switch self {
            case .logs(let filter, _), .queued(.logs(let filter), _): filter
            default: nil
            }
        }
    }

    private struct Entry {
        var subject: Subject
        let owner: UInt64?
        var lastAsked: Instant
        /// How often the chain had gone back then.
        var rollbackCount: Int
        /// How many polls for logs have been finished.
        var pollCount = 0
    }

    /// What a log filter has to deliver. The filter does not advance until the poll is finished.
    struct LogPoll {
        let id: UInt256
        let filter: LogFilter
        /// The first place that has not been delivered.
        let start: LogPlace
        /// Delivered logs that rollbacks have discarded since, oldest first.
        let removed: [PlacedLog]
        fileprivate let rollbackCount: Int
        fileprivate let pollCount: Int
    }

    private let limits: RPCLimits
    private var entries: [UInt256: Entry] = [:]
    private var termCount = 0
    private(set) var delivered = DeliveredLogs()

    init(limits: RPCLimits) {
        self.limits = limits
    }

    var count: Int { entries.count }

    /// Installs a filter under an unused id.
    ///
    /// - Parameter owner: The connection that asks, where it is known: it may have only some of all.
    /// - Throws: What a client is told that has, or where all together have, too many.
    mutating func insert(
        _ subject: Subject, as id: UInt256, of owner: UInt64?, at now: Instant, rollbackCount: Int = 0
    ) throws(RPCError) {
        precondition(entries[id] == nil, "the id of a filter is drawn from 2^128")
        expire(at: now)
        guard entries.count < limits.filtersMax else {
            throw .server("too many filters: the limit is \(limits.filtersMax.grouped); uninstall some")
        }
        if let owner, entries.values.count(where: { $0.owner == owner }) >= limits.filtersPerConnectionMax {
            throw .server(
                "too many filters on this connection: the limit is \(limits.filtersPerConnectionMax.grouped); "
                    + "uninstall some")
        }
        guard termCount + subject.terms <= limits.filterTermsMax else {
            throw .server(
                "too many addresses and topics across all filters: the limit is \(limits.filterTermsMax.grouped)")
        }
        termCount += subject.terms
        entries[id] = Entry(subject: subject, owner: owner, lastAsked: now, rollbackCount: rollbackCount)
    }

    /// Whether there was one.
    @discardableResult
    mutating func remove(_ id: UInt256) -> Bool {
        guard let entry = entries.removeValue(forKey: id) else { return false }
        termCount -= entry.subject.terms
        delivered.remove(id)
        return true
    }

    /// What the filter is about, which lives on since somebody asks.
    mutating func ask(_ id: UInt256, at now: Instant, _ rollbacks: RollbackHistory = RollbackHistory()) throws(RPCError)
        -> Subject
    {
        guard var entry = entries[id], !isOver(entry, at: now) else {
            remove(id)
            throw .filterNotFound
        }
        // Blocks that have taken the place of others are told of like new ones.
        if let last = rollbacks.lastKept(since: entry.rollbackCount) { entry.subject.rollBack(to: last + 1) }
        (entry.lastAsked, entry.rollbackCount) = (now, rollbacks.count)
        entries[id] = entry
        return entry.subject
    }

    /// Moves all filters to a chain that has other blocks above `height`, and counts its own rollbacks.
    mutating func changeChain(keepingThrough height: Height, from old: RollbackHistory, to new: RollbackHistory) {
        for (id, var entry) in entries {
            entry.subject.rollBack(to: min(height, old.lastKept(since: entry.rollbackCount) ?? height) + 1)
            entry.rollbackCount = new.count
            entries[id] = entry
        }
    }

    /// The filter is about `subject` from now on: the same, from another place on.
    mutating func move(_ id: UInt256, to subject: Subject) {
        entries[id]?.subject = subject
    }

    /// Begins a poll of a log filter. Call `ask` first, which applies rollbacks.
    ///
    /// - Throws: `.filterNotFound` if a rollback has discarded logs that are no longer kept. The filter is then
    ///   removed, because its client would otherwise still treat them as valid.
    mutating func beginPoll(_ id: UInt256) throws(RPCError) -> LogPoll {
        // A rollback moves `next` back, so whatever was delivered from there on has been discarded.
        guard let entry = entries[id], case .logs(let filter, let next) = entry.subject,
            let removed = delivered.logs(of: id, from: next)
        else {
            remove(id)
            throw .filterNotFound
        }
        return LogPoll(
            id: id, filter: filter, start: next, removed: removed, rollbackCount: entry.rollbackCount,
            pollCount: entry.pollCount)
    }

    /// Whether no rollback and no other poll of the same filter has happened since `poll` began.
    func isCurrent(_ poll: LogPoll, _ rollbacks: RollbackHistory) -> Bool {
        entries[poll.id]?.pollCount == poll.pollCount && rollbacks.count == poll.rollbackCount && !rollbacks.isUnderWay
    }

    /// Records that the client gets the removed logs of `poll` and then `logs`, and that it continues at `next`.
    ///
    /// - Returns: False if the poll is not current. Nothing has changed then, and nothing may be delivered.
    mutating func finish(_ poll: LogPoll, delivering logs: [PlacedLog], next: LogPlace, _ rollbacks: RollbackHistory)
        -> Bool
    {
        guard isCurrent(poll, rollbacks) else { return false }
        entries[poll.id]?.pollCount += 1
        move(poll.id, to: .logs(poll.filter, next: next))
        delivered.retract(from: poll.start, of: poll.id)
        for log in logs { delivered.append(log, to: poll.id) }
        return true
    }

    /// The topics of the filters that have a queue.
    mutating func topics(at now: Instant) -> [Topic] {
        expire(at: now)
        return entries.values.compactMap { if case .queued(let topic, _) = $0.subject { topic } else { nil } }
    }

    /// Adds the event to those queues. A full one ends its filter, so that the owner learns that it has missed something.
    mutating func publish(_ event: FeedEvent) {
        for id in Array(entries.keys) {
            guard case .queued(let topic, var changes) = entries[id]?.subject else { continue }
            move(id, to: .queued(topic, []))
            changes += topic.results(of: event, isSubscription: false)
            if changes.count > limits.filterChangesMax { remove(id) } else { move(id, to: .queued(topic, changes)) }
        }
    }

    private func isOver(_ entry: Entry, at now: Instant) -> Bool {
        now - entry.lastAsked >= limits.filterLifetime
    }

    /// Forgets the filters that nobody has asked for long. There are few: no index is worth it.
    private mutating func expire(at now: Instant) {
        for (id, entry) in entries where isOver(entry, at: now) { remove(id) }
    }
}

extension RPCError {
    /// The filter was uninstalled, has expired, or never was; libraries install a new one when they read this.
    static let filterNotFound = server("filter not found")
}
