import Primitives

/// A node's view of time: the time since it started, the wall clock, and the pace of blocks.
///
/// All of it derives from what the host reports. Nothing here reads a clock.
struct NodeTime: Sendable {
    /// Time since the start. It never decreases.
    private(set) var now: Duration = .zero
    /// Unix milliseconds when `now` was zero, by the current setting of the wall clock.
    private var epoch: Int64
    /// What `epoch` was when the head arrived. Each reading of the wall clock can move `epoch` by a rounding error.
    private var headEpoch: Int64
    /// The part of `epoch` that an injected fault has added.
    private var skew: Int64 = 0
    private var pace = BlockPace()
    private var workPace = WorkPace()
    /// Whether the next block is scheduled later than the block time, because no transaction was pending.
    var isSkippingEmptyBlock: Bool = false
    /// When this validator left round 0 of its present height, or resumed in a later round.
    var firstRoundFailure: Duration?

    init(wallClockStart: UInt64) {
        epoch = Int64(clamping: wallClockStart)
        headEpoch = epoch
    }

    var unixMilliseconds: UInt64 { UInt64(max(0, epoch + now.milliseconds)) }
    var machineMilliseconds: UInt64 { UInt64(max(0, epoch - skew + now.milliseconds)) }
    var millisecondsSinceHead: UInt64 { UInt64(max(0, (now - pace.headSince).milliseconds)) }

    /// Unix milliseconds when the head was proposed or arrived, or when the node started or rolled back.
    var headArrival: UInt64 { UInt64(max(0, headEpoch + pace.headSince.milliseconds)) }

    /// Converts a wall clock time to time since the start; negative for an earlier one.
    func sinceStart(unixMilliseconds: UInt64) -> Duration {
        .milliseconds(Int64(clamping: unixMilliseconds) - epoch)
    }

    mutating func advance(to time: Duration) {
        now = max(now, time)
    }

    /// The wall clock was set. Timers and the pace of blocks are not affected.
    mutating func setWallClock(unixMilliseconds: UInt64, skew: Int64 = 0) {
        (epoch, self.skew) = (Int64(clamping: unixMilliseconds) - now.milliseconds, skew)
    }

    /// Keeps the clocks and forgets the pace, which was measured on discarded blocks.
    mutating func rolledBack() {
        pace = BlockPace(headSince: now)
        headEpoch = epoch
        workPace = WorkPace()
    }

    // MARK: When the next block is due

    mutating func sawProposal(of block: Hash32) {
        pace.saw(block, at: now)
    }

    mutating func sealed(_ block: Hash32, blockTime: Duration) {
        pace.sealed(block, at: now, blockTime: blockTime)
        headEpoch = epoch
    }

    /// The next block is due a whole period from now.
    mutating func restartPeriod(_ blockTime: Duration) {
        pace.expect(at: now + blockTime)
    }

    /// - Parameter estimate: Used, and remembered, if the head's proposal was not seen here.
    mutating func timeUntilBlockIsDue(estimate: Duration) -> Duration {
        let due = pace.due ?? now + estimate
        pace.expect(at: due)
        return max(.zero, due - now)
    }

    // MARK: How long blocks take

    /// The longest time that building or executing a recent block took.
    var longestWork: Duration { workPace.longest }

    /// - Parameter block: The block that is executed; nil for the one that is built.
    mutating func beginWork(on block: Hash32?) {
        workPace.begin(block, at: now)
    }

    mutating func endWork(on block: Hash32?) {
        workPace.end(block, at: now)
    }
}
