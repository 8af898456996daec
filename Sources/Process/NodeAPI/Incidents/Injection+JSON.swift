import FaultCatalog
package import Incidents
package import JSON
package import Primitives

extension InjectionRecord {
    /// The records of one node, as it serves and stores them. The JSON does not name the node, so the reader supplies it.
    package static func list(of node: Address) -> JSONFormat<[Self]> {
        JSONFormat.array(format).map { records in
            var records: [Self] = records
            for index in records.indices { records[index].node = node }
            return records
        } back: {
            $0
        }
    }

    package static let format: JSONFormat<Self> = .object(
        "InjectionRecord", blank: Self(node: .zero, fault: "", height: 0, status: .waiting)
    ) { fields in
        fields.defaulted("id", \.id, .quantity)
        fields.required("fault", \.fault, .string)
        fields.optional("name", \.name, .string, "The name in a fault file.")
        fields.computed(
            "level", .string, get: { $0.level?.rawValue ?? "" }, set: { $0.level = FaultLevel(rawValue: $1) })
        fields.derived("era", .nullable(.quantity)) { $0.era }
        fields.check { record, reader throws(JSONMismatch) in record.era = try reader.required("era", .quantity) }
        fields.required("height", \.height, .quantity)
        fields.defaulted("round", \.round, .quantity)
        fields.nullable("node", \.actor, .address)
        fields.required("status", \.status, Status.name)
        fields.computed("reason", .string, get: { $0.miss?.reason }, set: { $0.miss?.reason = $1 })
        fields.computed("cause", .choice, get: { $0.miss?.cause }, set: { $0.miss?.cause = $1 })
        fields.nullable("culprits", \.culprits, .array(.address))
        fields.optional("needed", \.needed, .integer, "How many colluders the fault needs.")
        fields.sparse("silenced", \.silenced, .array(.address), "The proposers that stay silent to reach its round.")
        fields.optional(
            "sealedRound", \.sealedRound, .quantity, "For an edited block: the round that sealed its height.")
        fields.optional("account", \.account, .address, "The censored sender.")
        fields.sparse("censors", \.censors, .array(.address))
        fields.defaulted("blocks", \.blocks, .array(.hash))
        fields.defaulted(
            "matches", \.matches, .dictionary(.string, .quantity), "The number of messages that each rule has matched.")
        fields.nullable("expectedRule", \.expectedRule, .string)
        fields.defaulted("harmless", \.isHarmless, .bool)
        fields.defaulted("proposed", \.hasProposed, .bool)
        fields.defaulted(
            "forgesHeights", \.forgesHeights, .bool, "Whether it signs votes for other heights than its own.")
        fields.defaulted("repeat", \.repeats, .bool)
        fields.defaulted("discarded", \.isDiscarded, .bool)
    }

    /// What `testnet_injections` reports of a record.
    static let statusFormat: JSONFormat<Self> = .output("FaultStatus") { fields in
        fields.inline(ScheduledFault.format) { ScheduledFault($0) }
        fields.computed("matches", .dictionary(.string, .quantity)) { $0.matches.isEmpty ? nil : $0.matches }
        fields.derived("status", Status.name) { $0.status }
        fields.computed("appliedHeight", .quantity) { $0.appliedHeight }
        fields.computed("appliedRound", .quantity) { $0.appliedRound }
        fields.computed("reason", .string) { $0.miss?.reason }
        fields.computed("proposed", .bool) { $0.miss != nil && $0.hasProposed ? true : nil }
    }
}

extension InjectionRecord.Status {
    /// The reason and the cause of a miss have fields of their own.
    static let name: JSONFormat<Self> = .choice(among: [.waiting, .bystander, .applied, .missed("", .impossible)]) {
        switch $0 {
        case .waiting: "waiting"
        case .bystander: "bystander"
        case .applied: "applied"
        case .missed: "missed"
        }
    }
}

extension Judgment: JSONDocument {
    private static let detector: JSONFormat<String> = .output("Detector") { $0.derived("node", .string) { $0 } }

    package static let format: JSONFormat<Self> = .output("InjectionSummary") { fields in
        fields.derived("id", .integer) { $0.injection.id }
        fields.derived("fault", .string) { $0.injection.fault }
        fields.derived("name", .string, "The name in the fault file, or else the fault.") { $0.faultName }
        fields.derived("level", .string) { $0.injection.level?.rawValue ?? "" }
        fields.derived("era", .nullable(.integer)) { $0.injection.era }
        fields.derived("height", .integer) { $0.injection.height }
        fields.derived("round", .integer) { $0.injection.round }
        fields.derived("verdict", .choice) { $0.verdict }
        fields.derived("armed", .bool) { $0.isArmed }
        fields.derived("discarded", .bool) { $0.isDiscarded }
        fields.derived("culprits", .array(.string)) { $0.activeCulprits.map($0.name) }
        fields.derived("needed", .nullable(.integer), "How many colluders the fault needs.") {
            $0.outcome.needed
        }
        fields.derived("blocks", .array(.hash)) {
            ($0.outcome.blocks + $0.occurrences.flatMap(\.blocks)).distinct
        }
        fields.derived("occurrences", .array(.integer)) { $0.occurrences.map(\.injection.height) }
        fields.derived("proofs", .array(.hash)) { $0.proofs.map(\.proof.id).distinct }
        fields.derived("knownTo", .array(.string), "The nodes that have a proof.") {
            $0.proofs.map(\.holder).distinct.map($0.name)
        }
        fields.derived("detectedBy", .array(detector), "The nodes that have a proof or a sign of it.") {
            $0.detectors.map($0.name)
        }
        fields.derived("attempts", .integer) { $0.outcome.missedAttempts.count + 1 }
        fields.derived("silenced", .array(.string), "The proposers that stay silent to reach its round.") {
            $0.silenced.map($0.name)
        }
        fields.derived("unavailableTo", .array(.string), "The nodes that cannot get its blob.") {
            $0.nodesLackingBlobs.map($0.name)
        }
        fields.derived("reason", .nullable(.string)) { $0.reason }
        fields.derived("text", .string) { $0.text }
    }
}
