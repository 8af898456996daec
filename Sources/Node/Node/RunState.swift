import Chain

/// Whether a node runs, is halted, or waits for its host to roll the chain back.
///
/// No transition can be undone: a completed rollback replaces the whole value, and keeps only a halt.
struct RunState: Sendable {
    /// Set if the disk fails or the chain uses unknown rules. The first reason is kept.
    private(set) var haltReason: String?
    /// The eras that will be in force once the host has rolled back; nil if no rollback is in progress.
    private(set) var pendingEras: Eras?
    /// Journal transactions that arrived during the rollback. The journal's size limits their number.
    private(set) var heldBack: [Transaction] = []
    /// The cheat codes that become pending after the rollback.
    var restoring: [Override.Change] = []
    /// Whether the rollback in progress was requested of this node, and not learned from a peer.
    var hasDecided: Bool = false
    /// The same for the last completed rollback.
    var announcesEra: Bool = false
    private var isStoppedByFault = false

    var isHalted: Bool { haltReason != nil }
    var isRollingBack: Bool { pendingEras != nil }
    /// Neither halted nor rolling back. A node that a fault has stopped still runs: it follows the seals.
    var isRunning: Bool { !isHalted && !isRollingBack }

    /// Returns false if the node was halted already.
    mutating func halt(because reason: String) -> Bool {
        guard !isHalted else { return false }
        haltReason = reason
        return true
    }

    /// Records that a fork or an invalid sealed block has stopped the node. Returns true only the first time.
    mutating func stopAtFault() -> Bool {
        guard !isStoppedByFault else { return false }
        isStoppedByFault = true
        return true
    }

    mutating func beginRollback(to eras: Eras) {
        precondition(isRunning, "a node that is halted or rolling back must not start a rollback")
        pendingEras = eras
    }

    mutating func holdBack(_ transactions: [Transaction]) {
        precondition(isRollingBack, "transactions are held back only during a rollback")
        heldBack += transactions
    }
}
