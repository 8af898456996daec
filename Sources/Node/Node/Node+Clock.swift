public import Chain
import Primitives
import Validation

// Clocks: what a new block's time may be, and when it is due.
extension Node {
    /// Unix milliseconds now, as far as this node knows, or what the chain was told in their place.
    var wallClock: UInt64 { time.unixMilliseconds &+ clock.aheadMilliseconds }

    /// What cheat codes have set, with the configured mining mode if they have set none.
    public var clock: ChainClock {
        var clock = tail.extension.clock
        if clock.rhythm == .configured { clock.rhythm = settings.initialMining }
        return clock
    }

    /// The head's time and what has passed since it came. A quorum has agreed on it, so it is no later than most clocks
    /// were: whoever is behind it has a clock that is wrong, or was put right.
    private var chainClock: UInt64 {
        let sum = tail.extension.timestampMilliseconds.addingReportingOverflow(time.millisecondsSinceHead)
        return sum.overflow ? .max : sum.partialValue
    }

    /// The latest time that a proposed block may bear.
    var timestampMax: UInt64 {
        if let due = clock.due(after: tail.extension.timestampMilliseconds) { return due }
        let sum = max(wallClock, chainClock).addingReportingOverflow(UInt64(rules.timestampDriftMilliseconds))
        return sum.overflow ? .max : sum.partialValue
    }

    /// The time of a block that is built now. Where the chain is ahead of this clock, its time passes at half speed, so
    /// that it neither stands still for contracts nor stays ahead for ever.
    public var timestampForBuilding: UInt64 {
        if let due = clock.due(after: tail.extension.timestampMilliseconds) { return due }
        // Contract tests that have a block for each transaction expect a later second in each.
        let step = clock.rhythm.waits ? 1_000 - tail.extension.timestampMilliseconds % 1_000 : 1
        let sum = tail.extension.timestampMilliseconds.addingReportingOverflow(
            max(step, time.millisecondsSinceHead / 2))
        return max(wallClock, sum.overflow ? .max : sum.partialValue)
    }

    /// Orders that ask for no block have one of their own, so that transactions get the block and the time that are meant
    /// for them; nil where other transactions may come in as well.
    var ordersOnly: (transactions: [SentTransaction], timestamp: UInt64)? {
        guard let timekeeper = settings.chain.timekeeper, clock.blocksDue == 0 else { return nil }
        let orders = mempool.pool.orders(baseFee: nextBaseFee)
        let wishes = orders.map { timekeeper.wish($0.transaction.data) }
        guard !orders.isEmpty, !wishes.contains(.block) else { return nil }
        let head = tail.extension.timestampMilliseconds
        var timestamp = max(wallClock, head &+ 1)
        for case .timestamp(let wanted) in wishes {
            // It may be past by the clock, but not by the chain's.
            let (latest, overflow) = wanted.multipliedReportingOverflow(by: 1_000)
            if !overflow, latest > 0 { timestamp = max(min(timestamp, latest - 1), head &+ 1) }
        }
        return (orders, timestamp)
    }

    /// How long it is until the next block is due: the rest of the block period. Without one, no time if transactions
    /// wait, else the idle period.
    mutating func timeUntilDue() -> Duration {
        if isAwaitingWork { return .zero }
        guard blockTime > .zero else { return idlePeriod }
        return time.timeUntilBlockIsDue(estimate: restOfPeriodByClock)
    }

    /// After a start, and after catching up, only the head's own time tells when it came.
    private var restOfPeriodByClock: Duration {
        let due = tail.extension.timestampMilliseconds.addingReportingOverflow(UInt64(blockTime.milliseconds))
        guard !due.overflow, due.partialValue > wallClock else { return .zero }
        return min(.milliseconds(Int64(clamping: due.partialValue - wallClock)), blockTime)
    }

    /// The least time between two blocks.
    var blockTime: Duration {
        switch clock.rhythm {
        case .configured: settings.blockTime
        case .onDemand, .byHand: .zero
        case .every(let milliseconds): .milliseconds(Int64(clamping: milliseconds))
        }
    }

    /// How long nothing to do delays the next block, where blocks do not come by the clock.
    private var idlePeriod: Duration {
        switch clock.rhythm {
        case .configured where clock.nextTimestamp == 0: settings.idlePeriod
        // Whoever has named the time of the next block has a transaction for it.
        case .configured, .every: max(settings.idlePeriod, Self.patienceForWork)
        case .onDemand, .byHand: Self.patienceWithoutRhythm
        }
    }

    private static var patienceForWork: Duration { .seconds(10) }
    private static var patienceWithoutRhythm: Duration { .seconds(86_400) }

    /// Whether somebody has ordered a block.
    var hasOrder: Bool { clock.blocksDue > 0 || mempool.pool.hasOrder(baseFee: nextBaseFee) }

    /// Whether a transaction waits that the next block could hold, and blocks come for transactions.
    var hasWork: Bool {
        clock.rhythm != .byHand && mempool.pool.hasCandidate(baseFee: nextBaseFee)
    }

    /// Whether the next block should come now that a transaction is here.
    var isAwaitingWork: Bool { hasOrder || ((blockTime == .zero || clock.nextTimestamp > 0) && hasWork) }
}
