public import Chain
public import Primitives
import Validation

// Clocks: what a new block's time may be, and when it is due.
extension Node {
    /// Unix milliseconds now, as far as this node knows, or what the chain was told in their place.
    var wallClock: UInt64 { wallClock(offset: clockOffset(after: [])) }

    private func wallClock(offset: Int64) -> UInt64 {
        rootClock.time(machine: time.unixMilliseconds, head: tail.height) &+ clock.aheadMilliseconds
            &+ UInt64(bitPattern: offset)
    }

    /// The offset with which the wall clock reads `milliseconds` now.
    private func offset(reading milliseconds: UInt64) -> Int64 {
        Int64(bitPattern: milliseconds &- wallClock(offset: 0))
    }

    /// The time of the head, in Unix milliseconds.
    private var headTime: UInt64 { tail.extension.lastMilliseconds }

    /// The rollback to the head, if no block has come since, on a chain with overrides.
    private var freshRollback: RecoveryRecord? {
        eras.latest.flatMap { $0.height == tail.height && genesis.rules.hasOverrides ? $0 : nil }
    }

    private var headClockOffset: Int64 {
        tail.header.number == 0 ? settings.initialClockOffset : tail.extension.cheats.clockOffset
    }

    /// `BlockCheats.clockOffset` after these overrides.
    private func clockOffset(after overrides: [Override]) -> Int64 {
        var offset: Int64 = headClockOffset
        if !clock.rhythm.waits {
            // Health checks expect the timestamps of timed blocks to keep up with the clock.
            offset = max(offset, min(0, settings.initialClockOffset))
        } else if let rollback = freshRollback, !rollback.keepsTransactions, !settings.revertKeepsClockOffset {
            // As in Hardhat, a revert takes the clock back too.
            offset = Int64(bitPattern: headTime &- rollback.decidedAt &- clock.aheadMilliseconds)
        }
        for entry in overrides {
            if case .clockOffset(let milliseconds) = entry.change { offset = milliseconds }
            if case .timeIncrease(let seconds) = entry.change {
                offset = max(offset, self.offset(reading: headTime)) &+ Int64(clamping: seconds * 1_000)
            }
        }
        return offset
    }

    /// The cheats of the next block, if it is built now with these overrides.
    func cheats(with overrides: [Override]) -> BlockCheats {
        var cheats = BlockCheats(overrides, after: tail.extension.cheats, clockOffset: clockOffset(after: overrides))
        // Later blocks continue from a timestamp that was set.
        if let due = cheats.dueMilliseconds(after: headTime, under: rules) {
            cheats.clockOffset = offset(reading: due &+ (cheats.run.map { $0.count * $0.step * 1_000 } ?? 0))
        }
        return cheats
    }

    /// Milliseconds by which the chain's clock was ahead of the wall clock at the head. Negative if it was behind.
    public var sealedClockOffset: Int64 {
        Int64(bitPattern: clock.aheadMilliseconds &+ childLead) &+ headClockOffset
    }

    /// The same after all pending overrides.
    public var pendingClockOffset: Int64 {
        Int64(bitPattern: clock.aheadMilliseconds) &+ clockOffset(after: overrides.all)
    }

    /// The coinbase that cheat codes have set, and the time of the next block if it is built now.
    public var nextBlock: (coinbase: Address?, timestampMilliseconds: UInt64) {
        let cheats = cheats(with: nextOverrides.overrides)
        return (cheats.coinbase, timestamp(ofBlockWith: cheats))
    }

    /// What cheat codes have set, with the configured mining mode if they have set none.
    public var clock: ChainClock {
        var clock = tail.extension.clock
        clock.rhythm = (overrides.settings.miningMode ?? clock.rhythm).effective
        if clock.rhythm == .configured { clock.rhythm = isFirstBlockHeld ? .byHand : settings.initialMining }
        return clock
    }

    private var isFirstBlockHeld: Bool {
        settings.holdsFirstBlock && tail.height == genesis.height && eras.latest == nil
            && overrides.settings.miningMode == nil
    }

    /// The head's time and what has passed since it came. A quorum has agreed on it, so it is no later than most clocks
    /// were: whoever is behind it has a clock that is wrong, or was put right.
    private var chainClock: UInt64 {
        let sum = headTime.addingReportingOverflow(time.millisecondsSinceHead)
        return sum.overflow ? .max : sum.partialValue
    }

    /// Milliseconds by which the time jumps of its root have put a child chain ahead of this machine.
    private var childLead: UInt64 { rules.parent == nil ? 0 : chainClock - min(chainClock, time.unixMilliseconds) }

    mutating func followRootClock(offset: Int64) {
        guard Override.Change.clockOffset(milliseconds: offset).problem == nil else { return }
        rootClock.follow(offset, machine: time.unixMilliseconds, chain: chainClock, head: tail.height, at: now)
    }

    /// The latest time that a proposed block may bear.
    func timestampMax(for block: Block) -> UInt64 {
        let cheats = block.extension.cheats
        if let due = clock.due(after: headTime) { return due }
        // Validation checks a timestamp that cheat codes have set.
        guard cheats.dueMilliseconds(after: headTime, under: rules) == nil else { return .max }
        let now = max(wallClock(offset: cheats.clockOffset), chainClock)
        let sum = now.addingReportingOverflow(UInt64(rules.timestampDriftMilliseconds))
        return sum.overflow ? .max : sum.partialValue
    }

    /// The time of a block that is built now. Where the chain is ahead of this clock, its time passes at half speed, so
    /// that it neither stands still for contracts nor stays ahead for ever.
    func timestamp(ofBlockWith cheats: BlockCheats) -> UInt64 {
        if let due = clock.due(after: headTime) ?? cheats.dueMilliseconds(after: headTime, under: rules) {
            return due
        }
        let step: UInt64 = needsLaterSecond(cheats) ? 1_000 - headTime % 1_000 : 1
        if clock.rhythm.waits, settings.timestampSpacing != .onDemand {
            // Each block needs a later millisecond, so the first of a second leaves the most room.
            return max(wallClock(offset: cheats.clockOffset) / 1_000 * 1_000, headTime &+ step)
        }
        // A child that has followed a time jump stays ahead.
        let slowdown: UInt64 = childLead > UInt64(rules.timestampDriftMilliseconds) ? 1 : 2
        let sum = headTime.addingReportingOverflow(max(step, time.millisecondsSinceHead / slowdown))
        return max(wallClock(offset: cheats.clockOffset), sum.overflow ? .max : sum.partialValue)
    }

    private func needsLaterSecond(_ cheats: BlockCheats) -> Bool {
        switch settings.timestampSpacing {
        // Contract tests that have a block for each transaction expect a later second in each.
        case .onDemand: clock.rhythm.waits
        case .always: !cheats.overrides.contains { $0.change == .equalTimestamp }
        case .never: false
        }
    }

    /// Orders that ask for no block have one of their own, so that transactions get the block and the time that are meant
    /// for them; nil where other transactions may come in as well.
    var ordersOnly: (transactions: [SentTransaction], timestamp: UInt64)? {
        guard let timekeeper = settings.chain.timekeeper, clock.blocksDue == 0, !overrides.hasMining else { return nil }
        let orders = mempool.pool.orders(baseFee: nextBaseFee)
        let wishes = orders.map { timekeeper.wish($0.transaction.data) }
        guard !orders.isEmpty, !wishes.contains(.block) else { return nil }
        let head = headTime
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
        time.isSkippingEmptyBlock = false
        if isAwaitingWork { return .zero }
        guard blockTime > .zero else { return waitsForOrigin ? min(idlePeriod, Self.originRetryPeriod) : idlePeriod }
        let rest = freshRollback == nil ? .zero : min(blockTime, Self.pauseAfterRollback)
        let wait: Duration = time.timeUntilBlockIsDue(estimate: max(rest, restOfPeriodByClock))
        guard settings.skipsEmptyBlocks, clock.rhythm == .configured, !hasWork else { return wait }
        time.isSkippingEmptyBlock = true
        return wait + max(.zero, settings.idlePeriod - blockTime)
    }

    /// The time that a revert has to restore the pending overrides of its snapshot, such as a mining mode.
    private static var pauseAfterRollback: Duration { .seconds(1) }

    /// A revert has discarded the override that turned timed blocks off, and its snapshot probably restores that. A short
    /// block time would end first.
    mutating func awaitMiningMode() {
        guard freshRollback?.keepsTransactions == false, !clock.rhythm.waits else { return }
        time.restartPeriod(Self.miningModeTimeout)
    }

    private static var miningModeTimeout: Duration { .seconds(2) }

    private var hasNextTimestamp: Bool { clock.nextTimestamp > 0 || overrides.settings.timestamp != nil }

    /// After a start, and after catching up, only the head's own time tells when it came.
    private var restOfPeriodByClock: Duration {
        let due = headTime.addingReportingOverflow(UInt64(blockTime.milliseconds))
        guard !due.overflow, due.partialValue > wallClock else { return .zero }
        return min(.milliseconds(Int64(clamping: due.partialValue - wallClock)), blockTime)
    }

    /// The least time between two blocks.
    package var blockTime: Duration {
        switch clock.rhythm {
        case .configured: settings.blockTime
        case .onDemand, .byHand: .zero
        case .every(let milliseconds): .milliseconds(Int64(clamping: milliseconds))
        }
    }

    /// How long nothing to do delays the next block, where blocks do not come by the clock.
    private var idlePeriod: Duration {
        switch clock.rhythm {
        case .configured where !hasNextTimestamp: settings.idlePeriod
        // Whoever has named the time of the next block has a transaction for it.
        case .configured, .every: max(settings.idlePeriod, Self.patienceForWork)
        case .onDemand, .byHand: Self.patienceWithoutRhythm
        }
    }

    private static var patienceForWork: Duration { .seconds(10) }
    private static var patienceWithoutRhythm: Duration { .seconds(86_400) }

    /// Whether somebody has ordered a block.
    var hasOrder: Bool {
        clock.blocksDue > 0 || isReplayDue || (overrides.hasMining && overrideGossip.mayMine)
            || mempool.pool.hasOrder(baseFee: nextBaseFee)
    }

    /// Whether a transaction waits that the next block could hold, and blocks come for transactions.
    var hasWork: Bool { clock.rhythm != .byHand && !waitsForOrigin && !isCoalescing && hasMinableTransaction }

    package var hasMinableTransaction: Bool { mempool.pool.hasCandidate(baseFee: nextBaseFee, gasLimit: nextGasLimit) }

    private var waitsForOrigin: Bool { unreadablePool == mempool.pool.version }
    private static var originRetryPeriod: Duration { .seconds(5) }

    /// Otherwise a transaction that waits for the origin of a fork would cause empty blocks as fast as they can be made.
    mutating func noteUnreadablePool(after block: Block) {
        unreadablePool = nil
        guard genesis.origin != nil, block.transactions.isEmpty, block.extension.cheats.overrides.isEmpty, hasWork
        else { return }
        unreadablePool = mempool.pool.version
    }

    /// Whether the next block should come now that a transaction is here.
    var isAwaitingWork: Bool { hasOrder || ((blockTime == .zero || hasNextTimestamp) && hasWork) }
}
