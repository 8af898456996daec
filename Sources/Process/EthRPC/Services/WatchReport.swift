public import Chain
public import Primitives
public import Ranger

/// How a node's part in the network stands, a validator's as a ranger's.
public struct WatchReport: Sendable {
    public let headHeight: Height
    /// Why the chain itself is at fault, so that the node goes no further; nil while it goes on.
    public let stopped: Standstill?
    /// Why the node itself can go on no more, such as a disk that fails; nil while it can.
    public let haltedBecause: String?
    /// Signed votes in the forensic archive, and of how many heights.
    public let archivedVotes: Int
    public let archivedHeights: Int
    public let keyClashes: [KeyClash]
    /// Where this validator has lost its vote log and keeps silent: the last height at which it does, if nobody helps it
    /// out before. nil where it votes, and for rangers.
    public var silentThrough: Height?
    /// Validators that have yet to tell what they know of its votes; as soon as all have, it votes again.
    public var silentUntilHeard: [Address] = []
    /// Nodes that it is connected to.
    public var peers: [Address] = []
    /// Nodes that it keeps away from for a while, since they broke the protocol.
    public var banned: [Address] = []
    /// The decisions by which the chain has gone on from blocks of its past; nil where it never does.
    public var eras: Eras?
    /// When the chain last went on from a block of its past, in seconds since 1970: its head may be older.
    package var rolledBackAt: UInt64? { eras?.latest.map { $0.decidedAt / 1_000 } }
    /// How time passes, and when blocks come: on a chain for development.
    public var clock = ChainClock()
    /// Milliseconds by which the chain's clock was ahead of the wall clock at the head. Negative if it was behind.
    public var clockOffset: Int64 = 0
    /// The same after the pending cheat codes.
    public var pendingClockOffset: Int64 = 0

    public init(
        headHeight: Height, stopped: Standstill?, haltedBecause: String?, archivedVotes: Int,
        archivedHeights: Int, keyClashes: [KeyClash]
    ) {
        (self.headHeight, self.stopped, self.haltedBecause) = (headHeight, stopped, haltedBecause)
        (self.archivedVotes, self.archivedHeights) = (archivedVotes, archivedHeights)
        self.keyClashes = keyClashes
    }
}
