import ChainClient
public import NodeAPI
public import Primitives

/// How a chain is followed.
public struct FollowOptions: Sendable {
    /// For which blocks the nodes' state is compared with the results here. Nodes prune it, unlike receipts, which are
    /// compared for every block unless this is `none`.
    public enum Comparison: String, CaseIterable, Sendable {
        case none
        /// Those that arrive while nothing else is to be done.
        case newest
        case all
    }

    /// Where following ends; nil goes on for ever.
    public var last: Height?
    public var compares = Comparison.newest
    /// Between two questions for a new block.
    public var pause = Duration.milliseconds(500)
    /// How long to wait for a node that does not answer, before the next is asked. With `last`, and no other node to
    /// ask, following ends then.
    public var patience = Duration.seconds(60)
    /// Batches of blocks that are fetched, or wait to be executed. The nodes themselves limit how many they are asked for
    /// at once.
    public var batchesMax = 8
    /// Earlier findings that may stem from a wrong genesis or profile. Each is either found again or withdrawn.
    public var unconfirmed: [Discrepancy] = []
    var clock: any UpstreamClock = RealUpstreamClock()

    public init() {}
}

/// What comes of following a chain.
public enum FollowEvent: Sendable {
    case reached(FollowProgress)
    case found(Discrepancy)
    /// The blocks above this point are about to be deleted, because the chain has discarded them.
    case rolledBack(to: FollowProgress)
    /// The stored blocks are about to be deleted and audited again, because one has an unconfirmed finding.
    case restarted(at: FollowProgress)
    /// The block of this unconfirmed finding has passed the check that it had failed.
    case withdrawn(Discrepancy)
    /// A node keeps us waiting; what it said, once for each reason.
    case waiting(node: String, reason: String)
    /// The audit continues past a block without all checks. It is sent once in a run.
    case unverified(UnverifiedBlocks)
}

/// How far a chain is checked.
public struct FollowProgress: Hashable, Sendable {
    /// Everything up to this block is checked.
    public let height: Height
    /// The last block that was executed: none is above a wrong one.
    public let executed: Height
    /// The last one that can be read from disk.
    public let written: Height
    /// The last block that there is.
    public let head: Height
    /// The first block after which the state is known; nil while none is.
    public let firstState: Height?
}

/// How following ended.
public struct FollowEnd: Sendable {
    /// The last block that was checked.
    public let height: Height
    /// Whether that is the one that was asked for.
    public let isComplete: Bool
    /// The last block that was executed.
    public let executed: Height
    /// The first block after which the state is known; nil where none is.
    public let firstState: Height?
    /// Those that there are after the last block that was executed.
    public let accounts: UInt64
    public let tally: AuditTally
    /// What the audit has had to take on trust since its start, in sentences.
    public let trusted: [String]
    /// What nodes did not tell, in sentences: then nothing was compared with it.
    public let untold: [String]
    /// Whether a node's receipts of some block are among that.
    public let lacksReceipts: Bool
    /// Nodes of which not one block could be compared, with the reason.
    public let silent: [String]
    public let findings: [Discrepancy]
    /// The blocks that it has passed without all checks.
    public let unverified: UnverifiedBlocks?
    /// Set if it ended at a block that could not be verified.
    public let doubt: Doubt?
}
