public import FaultCatalog
public import Incidents
package import JSON
public import Primitives

/// A built-in fault or a shipped fault file.
public struct FaultDescription: Sendable {
    public let name: String
    public let row: FaultRow

    public init(name: String, row: FaultRow) { (self.name, self.row) = (name, row) }

    package static let builtIn: [FaultDescription] = FaultKind.builtIn.map { Self(name: $0.rawValue, row: $0.row) }

    private static let level: JSONFormat<FaultLevel> = .output("LevelDescription") { fields in
        fields.derived("code", FaultLevel.format) { $0 }
        fields.derived("name", .string) { $0.name }
        fields.derived("summary", .string) { $0.summary }
        fields.derived("takesColluders", .bool) { $0.takesColluders }
    }

    static let format: JSONFormat<Self> = .output("FaultDescription") { fields in
        fields.derived("fault", .string) { $0.name }
        fields.derived("id", .string) { $0.row.id }
        fields.derived("title", .string) { $0.row.title }
        fields.derived("group", .string) { $0.row.group.rawValue }
        fields.derived("levels", .array(FaultLevel.format)) { $0.row.levels }
        fields.derived("levelDescriptions", .array(level)) { $0.row.levels }
        fields.derived("rounds", .array(.quantity)) { Array((FaultKind(rawValue: $0.name) ?? .custom).rounds) }
        fields.derived("repeatable", .array(FaultLevel.format), "The levels at which it can repeat.") { fault in
            fault.row.levels.filter(fault.row.mayRepeat)
        }
        fields.derived("duration", .choice) { $0.row.duration }
        fields.derived("deed", .string) { $0.row.author.rawValue }
        fields.derived("summary", .string) { $0.row.summary }
        fields.derived("observable", .string) { $0.row.observable }
    }
}

/// A fault as one node has scheduled it.
public struct ScheduledFault: Sendable, Hashable {
    public var fault: String
    public var level: FaultLevel?
    public var height: Height
    public var round: UInt64?
    public var seed: UInt64
    public var actor: Address?
    public var initiator: Address?
    public var isTooLate: Bool = false
    public var mayMove: Bool = false

    public init(fault: String, level: FaultLevel?, height: Height, round: UInt64?, seed: UInt64, actor: Address? = nil)
    {
        (self.fault, self.level, self.height, self.round, self.seed) = (fault, level, height, round, seed)
        self.actor = actor
    }

    static let format: JSONFormat<Self> = .object(
        "ScheduledFault", blank: Self(fault: "", level: nil, height: 0, round: nil, seed: 0)
    ) { fields in
        fields.required("fault", \.fault, .string)
        fields.nullable("level", \.level, FaultLevel.format)
        fields.required("height", \.height, .quantity)
        fields.nullable("round", \.round, .quantity)
        fields.required("seed", \.seed, .quantity)
        fields.nullable("node", \.actor, .address)
        fields.optional("initiator", \.initiator, .address, "The validator without which the fault does not start.")
        fields.computed(
            "tooLate", .bool, "This node is the initiator, and the block is already proposed.",
            get: { $0.initiator == nil ? nil : $0.isTooLate }, set: { $0.isTooLate = $1 })
        fields.sparse("mayMove", \.mayMove, .bool, "The committee is yet to be drawn, so the fault may occur later.")
    }
}

extension ScheduledFault {
    public init(_ record: InjectionRecord) {
        self.init(
            fault: record.fault, level: record.level, height: record.height, round: record.round, seed: record.seed,
            actor: record.actor)
    }
}

/// What honest nodes would make of a fault's block.
package struct DryRunResult: JSONDocument {
    package var verdict: DryRunVerdict
    package var rule: String?
    package var reason: String?

    package init(_ verdict: DryRunVerdict, rule: String? = nil, reason: String? = nil) {
        (self.verdict, self.rule, self.reason) = (verdict, rule, reason)
    }

    package static let format: JSONFormat<Self> = .object("DryRunResult", blank: Self(.valid)) { fields in
        fields.required("verdict", \.verdict, .choice)
        fields.nullable("rule", \.rule, .string)
        fields.nullable("reason", \.reason, .string)
    }
}
