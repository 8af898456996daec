public import FaultCatalog
package import Incidents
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

/// What became of a fault that this node was told to commit.
public struct FaultStatus: Sendable, Hashable {
    public enum Outcome: Sendable, Hashable {
        /// Its height is yet to be sealed.
        case waiting
        /// It was not this node's part.
        case bystander
        case applied(height: Height, round: UInt64)
        /// It came to nothing, for this reason.
        case missed(String)
    }

    public let scheduled: ScheduledFault
    public let outcome: Outcome
    /// Whether the node has proposed the faulty block of an injection that was missed.
    public let hasProposed: Bool
    /// By the path of a message rule: how many messages it has matched.
    public var matches: [String: Int] = [:]

    public init(_ scheduled: ScheduledFault, _ outcome: Outcome, hasProposed: Bool = false) {
        (self.scheduled, self.outcome, self.hasProposed) = (scheduled, outcome, hasProposed)
    }
}

extension FaultStatus {
    static let format: JSONFormat<Self> = .output("FaultStatus") { fields in
        fields.inline(ScheduledFault.format) { $0.scheduled }
        fields.computed("matches", .dictionary(.string, .quantity)) { $0.matches.isEmpty ? nil : $0.matches }
        fields.derived("status", InjectionRecord.Status.name) {
            switch $0.outcome {
            case .waiting: .waiting
            case .bystander: .bystander
            case .applied: .applied
            case .missed(let reason): .missed(reason, .impossible)
            }
        }
        fields.computed("appliedHeight", .quantity) { $0.turn?.height }
        fields.computed("appliedRound", .quantity) { $0.turn?.round }
        fields.computed("reason", .string) { $0.missReason }
        fields.computed("proposed", .bool) { $0.missReason != nil && $0.hasProposed ? true : nil }
    }

    private var turn: (height: Height, round: UInt64)? {
        if case .applied(let height, let round) = outcome { (height, round) } else { nil }
    }

    private var missReason: String? { if case .missed(let reason) = outcome { reason } else { nil } }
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

/// The output of `inject --json`. A node reads it when it runs that command for `testnet_proposeBlock`.
package struct InjectionReceipt: JSONDocument {
    package var fault: String
    package var level: String
    package var height: Height
    package var round: UInt64
    package var id: UInt64

    package init(fault: String, level: String, height: Height, round: UInt64, id: UInt64) {
        (self.fault, self.level, self.height, self.round, self.id) = (fault, level, height, round, id)
    }

    package static let format: JSONFormat<Self> = .object(
        "InjectionReceipt", blank: Self(fault: "", level: "", height: 0, round: 0, id: 0)
    ) { fields in
        fields.required("fault", \.fault, .string)
        fields.required("level", \.level, .string)
        fields.required("height", \.height, .integer)
        fields.required("round", \.round, .integer)
        fields.required("id", \.id, .integer)
    }
}
