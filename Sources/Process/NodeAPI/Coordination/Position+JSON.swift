package import Coordination
package import JSON
import Primitives

// The messages of Sources/Node/Coordination/README.md as JSON.
extension Position: JSONDocument {
    static let blank: Position = .init(chainID: 0, era: 0, eraID: .zero, height: 0)

    package static let format: JSONFormat<Self> = .object("Position", blank: blank) { fields in
        fields.required("chainId", \.chainID, .quantity)
        fields.required("era", \.era, .quantity)
        fields.required("eraId", \.eraID, .hash)
        fields.required("height", \.height, .quantity)
        fields.defaulted(
            "overrides", \.overrides, .array(.quantity),
            "The id of the latest pending override and drop from each node.")
        fields.check { position, _ in position.overridesHeight = position.height }
        fields.defaulted("overridesHeight", \.overridesHeight, .quantity, "Defaults to the height.")
    }
}

extension PositionRequest: JSONDocument {
    package static let format: JSONFormat<Self> = .object("PositionRequest", blank: Self()) { fields in
        fields.sparse(
            "targets", \.targets, .array(Position.format), "The positions to wait for, at most one for each chain.")
        fields.sparse("links", \.links, .array(.string), "The endpoints of peers that the node must be connected to.")
        fields.sparse("replay", \.awaitsReplay, .bool, "Whether to wait for the transactions that a rollback has kept.")
        fields.sparse("heights", \.heights, .array(.quantity), "The heights whose block hashes the node reports.")
        fields.sparse("agents", \.isForAgents, .bool, "Whether to ask the agents that run in the node.")
        fields.optional("pause", \.pause, .quantity, "The operation for which a service stops following its chain.")
        fields.optional("resume", \.resume, .quantity, "The operation whose pause ends.")
    }
}

extension PositionReport: JSONDocument {
    package static let format: JSONFormat<Self> = .object("PositionReport", blank: Self(.reached)) { fields in
        fields.required(
            "progress", \.progress, .choice(among: [.reached, .behind(""), .blocked("")]) { $0.parts.name })
        fields.computed("reason", .string) {
            $0.progress.parts.reason
        } set: { report, reason in
            if case .behind = report.progress { report.progress = .behind(reason) }
            if case .blocked = report.progress { report.progress = .blocked(reason) }
        }
        fields.optional("position", \.position, Position.format)
        fields.optional("node", \.node, NodeFacts.format)
        fields.optional("blocksAllowed", \.blocksAllowed, .quantity)
        fields.sparse("isSending", \.isSending, .bool)
    }
}

extension PositionReport.Progress {
    fileprivate var parts: (name: String, reason: String?) {
        switch self {
        case .reached: ("reached", nil)
        case .behind(let reason): ("behind", reason)
        case .blocked(let reason): ("blocked", reason)
        }
    }
}

extension NumberedHash {
    fileprivate static let format: JSONFormat<Self> = .object("NumberedHash", blank: Self(.zero, at: 0)) { fields in
        fields.required("height", \.height, .quantity)
        fields.required("hash", \.hash, .hash)
    }
}

extension NodeFacts {
    fileprivate static let format: JSONFormat<Self> = .object(
        "NodeFacts", blank: Self(.zero, headHash: .zero, council: VotingSet(members: [], quorum: 0))
    ) { fields in
        fields.required("address", \.address, .address)
        fields.required("hash", \.headHash, .hash)
        fields.defaulted("council", \.council.members, .array(.address))
        fields.required("quorum", \.council.quorum, .quantity)
        fields.defaulted("peers", \.peers, .array(.address))
        fields.defaulted("cut", \.cut, .array(.address))
        fields.defaulted("banned", \.banned, .array(.address))
        fields.computed("release", .string, get: { _ in Release.version }, set: { $0.release = $1 })
        fields.defaulted("deciders", \.deciders, .array(.address))
        fields.defaulted("hasProvenFault", \.hasProvenFault, .bool)
        fields.defaulted("hasCommittedNext", \.hasCommittedNext, .bool)
        fields.defaulted("hasPendingTransactions", \.hasPendingTransactions, .bool)
        fields.defaulted("oldestState", \.oldestState, .quantity)
        fields.sparse("hasTwins", \.hasTwins, .bool)
        fields.sparse("blocks", \.blocks, .array(NumberedHash.format))
        fields.computed("syncMicrosecondsPerBlock", .quantity) {
            $0.syncTimePerBlock.map { UInt64(clamping: $0.microseconds) }
        } set: { (facts: inout Self, count: UInt64) in
            facts.syncTimePerBlock = .microseconds(UInt32(clamping: count))
        }
    }
}

extension [Absence] {
    package static let format: JSONFormat<[Absence]> = .array(
        .object("Absence", blank: Absence("", reason: "")) { fields in
            fields.required("name", \.name, .string)
            fields.required("reason", \.reason, .string)
        })

    package var json: JSONValue { Self.format.write(self) }
}
