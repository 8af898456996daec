public import FaultCatalog
import Primitives

/// What must be seen after a disruption.
public struct Expectation: Sendable, Hashable {
    public var what: What
    /// By when from the disruption's effect; for what must hold (`isHolding`), how long it must.
    public var span: Duration

    public init(_ what: What, within span: Duration) {
        (self.what, self.span) = (what, span)
    }

    public enum What: Sendable, Hashable {
        /// Every honest ranger holds such a fault.
        case flagged(Flagging)
        /// No node holds any fault.
        case nothingFlagged
        /// These nodes get so many blocks beyond the disruption's height, or beyond the highest head when it was done:
        /// so a node that was cut off must also catch up.
        case progress(blocks: UInt64, by: Scope)
        /// These nodes get no new block, from one block time after the disruption on.
        case standstill(by: Scope)
        /// Two nodes have different blocks at one height.
        case fork
        /// Every honest ranger has a proof or a sign of the injected fault, as `Judgment` sees it.
        case detected
        /// Too few colluders have tried the injected fault, and the chain has continued.
        case failed
        /// Every honest ranger counts at least so many of these against each of the subjects.
        case score(ScoreKind, of: Subject, atLeast: UInt64)
        /// Every honest ranger sees a block that was sealed after round 0: the disruption's, or any after it.
        case roundChange
        /// The node ends every connection of the disruption's clients.
        case dropped
        /// The node answers throughout and its memory grows by at most so many bytes.
        case alive(String, growthMax: UInt64)
        /// The disruption's clients are refused at least once with each of these codes (JSON-RPC's or HTTP's).
        case refused(codes: [Int64])
        /// These nodes say so.
        case notice(NoticeKind, by: Scope, about: Subject)
        /// A condition that a feature checks. It must hold for the whole span if `isHolding`, and otherwise once.
        case feature(FeatureTerm, isHolding: Bool)
    }

    /// Which fault, against whom.
    public struct Flagging: Sendable, Hashable {
        /// Any of these kinds of proof: PAIR, EXEC, …
        public var kinds: [String]
        /// Any of these rules; all if empty.
        public var rules: [String]
        public var guilty: Guilty
        /// A proof must not be larger.
        public var bytesMax: Int?
        /// Whether time runs from the first sight of a fork instead of the disruption's effect.
        public var isSinceFork: Bool

        public init(
            kinds: [String], rules: [String] = [], guilty: Guilty, bytesMax: Int? = nil, isSinceFork: Bool = false
        ) {
            (self.kinds, self.rules, self.guilty) = (kinds, rules, guilty)
            (self.bytesMax, self.isSinceFork) = (bytesMax, isSinceFork)
        }
    }

    /// Whom a proof must name. Nobody but those who misbehaved, in every case.
    public enum Guilty: Sendable, Hashable {
        /// All who commit the fault.
        case culprits
        /// The one who proposed the block: the first of the culprits.
        case proposer
        /// All who sealed the block.
        case sealers
        /// So many of the culprits, or more.
        case atLeast(Int)
        /// So many of the culprits together, over all the ranger's faults that match.
        case together(Int)
    }

    /// Nodes from whom something is expected.
    public enum Scope: Sendable, Hashable {
        case everyNode
        /// All but the culprits.
        case everyHonestNode
        case everyRanger
        case everyCouncilNode
        /// At least one of all.
        case someone
        case nodes([String])
    }

    /// Whom something is about.
    public enum Subject: Sendable, Hashable {
        case anybody
        case culprits
        case node(String)
    }

    /// Whether it must hold for the whole span, rather than come about within it.
    public var isHolding: Bool {
        switch what {
        case .nothingFlagged, .standstill, .alive: true
        case .feature(_, let isHolding): isHolding
        default: false
        }
    }
}

extension Expectation: CustomStringConvertible {
    public var description: String {
        "\(what) " + (isHolding ? "for " : "within ") + span.lab
    }
}

extension Expectation.What: CustomStringConvertible {
    public var description: String {
        switch self {
        case .flagged(let flagging):
            "every ranger flags " + flagging.kinds.joined(separator: " or ")
                + (flagging.rules.isEmpty ? "" : " (\(flagging.rules.joined(separator: ", ")))")
        case .nothingFlagged: "no fault is flagged"
        case .progress(let blocks, let scope): "\(blocks.counted("new block")) on \(scope)"
        case .standstill(let scope): "no new block on \(scope)"
        case .fork: "two blocks at one height"
        case .failed: "the colluders fail"
        case .detected: "every ranger detects the fault"
        case .notice(.reportRejected, let scope, _): "\(scope) rejected the report and penalised its sender"
        case .score(let score, _, let least): "every ranger counts \(least) \(score.rawValue)"
        case .roundChange: "a block is sealed after a round change"
        case .dropped: "the node closes every client connection"
        case .alive(let node, let growth):
            "\(node) responds and its memory grows by at most \((growth >> 20).grouped) MiB"
        case .refused(let codes): "requests are rejected with \(codes.map { "\($0)" }.joined(separator: ", "))"
        case .notice(let notice, let scope, _): "\(scope) reported \(notice.rawValue)"
        case .feature(let term, _): term.summary
        }
    }
}

extension Expectation.Guilty: CustomStringConvertible {
    public var description: String {
        switch self {
        case .culprits: "the faulty nodes"
        case .proposer: "the proposer"
        case .sealers: "the validators that sealed the block"
        case .atLeast(let count): "at least \(count) of the faulty nodes"
        case .together(let count): "\(count) of the faulty nodes across all proofs"
        }
    }
}

extension Expectation.Scope: CustomStringConvertible {
    public var description: String {
        switch self {
        case .everyNode: "every node"
        case .everyHonestNode: "every honest node"
        case .everyRanger: "every ranger"
        case .everyCouncilNode: "every validator"
        case .someone: "at least one node"
        case .nodes(let names): names.joined(separator: ", ")
        }
    }
}
