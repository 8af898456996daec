public import Primitives

/// Which past states a node serves and can roll back to.
public struct HistoryWindow: Hashable, Sendable {
    /// The number of blocks before the head whose state is kept. Nil keeps everything from `oldest` on.
    public var limit: Height?
    /// The lowest block whose state is available. A rollback does not lower it.
    public var oldest: Height = 0
    /// It may lie below `oldest`. Its state is then kept for rollbacks, but not served.
    public var snapshot: SnapshotHold?
    /// The era in which twins may have forked the chain. `oldest` does not advance while there is one.
    public var twinsEra: UInt64?

    public init(limit: Height? = nil, oldest: Height = 0, snapshot: SnapshotHold? = nil, twinsEra: UInt64? = nil) {
        self.limit = limit
        self.oldest = oldest
        self.snapshot = snapshot
        self.twinsEra = twinsEra
    }

    /// The window of the blocks that a rollback can reach.
    public var forRollback: HistoryWindow { HistoryWindow(limit: limit, oldest: min(oldest, snapshot?.height ?? .max)) }

    /// The value of `oldest` once the chain has reached `head`, unless a proven fault or a child chain holds the history.
    package func oldest(atHead head: Height) -> Height {
        guard let limit, head > limit, twinsEra == nil else { return oldest }
        return max(oldest, head - limit)
    }

    /// What becomes of `twinsEra`.
    package enum TwinsReview: Sendable {
        case keep
        /// It becomes the present era.
        case renew
        case release
        /// Only a comparison of all nodes can tell.
        case releaseUnlessForked
    }

    /// A node asks this periodically.
    package func reviewTwins(areRunning: Bool, in era: UInt64, hasHalted: Bool) -> TwinsReview {
        guard let twinsEra else { return .keep }
        // A node that lagged may have followed an earlier rollback since.
        if areRunning { return twinsEra == era ? .keep : .renew }
        return hasHalted ? .keep : twinsEra < era ? .release : .releaseUnlessForked
    }
}
