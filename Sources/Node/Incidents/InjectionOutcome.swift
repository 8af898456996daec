import FaultCatalog
public import Primitives

/// What the nodes have done for one injection, according to their own records. `Judgment` weighs that against the evidence.
public struct InjectionOutcome: Sendable, Hashable {
    public typealias Miss = (node: Address, reason: String, cause: InjectionRecord.MissCause)

    /// The record of a culprit, or else one of the latest era. A node that lags has taken the order in an earlier one.
    public let injection: InjectionRecord
    /// The records of the first turn in which the fault occurred, or else of the latest turn.
    private let turn: [InjectionRecord]
    private let records: [InjectionRecord]
    /// Whether only nodes without a part have responded, and none of them knows the committee's part either.
    let isUnattributed: Bool

    /// - Parameter records: All of one injection. Nil if there are none.
    public init?(_ records: [InjectionRecord]) {
        self.init(records, isUnattributed: records.allSatisfy { $0.culprits == nil && $0.status == .bystander })
    }

    public init(_ record: InjectionRecord) {
        injection = record
        turn = [record]
        records = [record]
        isUnattributed = false
    }

    private init?(_ records: [InjectionRecord], isUnattributed: Bool) {
        let turns: [[InjectionRecord]] = Self.turns(in: records)
        let turn: [InjectionRecord] = turns.first(where: Self.hasOccurred) ?? turns.last ?? []
        guard let first = turn.first(where: \.hasMisbehaved) ?? turn.max(by: { $0.era < $1.era })
        else { return nil }
        (injection, self.turn, self.records, self.isUnattributed) = (first, turn, records, isUnattributed)
    }

    private static func turns(in records: [InjectionRecord]) -> [[InjectionRecord]] {
        records.map(\.height).distinct.sorted().map { height in records.filter { $0.height == height } }
    }

    /// Each height at which it was tried or has repeated, by itself, in ascending order.
    public var turns: [InjectionOutcome] {
        Self.turns(in: records).compactMap { InjectionOutcome($0, isUnattributed: isUnattributed) }
    }

    /// The earlier attempts, which consensus went past.
    public var missedAttempts: [InjectionOutcome] {
        injection.repeats ? [] : turns.filter { $0.injection.height < injection.height && $0.miss?.cause == .timing }
    }

    /// One for each injection, the latest first.
    public static func all(in records: [InjectionRecord]) -> [InjectionOutcome] {
        records.map(\.id).distinct.compactMap { id in InjectionOutcome(records.filter { $0.id == id }) }.sorted {
            ($0.injection.era, $0.injection.height) > ($1.injection.era, $1.injection.height)
        }
    }

    private static func hasOccurred(in turn: [InjectionRecord]) -> Bool {
        guard let applied = turn.first(where: { $0.status == .applied }) else { return false }
        // Colluders also seal the valid block of a proposer that the injection has reached too late.
        return applied.level?.needsQuorum != true
            || !turn.contains { record in
                guard case .missed = record.status else { return false }
                return record.node == applied.culprits?.first && record.blocks.isEmpty
            }
    }

    /// Whether a culprit says so.
    public var hasOccurred: Bool { Self.hasOccurred(in: turn) }
    public var isHarmless: Bool { turn.contains(where: \.isHarmless) }
    public var isDiscarded: Bool { turn.contains { $0.isDiscarded && $0.era == injection.era } }
    /// Whether its height is final. Until then, it may move to a later one.
    public var isPlaced: Bool { miss != nil || turn.contains { $0.culprits != nil } }
    /// The blocks that its culprits have signed and sent.
    public var blocks: [Hash32] { turn.flatMap(\.blocks).distinct }
    /// Whether a node still has to report its part in the turn.
    public var isAwaitingReports: Bool { turn.contains { $0.status == .waiting } }

    public func awaitsReport(of node: Address) -> Bool {
        turn.last { $0.node == node }.map { $0.status == .waiting } ?? culprits.contains(node)
    }

    /// The nodes that have a record of the turn.
    var informedNodes: [Address] { turn.map(\.node) }
    var isWaiting: Bool { records.contains { $0.status == .waiting } }
    /// From its first turn to its latest one.
    var heights: ClosedRange<Height> {
        records.reduce(injection.height) { min($0, $1.height) }...records.reduce(0) { max($0, $1.height) }
    }

    func hasTurn(at height: Height) -> Bool { records.contains { $0.height == height && $0.culprits != nil } }

    /// Whether the node that starts the fault is known and has not responded, or no validator has.
    var isInitiatorUnheard: Bool {
        isUnattributed || culprits.first.map { node in !turn.contains { $0.node == node } } == true
    }

    /// Whether an honest validator has sealed the block of an edited round, whose proposer cannot be asked.
    var wasAccepted: Bool {
        isInitiatorUnheard && turn.contains { $0.sealedRound == injection.round && !culprits.contains($0.node) }
    }

    /// The proposers that stay silent so that its round is reached.
    var silenced: [Address] { turn.flatMap(\.silenced).distinct }

    /// The initiator first. A node that reports its own misbehavior is one, even if it names no others.
    public var culprits: [Address] {
        (turn.flatMap { $0.culprits ?? [] } + turn.filter { $0.culprits == nil && $0.hasMisbehaved }.map(\.node))
            .distinct
    }

    /// How many colluders the fault needs. Nil for a level without colluders.
    public var needed: Int? { turn.lazy.compactMap(\.needed).first }

    /// Whether too few colluders have tried it.
    public var isTooFew: Bool { culprits.count < needed ?? 0 }

    /// The chosen culprits that have had no part in a fault that others have begun, and never will.
    func idleCulprits(isHalted: (Address) -> Bool) -> [Address] {
        guard turn.contains(where: \.hasMisbehaved) else { return [] }
        return culprits.filter { node in
            let own: [InjectionRecord] = records.filter { $0.node == node }
            return !own.isEmpty && !own.contains { $0.hasMisbehaved || ($0.status == .waiting && !isHalted(node)) }
        }
    }

    /// Why it has not occurred and never will. Nil if it has, or still may.
    public var miss: Miss? {
        guard !hasOccurred else { return nil }
        let culprits: [Address] = culprits
        // Every node finds the same obstacle in a committee, before it names culprits.
        let isImpossible: Bool = turn.contains {
            if case .missed(_, .impossible) = $0.status { culprits.isEmpty } else { false }
        }
        let isComplete: Bool =
            isImpossible || !isAwaitingReports && culprits.allSatisfy { node in turn.contains { $0.node == node } }
        // The initiator knows the reason. The others have only seen that nothing happened.
        for record in turn.filter({ $0.node == culprits.first }) + (isComplete ? turn : []) {
            if case .missed(let reason, let cause) = record.status { return (record.node, reason, cause) }
        }
        return nil
    }

    /// The message rules that have ended without a match.
    public var unmatchedRules: [(path: String, node: Address)] {
        turn.filter { $0.status != .waiting }.flatMap { record in
            record.matches.filter { $0.value == 0 }.keys.sorted().map { ($0, record.node) }
        }
    }
}
