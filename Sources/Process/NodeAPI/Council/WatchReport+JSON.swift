import Chain
import Health
package import Incidents
package import JSON
import Primitives

extension WatchReport: JSONDocument {
    package static let format: JSONFormat<Self> = .object("CouncilStatus", blank: .init()) { fields in
        fields.optional("node", \.address, .address)
        fields.defaulted("era", \.era, .quantity, "The number of the latest rollback that this node has followed.")
        fields.defaulted("eraId", \.eraID, .hash)
        fields.optional("keptHeight", \.keptHeight, .quantity, "The last block that this rollback has kept.")
        fields.required("headHeight", \.headHeight, .quantity)
        fields.computed(
            "servedHeight", .quantity, "The latest block that clients get. It is below the head after a fork.",
            get: { $0.servedHeight }, set: { $0.servedHeight = $1 })
        fields.defaulted("headHash", \.headHash, .hash)
        fields.defaulted("headTime", \.headTime, .quantity)
        fields.nullable(
            "headAgeMilliseconds", \.headAgeMilliseconds, .quantity,
            "By this node's monotonic clock. Null if it has only loaded or fetched the head.")
        fields.defaulted(
            "activeHeight", \.activeHeight, .quantity,
            "The height above the head if this validator has begun to agree on that block, and otherwise the head.")
        fields.optional(
            "failingMilliseconds", \.failingMilliseconds, .quantity,
            "Since the first round of the next block failed, once two have.")
        fields.defaulted(
            "council", \.council, .array(.address), "Of the next block, like the committee and the quorum.")
        fields.defaulted("committee", \.committee, .array(.address))
        fields.defaulted("quorum", \.quorum, .quantity)
        fields.inline(\.condition, NodeCondition.format)
        fields.defaulted("pendingEvidence", \.pendingEvidence, .quantity, "Proposals and proofs still being checked.")
        fields.nullable(
            "silentThrough", \.silentThrough, .quantity,
            "If this validator's vote log is lost or may be out of date, the last height at which it does not vote.")
        fields.defaulted(
            "silentUntilHeard", \.silentUntilHeard, .array(.address),
            "It votes again as soon as these validators have reported its earlier votes.")
        fields.defaulted("peers", \.peers, .array(.address))
        fields.defaulted("peerEndpoints", \.peerEndpoints, .array(.string), "Where each of the peers listens.")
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
        fields.sparse("hasTwins", \.hasTwins, .bool, "Whether a partition runs colluders on both of its sides.")
        fields.sparse(
            "uncomparedNodes", \.uncomparedNodes, .array(.string),
            "The nodes that are down, and may have a branch that twins have sealed.")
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

extension PeerRefusal: JSONDocument {
    package static let format: JSONFormat<Self> = .object("PeerRefusal", blank: .init(peer: "", reason: "")) { fields in
        fields.required("peer", \.peer, .string, "Its host and port.")
        fields.required("reason", \.reason, .string)
    }
}

extension ClockReport: JSONDocument {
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
