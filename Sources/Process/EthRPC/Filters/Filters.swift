package import JSON
package import Primitives
package import RPCServer
import Synchronization

/// The filters of all clients. Called from RPC's threads, several at a time.
package final class Filters: Sendable {
    private let limits: RPCLimits
    private let events: EventHub
    private let book: Mutex<FilterBook>
    private let rollbacks: @Sendable () -> RollbackHistory

    package init(
        limits: RPCLimits, events: EventHub = EventHub(),
        rollbacks: @escaping @Sendable () -> RollbackHistory = { RollbackHistory() }
    ) {
        (self.limits, self.events, self.rollbacks) = (limits, events, rollbacks)
        book = Mutex(FilterBook(limits: limits))
    }

    /// What a filter has to tell now.
    enum Changes {
        case blocks(ClosedRange<Height>)
        /// `through` is below the start of the poll if there is no new block.
        case logs(FilterBook.LogPoll, through: Height)
        case pending([Hash32], hydrated: Bool)
        case nothing
    }

    /// - Returns: The id of the new filter: 128 random bits, so that no client hits another's.
    func install(_ subject: FilterBook.Subject, of owner: UInt64?) throws(RPCError) -> UInt256 {
        let id = UInt256(limbs: .random(in: 0...(.max)), .random(in: 1...(.max)), 0, 0)
        try book.withLock { book throws(RPCError) in
            try book.insert(subject, as: id, of: owner, at: .now, rollbackCount: rollbacks().count)
        }
        return id
    }

    /// A filter of the transactions that become pending from now on.
    func installPending(hydrated: Bool, of owner: UInt64?) throws(RPCError) -> UInt256 {
        try install(.pending(next: events.nextTransaction, hydrated: hydrated), of: owner)
    }

    package var isEmpty: Bool { book.withLock { $0.count == 0 } }

    /// Adopts the filters of a chain whose blocks above `height` were replaced.
    package func takeOver(from old: Filters, keepingThrough height: Height) {
        var adopted: FilterBook = old.book.withLock { $0 }
        adopted.changeChain(keepingThrough: height, from: old.rollbacks(), to: rollbacks())
        events.prependTransactions(of: old.events)
        book.withLock { $0 = adopted }
    }

    package func uninstall(_ id: UInt256) -> Bool {
        book.withLock { $0.remove(id) }
    }

    /// The criteria of a filter of logs.
    package func logFilter(_ id: UInt256) throws(RPCError) -> LogFilter {
        try book.withLock { book throws(RPCError) in
            guard let filter = try book.ask(id, at: .now, rollbacks()).logFilter else { throw .filterNotFound }
            return filter
        }
    }

    /// What the filter has not delivered yet, as far as one response may go. Blocks and transactions count as delivered
    /// at once, and logs when the poll is finished.
    ///
    /// - Parameter headHeight: Read after the rollbacks are applied, so that it is never the head from before them.
    func take(_ id: UInt256, headHeight: () -> Height) throws(RPCError) -> Changes {
        try book.withLock { book throws(RPCError) in
            let subject = try book.ask(id, at: .now, rollbacks())
            let head = headHeight()
            switch subject {
            case .blocks(let next):
                guard next <= head else { return .nothing }
                let last = min(head, next + UInt64(limits.filterChangesMax) - 1)
                book.move(id, to: .blocks(next: last + 1))
                return .blocks(next...last)
            case .queued: throw .filterNotFound
            case .logs:
                return .logs(try book.beginPoll(id), through: head)
            case .pending(let next, let hydrated):
                let entered = events.transactions(from: next)
                guard !entered.areMissing else {
                    // More came than is remembered: going on would hide a gap. The client installs a new one.
                    book.remove(id)
                    throw .filterNotFound
                }
                let hashes = Array(entered.hashes.prefix(limits.filterChangesMax))
                let rest = UInt64(entered.hashes.count - hashes.count)
                book.move(id, to: .pending(next: entered.next - rest, hydrated: hydrated))
                return .pending(hashes, hydrated: hydrated)
            }
        }
    }

    // For a service in front of nodes, which publishes each block as it comes.

    package func install(_ topic: Topic, of owner: UInt64?) throws(RPCError) -> JSONValue {
        if case .logs(let filter) = topic { try filter.checkRange() }
        return .string(try install(.queued(topic, []), of: owner).quantity)
    }

    package var topics: [Topic] { book.withLock { $0.topics(at: .now) } }

    package func publish(_ event: FeedEvent) { book.withLock { $0.publish(event) } }

    package func removeAll() { book.withLock { $0 = FilterBook(limits: limits) } }

    /// The changes that wait for the next poll, which stay in the queue.
    package func queue(of id: UInt256) throws(RPCError) -> (topic: Topic, changes: [JSONValue]) {
        try book.withLock { book throws(RPCError) in
            guard case .queued(let topic, let changes) = try book.ask(id, at: .now) else { throw .filterNotFound }
            return (topic, changes)
        }
    }

    package func takeQueue(of id: UInt256, countMax: Int = .max) throws(RPCError) -> JSONValue {
        try book.withLock { book throws(RPCError) in
            guard case .queued(let topic, let changes) = try book.ask(id, at: .now) else { throw .filterNotFound }
            book.move(id, to: .queued(topic, Array(changes.dropFirst(countMax))))
            return .array(Array(changes.prefix(countMax)))
        }
    }

    func isCurrent(_ poll: FilterBook.LogPoll) -> Bool {
        book.withLock { $0.isCurrent(poll, rollbacks()) }
    }

    /// See `FilterBook.finish`.
    func finish(_ poll: FilterBook.LogPoll, delivering logs: [PlacedLog], next: LogPlace) -> Bool {
        book.withLock { $0.finish(poll, delivering: logs, next: next, rollbacks()) }
    }

    /// A block filter continues at `height`, because the blocks from there on could not be delivered.
    func giveBack(_ id: UInt256, from height: Height) {
        book.withLock { book in
            guard case .blocks(let next)? = try? book.ask(id, at: .now, rollbacks()) else { return }
            book.move(id, to: .blocks(next: min(next, height)))
        }
    }
}
