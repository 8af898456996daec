package import Chain
import Coordination
package import Health
package import Primitives
package import Ranger

/// What a node says about itself at one moment: the result of `council_status`.
public struct WatchReport: Sendable {
    /// Nil for `import`, which serves the chain of another client.
    package var address: Address?
    package var genesisHash: Hash32?
    package var era: UInt64 = 0
    package var eraID: Hash32 = .zero
    /// The last block that the latest rollback has kept.
    package var keptHeight: Height?
    package var headHeight: Height = 0
    package var headHash: Hash32 = .zero
    package var headTime: UInt64 = 0
    package var headAgeMilliseconds: UInt64?
    package var activeHeight: Height = 0
    /// For how long this validator's rounds of the next block have been failing.
    package var failingMilliseconds: UInt64?
    /// Of the next block.
    package var council: [Address] = []
    package var committee: [Address] = []
    package var quorum: Int = 0
    package var condition: NodeCondition = .init()
    package var pendingEvidence: Int = 0
    package var silentThrough: Height?
    package var silentUntilHeard: [Address] = []
    package var peers: [Address] = []
    /// Where each of `peers` listens.
    package var peerEndpoints: [String] = []
    package var banned: [Address] = []
    package var clock: ClockReport = .init()
    package var unavailableBlobs: [UnavailableBlobs] = []
    package var disturbances: [ActiveDisturbance] = []
    package var tokenFingerprint: Bytes = []
    package var ignoredFault: StopReport?
    package var refusals: [PeerRefusal] = []
    package var hasTwins: Bool = false
    /// The names of the nodes that are down, and have not been compared since twins ran.
    package var uncomparedNodes: [String] = []
    /// For the node's own health check; it is not in the document.
    package var isFetchingBlobs: Bool = false
    /// The node's Unix time, including an injected skew. It is for the metrics, and is not in the document.
    package var wallClockMilliseconds: UInt64?
    /// The chain's recovery records, if it can have any. Only the node itself has them; they are not in the document.
    package var eras: Eras?
    /// Nil if the node has not said what it serves.
    private var reportedServedHeight: Height?

    package init(headHeight: Height = 0, stopped: Standstill? = nil, haltedBecause: String? = nil) {
        (self.headHeight, activeHeight, condition.haltedBecause) = (headHeight, headHeight, haltedBecause)
        condition.stopped = stopped.map { StopReport($0, head: headHeight) }
    }

    package var stopped: StopReport? { condition.stopped }
    package var haltedBecause: String? { condition.haltedBecause }
    /// The latest block that the node serves. After a fork, it has later ones.
    package var servedHeight: Height {
        get { reportedServedHeight ?? stopped?.lastGoodHeight ?? headHeight }
        set { reportedServedHeight = newValue }
    }

    /// Why clients cannot use this node, although the chain is not at fault.
    package var localFailure: String? {
        guard haltedBecause == nil, servedHeight < stopped?.lastGoodHeight ?? headHeight else { return haltedBecause }
        return "it serves block \(servedHeight), although its head is block \(headHeight)"
    }

    var position: Position { Position(chainID: 0, era: era, eraID: eraID, height: headHeight) }

    /// The Unix time at which the head was made, or at which a rollback returned to it.
    var headSince: UInt64 {
        let made: UInt64 = headTime - min(headTime, clock.aheadMilliseconds / 1_000)
        return max(made &+ clock.behindMilliseconds / 1_000, clock.rolledBackAt ?? 0)
    }

    package func conduct(of node: Address, scores: [ValidatorScore]) -> NodeConduct {
        NodeConduct(of: node, era: era, head: headHeight, hasHalted: stopped != nil, scores: scores)
    }
}

/// The fields that `council_status` and `ranger_status` have in common.
package struct NodeCondition: Sendable {
    /// The reason for a halt starts with this if the node will resume without a restart.
    package static let waitingPrefix: String = "waiting: "

    package var haltedBecause: String?
    package var stopped: StopReport?
    package var archivedVotes: Int = 0
    package var archivedHeights: Int = 0
    package var keyClashes: [KeyClash] = []

    package init() {}
}

/// A `Standstill` in the words of the node that has stopped.
package struct StopReport: Sendable, Hashable {
    package var lastGoodHeight: Height = 0
    package var height: Height = 0
    package var cause: Standstill.Cause = .invalidBlock
    package var rule: String = ""
    package var block: Hash32 = .zero
    package var fault: Hash32?
    package var signers: [Address] = []
    package var reason: String = ""
    package var advice: String = ""

    package init(lastGoodHeight: Height = 0, reason: String = "") {
        (self.lastGoodHeight, height, self.reason) = (lastGoodHeight, lastGoodHeight + 1, reason)
    }

    package init(_ stop: Standstill, head: Height) {
        (lastGoodHeight, height, cause, rule) = (stop.lastGood(head: head), stop.height, stop.cause, stop.rule)
        (block, fault, signers) = (stop.block, stop.fault == .zero ? nil : stop.fault, stop.guilty)
        (reason, advice) = (stop.reason, stop.advice)
    }
}

package struct PeerRefusal: Sendable, Hashable {
    package var peer: String
    package var reason: String

    package init(peer: String, reason: String) { (self.peer, self.reason) = (peer, reason) }

    package var text: String { "\(peer) refuses the connection: \(reason)" }
}

/// The chain's clock and mining mode, which cheat codes can change.
package struct ClockReport: Sendable {
    /// The distance from the wall clock at the head. At least one of the two is zero.
    package var aheadMilliseconds: UInt64 = 0
    package var behindMilliseconds: UInt64 = 0
    package var pendingOffset: Int64 = 0
    package var rhythm: ChainClock.Rhythm = .configured
    package var rolledBackAt: UInt64?

    package init() {}

    /// The same distance with a sign, which is negative if the chain is behind.
    package var offset: Int64 {
        get { Int64(bitPattern: aheadMilliseconds &- behindMilliseconds) }
        set { (aheadMilliseconds, behindMilliseconds) = (UInt64(clamping: newValue), min(newValue, 0).magnitude) }
    }
}
