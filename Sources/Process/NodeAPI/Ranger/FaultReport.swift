package import FaultProofs
import Incidents
package import JSON
package import Primitives

/// A proven fault as a node reports it. Unlike a `ProvenFault`, it has not been verified by its reader.
package struct FaultReport: JSONDocument, Hashable {
    /// A chain without an economy has no drills. Events lack all four of these.
    package var isDrill, isUndone, isDiscarded, isSealed: Bool?
    /// Set only for a fault of a replaced chain.
    package var isReplaced: Bool?
    /// Set only if true.
    package var isInjected: Bool?
    package var id: Hash32 = .zero
    package var summary: String = ""
    package var kind: FaultProof.Kind = .pair
    package var rule: String = ""
    package var height: Height = 0
    package var era: UInt64 = 0
    package var round: UInt64?
    package var block: Hash32 = .zero
    package var guilty: [Address] = []
    package var expected: String = ""
    package var found: String = ""
    package var firstSeenMilliseconds: UInt64 = 0
    package var proofSize: UInt64 = 0
    /// Only `ranger_getFault` returns these.
    package var proof, evidence: Bytes?
    /// Only `ranger_getFaults` returns it.
    package var position: UInt64?

    package static let format: JSONFormat<Self> = format("Fault", numbers: .quantity)
    /// The form of `faults --json`.
    package static let listedFormat: JSONFormat<Self> = format("ListedFault", numbers: .integer)

    private static func format(_ title: String, numbers: JSONFormat<UInt64>) -> JSONFormat<Self> {
        .object(title, blank: .init()) { fields in
            fields.optional("drill", \.isDrill, .bool, "Whether the author has disclosed the block as a drill.")
            fields.optional("undone", \.isUndone, .bool, "Whether a rollback has undone it, so nobody is slashed.")
            fields.optional("discarded", \.isDiscarded, .bool, "Whether its height has been discarded.")
            fields.optional(
                "replaced", \.isReplaced, .bool, "Whether a load, a reset or a restore has replaced its chain.")
            fields.optional(
                "injected", \.isInjected, .bool, "Whether the node knew of an injection that has ordered it.")
            fields.optional("sealed", \.isSealed, .bool)
            fields.required("id", \.id, .hash)
            fields.defaulted("summary", \.summary, .string)
            fields.required("kind", \.kind, .choice)
            fields.required("rule", \.rule, .string)
            fields.required("height", \.height, numbers)
            fields.defaulted("era", \.era, .quantity)
            fields.nullable("round", \.round, numbers)
            fields.required("block", \.block, .hash)
            fields.required("guilty", \.guilty, .array(.address))
            fields.required("expected", \.expected, .string)
            fields.required("found", \.found, .string)
            fields.required("firstSeen", \.firstSeenMilliseconds, numbers, "Unix time in milliseconds.")
            fields.required("proofSize", \.proofSize, numbers)
            fields.optional("position", \.position, numbers, "Its place in this node's list, which never changes.")
            fields.optional("proof", \.proof, .data)
            fields.optional("evidence", \.evidence, .data)
        }
    }
}

extension FaultReport {
    package static let blank: FaultReport = .init()

    package init(_ record: FaultRecord) {
        let fault: ProvenFault = record.fault
        self.init(
            id: record.id, summary: fault.headline, kind: fault.kind, rule: fault.rule, height: fault.height,
            era: fault.era, round: fault.round, block: fault.block, guilty: fault.guilty, expected: fault.expected,
            found: fault.found, firstSeenMilliseconds: record.firstSeenMilliseconds,
            proofSize: UInt64(record.proof.count))
        if record.isInjected { isInjected = true }
    }
}

extension [FaultReport] {
    /// Where the next page begins, if this one was requested from `start`.
    package func nextPosition(after start: UInt64) -> UInt64 {
        last?.position.map { $0 &+ 1 } ?? start
    }
}

extension ProofSummary {
    package init(_ fault: FaultReport) {
        self.init(
            id: fault.id, kind: fault.kind, rule: fault.rule, era: fault.era, height: fault.height,
            block: fault.block, guilty: fault.guilty)
        (expected, found, headline) = (fault.expected, fault.found, fault.summary)
        (isDiscarded, isSealed) = (fault.isDiscarded == true, fault.isSealed ?? (fault.guilty.count > 1))
    }
}
