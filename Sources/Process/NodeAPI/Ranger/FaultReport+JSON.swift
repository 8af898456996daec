import FaultProofs
package import Incidents
package import JSON
import Primitives

extension FaultReport: JSONDocument {
    package static let blank: FaultReport = .init(
        id: .zero, kind: .pair, rule: "", era: 0, height: 0, block: .zero, guilty: [])

    /// The form of an event. A node sends `sealed` only together with `undone` and `discarded`.
    package var withoutStanding: FaultReport {
        var report: FaultReport = self
        for mark in [Mark.sealed, .undone, .discarded] { report.marks[mark] = nil }
        return report
    }

    package static let format: JSONFormat<Self> = format("Fault", numbers: .quantity)
    /// The form of `faults --json`.
    package static let listedFormat: JSONFormat<Self> = format("ListedFault", numbers: .integer)

    private static func format(_ title: String, numbers: JSONFormat<UInt64>) -> JSONFormat<Self> {
        .object(title, blank: blank) { fields in
            fields.optional("drill", \.marks[.drill], .bool, "Whether the author has disclosed the block as a drill.")
            fields.optional(
                "undone", \.marks[.undone], .bool, "Whether a rollback has undone it, so nobody is slashed.")
            fields.optional("discarded", \.marks[.discarded], .bool, "Whether its height has been discarded.")
            fields.optional(
                "replaced", \.marks[.replaced], .bool, "Whether a load, a reset or a restore has replaced its chain.")
            fields.optional(
                "injected", \.marks[.injected], .bool, "Whether the node knew of an injection that has ordered it.")
            fields.optional("sealed", \.marks[.sealed], .bool)
            fields.required("id", \.id, .hash)
            fields.defaulted("summary", \.headline, .string)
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

extension [FaultReport] {
    /// Where the next page begins, if this one was requested from `start`.
    package func nextPosition(after start: UInt64) -> UInt64 {
        last?.position.map { $0 &+ 1 } ?? start
    }
}
