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

    /// It also reads a `FaultStatus`, which is all that a node of an earlier release reports.
    package static let format: JSONFormat<Self> = .object(
        "InjectionRecord", blank: Self(node: .zero, fault: "", height: 0, status: .waiting)
    ) { fields in
        fields.defaulted("id", \.id, .quantity)
        fields.required("fault", \.fault, .string)
        fields.optional("name", \.name, .string, "The name in a fault file.")
        fields.defaulted("level", \.level, .string)
        fields.nullable("era", \.era, .quantity)
        fields.required("height", \.height, .quantity)
        fields.defaulted("round", \.round, .quantity)
        fields.nullable("node", \.actor, .address)
        fields.required("status", \.status, Status.name)
        fields.computed("reason", .string, get: { $0.miss?.reason }, set: { $0.miss?.reason = $1 })
        fields.computed("cause", .choice, get: { $0.miss?.cause }, set: { $0.miss?.cause = $1 })
        fields.nullable("culprits", \.culprits, .array(.address))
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

    private var miss: (reason: String, cause: MissCause)? {
        get { if case .missed(let reason, let cause) = status { (reason, cause) } else { nil } }
        set { if let newValue { status = .missed(newValue.reason, newValue.cause) } }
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

extension InjectionSummary: JSONDocument {
    package static let format: JSONFormat<Self> = .output("InjectionSummary") { fields in
        fields.derived("id", .integer) { $0.outcome.injection.id }
        fields.derived("fault", .string) { $0.outcome.injection.fault }
        fields.derived("name", .string, "The name in the fault file, or else the fault.") { $0.name }
        fields.derived("level", .string) { $0.outcome.injection.level }
        fields.derived("era", .nullable(.integer)) { $0.outcome.injection.era }
        fields.derived("height", .integer) { $0.outcome.injection.height }
        fields.derived("round", .integer) { $0.outcome.injection.round }
        fields.derived("verdict", .choice) { $0.verdict }
        fields.derived("armed", .bool) { $0.outcome.isArmed }
        fields.derived("discarded", .bool) { $0.outcome.isDiscarded }
        fields.derived("culprits", .array(.string)) { $0.culprits }
        fields.derived("blocks", .array(.hash)) { ($0.outcome.blocks + $0.occurrences.flatMap(\.blocks)).distinct }
        fields.derived("occurrences", .array(.integer)) { $0.occurrences.map(\.injection.height) }
        fields.derived("proofs", .array(.hash)) { $0.proofs.map(\.id).distinct }
        fields.derived("knownTo", .array(.string), "The nodes that have a proof.") { $0.holders }
        fields.derived("unavailableTo", .array(.string), "The nodes that cannot get its blob.") { $0.nodesLackingBlobs }
        fields.derived("reason", .nullable(.string)) { $0.reason }
        fields.derived("text", .string) { $0.text }
    }
}
