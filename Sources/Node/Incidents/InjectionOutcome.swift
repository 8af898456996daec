import Chain
public import Primitives

/// The answer to "what came of this injection?". The raw values are part of the JSON output.
public enum InjectionVerdict: String, Sendable, CaseIterable {
    case armed, cancelled, missed
    /// It has occurred, and nobody has a proof so far.
    case occurred
    /// The edited block is valid.
    case harmless
    /// It has occurred, and nobody has detected it in time.
    case undetected
    /// Nodes have detected it without a proof.
    case observed
    /// Nodes report that a blob of its sealed block is unavailable.
    case unavailable
    case proven
    /// It is proven, but not by the expected rule or kind of proof.
    case provenOtherwise
}

/// What the records of all nodes say about one injection. Every command, runner and dashboard gets its verdict here.
public struct InjectionOutcome: Sendable, Hashable {
    /// What a caller has seen while it waited for the expected signs.
    public enum Detection: Sendable {
        case proof, sign, unavailableBlob, nothing
    }

    /// Any record of the turn, for what all of them have in common.
    public let injection: InjectionRecord
    /// The records of the first turn in which the fault occurred, or else of the latest turn.
    private let turn: [InjectionRecord]
    private let records: [InjectionRecord]

    /// - Parameter records: All of one injection. Nil if there are none.
    public init?(_ records: [InjectionRecord]) {
        let turns: [[InjectionRecord]] = Self.turns(in: records)
        let turn: [InjectionRecord] = turns.first(where: Self.hasOccurred) ?? turns.last ?? []
        guard let first = turn.first else { return nil }
        (injection, self.turn, self.records) = (first, turn, records)
    }

    private static func turns(in records: [InjectionRecord]) -> [[InjectionRecord]] {
        records.map(\.height).distinct.sorted().map { height in records.filter { $0.height == height } }
    }

    /// Each height at which it was tried or has repeated, by itself, in ascending order.
    public var turns: [InjectionOutcome] { Self.turns(in: records).compactMap(InjectionOutcome.init) }

    /// The earlier attempts, which consensus went past.
    public var missedAttempts: [InjectionOutcome] {
        injection.repeats ? [] : turns.filter { $0.injection.height < injection.height && $0.miss?.cause == .timing }
    }

    /// One for each injection, the unresolved ones first and otherwise the latest first.
    public static func all(in records: [InjectionRecord]) -> [InjectionOutcome] {
        var groups: [[InjectionRecord]] = []
        for record in records {
            if let index = groups.firstIndex(where: { $0[0].isOfSameInjection(as: record) }) {
                groups[index].append(record)
            } else {
                groups.append([record])
            }
        }
        return groups.compactMap(InjectionOutcome.init).sorted { $0.rank > $1.rank }
    }

    private var rank: (Int, UInt64, Height) {
        (needsRecovery ? 2 : isArmed ? 1 : 0, injection.era ?? 0, injection.height)
    }

    private static func hasOccurred(in turn: [InjectionRecord]) -> Bool {
        guard let applied = turn.first(where: { $0.status == .applied }) else { return false }
        // Colluders also seal the valid block of a proposer that the injection has reached too late.
        return !["S", "A"].contains(applied.level)
            || !turn.contains { record in
                guard case .missed = record.status else { return false }
                return record.node == applied.culprits?.first && record.blocks.isEmpty
            }
    }

    public var hasOccurred: Bool { Self.hasOccurred(in: turn) }
    public var isHarmless: Bool { turn.contains(where: \.isHarmless) }
    public var isDiscarded: Bool { turn.contains(where: \.isDiscarded) }
    /// Whether its height is final. Until then, it may move to a later one.
    public var isPlaced: Bool { injection.id == 0 || miss != nil || turn.contains { $0.culprits != nil } }
    /// The blocks that its culprits have signed and sent.
    public var blocks: [Hash32] { turn.flatMap(\.blocks).distinct }
    /// Whether a node still has to report its part in the turn.
    public var isAwaitingReports: Bool { turn.contains { $0.status == .waiting } }

    public func awaitsReport(of node: Address) -> Bool {
        turn.last { $0.node == node }.map { $0.status == .waiting } ?? culprits.contains(node)
    }

    /// Whether it can still occur, for the first time or again.
    public var isArmed: Bool {
        injection.repeats ? records.contains { $0.status == .waiting } : !hasOccurred && miss == nil
    }

    public var needsRecovery: Bool {
        ["S", "F"].contains(injection.level) && hasOccurred && !isHarmless && !isDiscarded
    }

    /// The initiator first.
    public var culprits: [Address] {
        // Nodes of earlier releases report only their own part.
        (turn.flatMap { $0.culprits ?? [] } + turn.filter { $0.culprits == nil && $0.hasMisbehaved }.map(\.node))
            .distinct
    }

    /// Why it has not occurred and never will. Nil if it has, or still may.
    public var miss: (node: Address, reason: String, cause: InjectionRecord.MissCause)? {
        guard !hasOccurred else { return nil }
        let culprits: [Address] = culprits
        let isComplete: Bool = !isAwaitingReports && culprits.allSatisfy { node in turn.contains { $0.node == node } }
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

    /// Whether the proof is about something that this injection has sent.
    public func covers(_ proof: ProofSummary) -> Bool {
        guard !injection.isCensorship, proof.guilty.isEmpty || proof.guilty.contains(where: culprits.contains) else {
            return false
        }
        // Another injection can make the same validator vote twice on an invalid proposal of its own.
        if injection.level == "P", Contradiction(rawValue: proof.rule) != nil, injection.fault != "custom" {
            return false
        }
        if injection.level == "C", injection.fault != "custom", proof.refutesBlock, proof.rule != "justification" {
            return false
        }
        if injection.forgesHeights { return hasOccurred && !proof.isDiscarded || injection.era == proof.era }
        guard injection.era ?? proof.era == proof.era, proof.height == injection.height else { return false }
        // A culprit that has crashed, or runs an earlier release, has not reported what it has sent.
        return blocks.contains(proof.block) || blocks.isEmpty && miss == nil
    }

    /// - Parameters:
    ///   - proofs: All that nodes have, whatever they are about.
    ///   - detection: Nil if the caller has not waited for a detection.
    public func verdict(given proofs: [ProofSummary], after detection: Detection? = nil) -> InjectionVerdict {
        if detection == .proof { return injection.expectedRule == "none" ? .provenOtherwise : .proven }
        if detection == .sign { return .observed }
        if detection == .unavailableBlob { return .unavailable }
        if let miss { return miss.cause == .cancelled ? .cancelled : .missed }
        guard hasOccurred else { return .armed }
        let own: [ProofSummary] = proofs.filter(covers)
        guard own.isEmpty else {
            let isExpected: Bool = detection == nil && own.contains { $0.rule == injection.expectedRule ?? $0.rule }
            return isExpected ? .proven : .provenOtherwise
        }
        return isHarmless ? .harmless : detection == nil ? .occurred : .undetected
    }
}

extension Array where Element: Hashable {
    /// Without repetitions, in the order of first appearance.
    package var distinct: [Element] {
        var known: Set<Element> = []
        return filter { known.insert($0).inserted }
    }
}
