import Calls
import Chain
import EthRPC
import EthereumChain
import Incidents
import JSON
import NIOCore
import NIOPosix
import NodeAPI
import Primitives
import RPCServer
import Synchronization

/// Makes notifications of what happens and hands them to the connections that asked.
///
/// Runs on a thread of its own, since blocks are read from disk, and waits for the event loop after each piece:
/// so what is made and not yet handed over stays small. What the connections do with it is bounded by them.
final class EventFeed: NotificationSource {
    /// Heads that are told one by one after a jump; of more, the latest.
    static let headsAtOnceMax: Height = 256

    private let context: RPCContext
    private let subscriptions: Subscriptions<Topic>
    private let sink: NotificationSink
    private let thread = NIOThreadPool(numberOfThreads: 1)
    /// The last head that was told of. Only the feed's thread changes it.
    private let told: Mutex<(height: Height, rollbackCount: Int)>
    /// By subscription. Only the feed's thread uses it.
    private let delivered = Mutex(DeliveredLogs())
    /// The latest status. Nil unless the node is catching up.
    private let syncStatus: Mutex<SyncReport?> = Mutex(nil)
    private let source = Mutex<(hub: EventHub, reader: EventReader)?>(nil)
    /// Of the chain as it was when the feed stopped. Nil if nobody was listening.
    private let locator: Mutex<BlockLocator?> = .init(nil)

    init(context: RPCContext, sink: NotificationSink) {
        (self.context, subscriptions, self.sink) = (context, context.subscriptions, sink)
        told = Mutex((context.chain.headHeight, context.chain.rollbacks.count))
        thread.start()
    }

    /// Tells of everything that `hub` is told from now on.
    ///
    /// - Returns: false where the hub has as many readers as it takes.
    @discardableResult
    func begin(reading hub: EventHub) -> Bool {
        let reader = hub.reader(
            wants: { [subscriptions] event in
                // Every head and sync status is noted: who subscribes later is told of what comes after.
                switch event {
                case .head, .syncing: true
                default: subscriptions.all.contains { $0.topic.tells(of: event) }
                }
            },
            wake: { [weak self] in self?.wake() })
        guard let reader else { return false }
        source.withLock { $0 = (hub, reader) }
        wake()
        return true
    }

    /// Reads all that waits, so once for each time that something came is enough.
    private func wake() {
        thread.submit { state in
            guard case .active = state, let reader = self.source.withLock({ $0?.reader }) else { return }
            for event in reader.take().events { self.tell(event) }
        }
    }

    func stop() async {
        if let (hub, reader) = source.withLock({ $0 }) { hub.remove(reader) }
        // The pool refuses only to end twice.
        try? await thread.shutdownGracefully()
        if !context.filters.isEmpty || !subscriptions.all.isEmpty {
            locator.withLock { $0 = BlockLocator(context.chain) }
        }
    }

    /// Continues the filters and subscriptions of a replaced chain, as after a rollback to the last common block.
    /// A fork of another block has nothing in common with it.
    func takeOver(from old: EventFeed) {
        guard let locator = old.locator.withLock({ $0 }), old.context.origin?.pinned.pin == context.origin?.pinned.pin
        else { return }
        let common: Height = locator.lastCommonHeight(with: context.chain)
        context.filters.takeOver(from: old.context.filters, keepingThrough: common)
        let (height, count): (Height, Int) = old.told.withLock { ($0.height, $0.rollbackCount) }
        let kept: Height = min(height, common, old.context.chain.rollbacks.lastKept(since: count) ?? .max)
        let logs: DeliveredLogs = old.delivered.withLock { $0 }
        told.withLock { $0.height = kept }
        delivered.withLock { $0 = logs }
        thread.submit { state in
            guard case .active = state else { return }
            var piece: NotificationBatch = .init(to: self.sink)
            self.removedLogs(above: kept, self.subscriptions.all, &piece)
            piece.handOver()
        }
    }

    private func tell(_ event: NodeEvent) {
        let listeners = subscriptions.all.filter { $0.topic.tells(of: event) }
        var piece = NotificationBatch(to: sink)
        switch event {
        case .head(let height): heads(to: height, listeners, &piece)
        case .pending(let transactions): pending(transactions, listeners, &piece)
        case .fault(let record):
            piece.add(listeners) { writer in writer.value(FaultReport(record).withoutStanding.json) }
        case .verdict(let report): piece.add(listeners) { writer in writer.value(VerdictReport.format.write(report)) }
        case .round(let isSealed, let summary):
            piece.add(listeners) { writer in writer.value(CouncilAPI.roundEvent.write((summary, isSealed))) }
        case .votes(let votes):
            for vote in votes { piece.add(listeners) { writer in writer.value(CouncilAPI.voteEvent.write(vote)) } }
        case .syncing(let report):
            syncStatus.withLock { $0 = report }
            piece.add(listeners) { writer in writer.syncing(report) }
        case .syncStatusRequested(let id):
            piece.add(listeners.filter { $0.id == id }) { writer in writer.syncing(syncStatus.withLock { $0 }) }
        }
        piece.handOver()
    }

    // MARK: Blocks

    private func heads(to announced: Height, _ subscribed: [Subscription<Topic>], _ piece: inout NotificationBatch) {
        let rollbacks = context.chain.rollbacks
        // A rollback may have discarded the announced block while the event waited.
        let height = min(announced, context.chain.headHeight)
        let (last, isRolledBack) = told.withLock { told in
            // Where the chain has gone back, blocks that take the place of others are news.
            let (before, kept) = (told.height, min(told.height, rollbacks.lastKept(since: told.rollbackCount) ?? .max))
            told = (max(kept, height), rollbacks.count)
            return (kept, kept < before)
        }
        let listeners = subscribed.filter { if case .heads = $0.topic { true } else { false } }
        let blockListeners = subscribed.filter { if case .blocks = $0.topic { true } else { false } }
        let filters = subscribed.compactMap { subscription -> (Subscription<Topic>, LogFilter)? in
            if case .logs(let filter) = subscription.topic { (subscription, filter) } else { nil }
        }
        delivered.withLock { $0.keep(only: Set(filters.map(\.0.id))) }
        if isRolledBack { removedLogs(above: last, filters.map(\.0), &piece) }
        guard height > last, !subscribed.isEmpty else { return }
        let first = height - last > Self.headsAtOnceMax ? height - Self.headsAtOnceMax + 1 : last + 1
        // The logs and receipts of the blocks before those must not be lost.
        var next = subscribed.count == listeners.count + blockListeners.count ? first : last + 1
        let end = height
        while case let height = next, height <= end {
            do throws(RPCError) {
                guard let block = try context.blocks.block(at: height) else {
                    throw .internalError("block \(height) is missing")
                }
                if height >= first {
                    try announce(to: listeners, &piece) { writer throws(RPCError) in try writer.headerOrNull(block) }
                    try announce(to: blockListeners, &piece) { writer throws(RPCError) in
                        try writer.block(block, hydrated: false)
                    }
                }
                try logs(of: block, filters, &piece)
                try receipts(of: block, subscribed, &piece)
                next =
                    height >= first
                    ? height + 1 : min(first, try context.heightWorthReading(after: block.header))
            } catch {
                let latest = context.chain.rollbacks
                // A rollback is taking the block away. It announces its head, and the feed continues from there.
                if latest.isUnderWay || latest.count != rollbacks.count {
                    return told.withLock { $0.height = height - 1 }
                }
                // Whoever goes on without this block would not know that something is missing.
                return piece.giveUp(subscribed)
            }
        }
    }

    /// Subscriptions in Klaytn's namespaces get the fields that a block has in Klaytn's methods.
    private func announce(
        to listeners: [Subscription<Topic>], _ piece: inout NotificationBatch,
        _ block: (inout JSONWriter) throws(RPCError) -> Void
    ) throws(RPCError) {
        func isKlaytn(_ listener: Subscription<Topic>) -> Bool {
            ["klay_", "kaia_"].contains(where: listener.method.hasPrefix)
        }
        try piece.add(listeners.filter { !isKlaytn($0) }, block)
        try piece.add(listeners.filter(isKlaytn)) { writer throws(RPCError) in
            writer.dialect = KlaytnDialect(context)
            try block(&writer)
        }
    }

    /// Sends each subscription the logs that it has received from blocks above `kept`, marked as removed.
    private func removedLogs(above kept: Height, _ subscribed: [Subscription<Topic>], _ piece: inout NotificationBatch)
    {
        let start = LogPlace(height: kept + 1)
        for subscription in subscribed {
            let removed = delivered.withLock { delivered in
                defer { delivered.retract(from: start, of: subscription.id) }
                return delivered.logs(of: subscription.id, from: start)
            }
            guard let removed else {
                // Otherwise the client would never learn that the evicted logs were discarded.
                piece.giveUp([subscription])
                continue
            }
            for log in removed { piece.add([subscription]) { writer in writer.log(log, isRemoved: true) } }
        }
    }

    private func logs(
        of block: LoadedBlock, _ filters: [(Subscription<Topic>, LogFilter)], _ piece: inout NotificationBatch
    ) throws(RPCError) {
        let (height, bloom) = (block.header.number, block.header.logsBloom)
        let filters = filters.filter { _, filter in
            filter.mayMatch(bloom) && filter.part(from: LogPlace(height: height), through: height) != nil
        }
        guard !filters.isEmpty, bloom != .empty else { return }
        for placed in try block.logs(where: { _ in true }) {
            let listeners = filters.filter { $0.1.matches(placed.log) }.map(\.0)
            piece.add(listeners) { writer in writer.log(placed) }
            delivered.withLock { delivered in
                for listener in listeners { delivered.append(placed, to: listener.id) }
            }
        }
    }

    /// One notification for each subscription that wants a receipt of this block.
    private func receipts(of block: LoadedBlock, _ subscribed: [Subscription<Topic>], _ piece: inout NotificationBatch)
        throws(RPCError)
    {
        let transactions = block.block.transactions
        guard !transactions.isEmpty else { return }
        let unfiltered = subscribed.filter { if case .receipts([]) = $0.topic { true } else { false } }
        try piece.add(unfiltered) { writer throws(RPCError) in try writer.receipts(of: block) }
        for subscription in subscribed {
            guard case .receipts(let hashes) = subscription.topic,
                case let wanted = transactions.indices.filter({ hashes.contains(transactions[$0].hash) }),
                !wanted.isEmpty
            else { continue }
            try piece.add([subscription]) { writer throws(RPCError) in
                writer.beginArray()
                for index in wanted { try writer.receipt(of: SealedTransaction(block: block, index: index)) }
                writer.endArray()
            }
        }
    }

    private func pending(
        _ transactions: [SentTransaction], _ subscribed: [Subscription<Topic>], _ piece: inout NotificationBatch
    ) {
        let byHash = subscribed.filter { if case .pending(full: false) = $0.topic { true } else { false } }
        let whole = subscribed.filter { if case .pending(full: true) = $0.topic { true } else { false } }
        guard !byHash.isEmpty || !whole.isEmpty else { return }
        for sent in transactions {
            piece.add(byHash) { writer in writer.hex(sent.transaction.hash) }
            piece.add(whole) { writer in writer.transaction(sent.transaction, sender: sent.sender, in: nil, at: nil) }
        }
    }
}

extension JSONWriter {
    /// As geth tells it: an object at the beginning, false at the end.
    fileprivate mutating func syncing(_ report: SyncReport?) {
        guard let report else { return bool(false) }
        object { writer in
            writer.name("syncing")
            writer.bool(true)
            writer.name("status")
            writer.sync(report)
        }
    }
}
