import Primitives

/// What is known of the state that the signers of an invalid block have sealed.
public struct ForgedState: Sendable, Hashable {
    /// From the least informative to the most. The raw values are part of the JSON output.
    public enum Outcome: String, Sendable, CaseIterable, Comparable {
        /// This node could not execute the block.
        case unchecked
        case unanswered
        /// The signers have answered, but not with a state that has the signed root.
        case unconfirmed
        case confirmed

        public static func < (left: Self, right: Self) -> Bool {
            allCases.firstIndex(of: left) ?? 0 < allCases.firstIndex(of: right) ?? 0
        }
    }

    /// That many are kept, and counted beyond it.
    public static let differencesMax: Int = 1_000
    private static let linesMax: Int = 20

    public var outcome: Outcome
    /// Why it is unchecked.
    public var reason: String?
    /// Empty unless it is confirmed.
    public var differences: [StateDifference] = []
    public var count: Int = 0
    /// The positions of the invalid transactions. The correct state is the one without them.
    public var skipped: [Int] = []

    public init(_ outcome: Outcome, reason: String? = nil) { (self.outcome, self.reason) = (outcome, reason) }

    public init(confirming all: [StateDifference], skipping skipped: [Int]) {
        (outcome, count) = (.confirmed, all.count)
        differences = Array(all.sorted { $0.weight > $1.weight }.prefix(Self.differencesMax))
        self.skipped = Array(skipped.prefix(Self.differencesMax))
    }

    /// One sentence.
    public var summary: String {
        switch outcome {
        case .unchecked: return "It is not known what the block has forged: \(reason ?? "it was not checked")."
        case .unanswered: return "No signer has answered what the block has changed."
        case .unconfirmed: return "The signers have not shown a state with the root that they signed."
        case .confirmed:
            guard let first = differences.first else { return "The signed state is what the block's execution gives." }
            return "Forged: \(first.sentence)\(count > 1 ? " (the first of \(count.grouped) differences)" : "")."
        }
    }

    /// What the list of differences means.
    public var conclusion: String {
        guard count > 0 else { return summary }
        let baseline: String =
            skipped.isEmpty
            ? "" : " The correct state is the one without the block's \(skipped.count.counted("invalid transaction"))."
        return "There is no other difference: with \(count == 1 ? "this one" : "these \(count.grouped)"), the correct "
            + "state has the root that was signed." + baseline
    }

    public var lines: [String] {
        let rest: [String] = count > Self.linesMax ? ["forged    and \((count - Self.linesMax).grouped) more"] : []
        return differences.prefix(Self.linesMax).map { "forged    \($0.sentence)" } + rest + [conclusion]
    }
}
