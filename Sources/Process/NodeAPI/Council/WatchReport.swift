package import Chain
package import Health
package import Incidents
package import JSON
package import Primitives
package import Ranger

/// Whether a validator or ranger takes part in its network.
public struct WatchReport: Sendable {
    package var headHeight: Height = 0
    package var headAgeMilliseconds: UInt64?
    package var activeHeight: Height = 0
    package var condition: NodeCondition = .init()
    package var silentThrough: Height?
    package var silentUntilHeard: [Address] = []
    package var peers: [Address] = []
    package var banned: [Address] = []
    package var clock: ClockReport = .init()
    package var unavailableBlobs: [UnavailableBlobs] = []
    package var disturbances: [ActiveDisturbance] = []
    package var tokenFingerprint: Bytes = []
    package var ignoredFault: StopReport?
    /// Nil for `import`, which serves the chain of another client.
    package var genesisHash: Hash32?
    package var refusals: [PeerRefusal] = []
    /// For the node's own health check; it is not in the document.
    package var isFetchingBlobs: Bool = false
    /// The node's Unix time, including an injected skew. It is for the metrics, and is not in the document.
    package var wallClockMilliseconds: UInt64?
    /// The chain's recovery records, if it can have any. Only the node itself has them; they are not in the document.
    package var eras: Eras?

    package var stopped: StopReport? { condition.stopped }
    package var haltedBecause: String? { condition.haltedBecause }

    package func conduct(of node: Address, scores: [ValidatorScore]) -> NodeConduct {
        NodeConduct(of: node, era: clock.rolledBackAt ?? 0, head: headHeight, hasHalted: stopped != nil, scores: scores)
    }

    package static let format: JSONFormat<Self> = .object("CouncilStatus", blank: .init()) { fields in
        fields.required("headHeight", \.headHeight, .quantity)
        fields.nullable(
            "headAgeMilliseconds", \.headAgeMilliseconds, .quantity,
            "By this node's monotonic clock. Null if it has only loaded or fetched the head.")
        fields.defaulted(
            "activeHeight", \.activeHeight, .quantity,
            "The height above the head if this validator has begun to agree on that block, and otherwise the head.")
        fields.inline(\.condition, NodeCondition.format)
        fields.nullable(
            "silentThrough", \.silentThrough, .quantity,
            "If this validator has lost its vote log, the last height at which it does not vote.")
        fields.defaulted(
            "silentUntilHeard", \.silentUntilHeard, .array(.address),
            "It votes again as soon as these validators have reported its earlier votes.")
        fields.defaulted("peers", \.peers, .array(.address))
        fields.defaulted("banned", \.banned, .array(.address))
        fields.defaulted("clock", \.clock, ClockReport.format)
        fields.defaulted(
            "unavailableBlobs", \.unavailableBlobs, .array(unavailableFormat),
            "The sealed blocks with blobs that no peer has delivered, oldest first.")
        fields.defaulted(
            "disturbances", \.disturbances, .array(disturbanceFormat), "What is injected into this node and its links.")
        fields.defaulted(
            "tokenFingerprint", \.tokenFingerprint, .data,
            "The same for all nodes of a chain that have the same rpcToken, and empty for a node without one.")
        fields.optional(
            "ignoredFault", \.ignoredFault, StopReport.format,
            "A block that is proven invalid, and that this validator builds on because it has colluded in sealing it.")
        fields.optional("genesisHash", \.genesisHash, .hash)
        fields.sparse(
            "refusals", \.refusals, .array(PeerRefusal.format),
            "The peers that have refused this node's last attempt to connect.")
    }

    private static let disturbanceFormat: JSONFormat<ActiveDisturbance> = .object("Disturbance", blank: .init(.fault)) {
        fields in
        fields.required("kind", \.kind, .choice)
        fields.optional("peer", \.peer, .address)
        fields.optional("amount", \.amount, .integer, "Milliseconds, or percent for a loss.")
        fields.optional("fault", \.fault, .string)
    }

    private static let unavailableFormat: JSONFormat<UnavailableBlobs> = .object(
        "UnavailableBlobs", blank: .init(height: 0, block: .zero, versionedHashes: [])
    ) { fields in
        fields.required("height", \.height, .quantity)
        fields.required("block", \.block, .hash)
        fields.required("versionedHashes", \.versionedHashes, .array(.hash))
    }
}

extension WatchReport: JSONDocument {
    package init(
        headHeight: Height, stopped: Standstill?, haltedBecause: String?, archivedVotes: Int,
        archivedHeights: Int, keyClashes: [KeyClash]
    ) {
        let condition: NodeCondition = .init(
            haltedBecause: haltedBecause, stopped: stopped.map { StopReport($0, head: headHeight) },
            archivedVotes: archivedVotes, archivedHeights: archivedHeights, keyClashes: keyClashes)
        self.init(headHeight: headHeight, activeHeight: headHeight, condition: condition)
    }
}

extension HeightView {
    package mutating func read(_ status: WatchReport) {
        (peers, disturbances) = (status.peers, status.disturbances)
        blocksLackingBlobs = status.unavailableBlobs.map { ($0.height, $0.block) }
        halt = status.stopped.map { ($0.lastGoodHeight, $0.cause == .fork, $0.reason) }
        setInability(hasFailed: status.haltedBecause != nil, hasLostVotes: status.silentThrough != nil)
    }
}

package struct PeerRefusal: Hashable, JSONDocument {
    package var peer: String
    package var reason: String

    package init(peer: String, reason: String) { (self.peer, self.reason) = (peer, reason) }

    package var text: String { "\(peer) refuses the connection: \(reason)" }

    package static let format: JSONFormat<Self> = .object("PeerRefusal", blank: .init(peer: "", reason: "")) { fields in
        fields.required("peer", \.peer, .string, "Its host and port.")
        fields.required("reason", \.reason, .string)
    }
}

/// The chain's clock and mining mode, which cheat codes can change.
package struct ClockReport: JSONDocument {
    /// The distance from the wall clock at the head. At least one of the two is zero.
    package var aheadMilliseconds: UInt64 = 0
    package var behindMilliseconds: UInt64 = 0
    package var pendingOffset: Int64 = 0
    package var rhythm: ChainClock.Rhythm = .configured
    package var rolledBackAt: UInt64?

    /// The same distance with a sign, which is negative if the chain is behind.
    package var offset: Int64 {
        get { Int64(bitPattern: aheadMilliseconds &- behindMilliseconds) }
        set { (aheadMilliseconds, behindMilliseconds) = (UInt64(clamping: newValue), min(newValue, 0).magnitude) }
    }

    package static let format: JSONFormat<Self> = .object("ChainClock", blank: .init()) { fields in
        fields.required("aheadMilliseconds", \.aheadMilliseconds, .quantity)
        fields.defaulted("behindMilliseconds", \.behindMilliseconds, .quantity)
        fields.defaulted(
            "pendingOffsetMilliseconds", \.pendingOffset, .integer, "The offset after pending cheat codes.")
        fields.required(
            "blocks", \.rhythm, .text("a mining mode", parse: rhythm(named:)) { $0.name },
            "configured, onDemand, byHand, or an interval such as \"every 500 ms\".")
        fields.nullable("wentBackAt", \.rolledBackAt, .quantity, "The Unix time of the latest rollback, in seconds.")
    }

    private static func rhythm(named name: String) -> ChainClock.Rhythm? {
        let intervals: [ChainClock.Rhythm] = name.split(separator: " ").compactMap { UInt64($0) }.map { .every($0) }
        return ([.configured, .onDemand, .byHand] + intervals).first { $0.name == name }
    }
}
