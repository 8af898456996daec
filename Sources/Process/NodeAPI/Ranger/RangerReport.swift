package import Incidents
package import JSON
public import Primitives
package import Ranger

/// What a node found when it executed a block.
public struct VerdictReport: Sendable {
    public enum Outcome: String, CaseIterable, Sendable {
        case valid, invalid, unknown
    }

    public let height: Height
    public let outcome: Outcome
    /// The broken rule with both values, or why nothing is known.
    public let explanation: String
    /// The fault that proves an invalid block.
    public let fault: Hash32?

    public init(height: Height, outcome: Outcome, explanation: String, fault: Hash32? = nil) {
        (self.height, self.outcome, self.explanation, self.fault) = (height, outcome, explanation, fault)
    }

    package static let format: JSONFormat<Self> = .output("BlockVerdict") { fields in
        fields.derived("height", .quantity) { $0.height }
        fields.derived("verdict", .choice) { $0.outcome }
        fields.derived("explanation", .string) { $0.explanation }
        fields.derived("fault", .nullable(.hash)) { $0.fault }
    }
}

/// How a node's watching stands.
public struct RangerReport: Sendable {
    public var validatedHeight: Height
    public var followedHeight: Height
    public var faultCount: Int
    public var droppedFaults: Int = 0
    public var rejectedReports: Int
    public var pendingEvidence: Int = 0
    public var penalisedPeers: Int
    /// A `NodeService` leaves these two empty, and `ranger_status` adds them.
    package var condition: NodeCondition = .init()
    package var scores: [ValidatorScore] = []

    public init(
        validatedHeight: Height, followedHeight: Height, faultCount: Int, rejectedReports: Int, penalisedPeers: Int
    ) {
        (self.validatedHeight, self.followedHeight) = (validatedHeight, followedHeight)
        (self.faultCount, self.rejectedReports) = (faultCount, rejectedReports)
        self.penalisedPeers = penalisedPeers
    }
}

extension RangerReport: JSONDocument {
    private static let blank: Self = .init(
        validatedHeight: 0, followedHeight: 0, faultCount: 0, rejectedReports: 0, penalisedPeers: 0)

    package static let format: JSONFormat<Self> = .object("RangerStatus", blank: blank) { fields in
        fields.required(
            "validatedHeight", \.validatedHeight, .quantity,
            "All blocks up to this one are valid and final, as far as this node knows.")
        fields.required("followedHeight", \.followedHeight, .quantity, "The highest sealed header.")
        fields.required("faults", \.faultCount, .quantity, "All proofs so far, and the position of the next one.")
        fields.defaulted(
            "droppedFaults", \.droppedFaults, .quantity, "Repetitions that have made room for later proofs.")
        fields.required("rejectedReports", \.rejectedReports, .quantity, "Fault reports that failed verification.")
        fields.defaulted("pendingEvidence", \.pendingEvidence, .quantity, "Proposals and proofs still being checked.")
        fields.required("penalisedPeers", \.penalisedPeers, .quantity)
        fields.inline(\.condition, NodeCondition.format)
        fields.required("scores", \.scores, .array(ValidatorScore.format))
    }
}
