public import FaultProofs

/// All that is known about a kind of fault, apart from how a node commits it. No column has a default.
public struct FaultRow: Sendable {
    /// The raw value is a heading in menus.
    public enum Group: String, Sendable, CaseIterable {
        case invalidBlocks = "Invalid blocks"
        case blobs = "Blobs"
        case forks = "Forks"
        case misbehavior = "Misbehaving nodes"
        case files = "Fault files"
    }

    /// The raw values are part of the JSON output.
    public enum Author: String, Sendable, Hashable, CaseIterable {
        /// The proposer of its height and round.
        case proposer
        /// Any one validator. By default, it is the proposer of the next round.
        case validator
        /// More validators than the council tolerates, and fewer than a quorum.
        case liars
        case ranger
    }

    /// What the chain or the node must have. Each of the last two also needs a development account.
    public enum Requirement: Sendable { case nothing, blobs, blobSender, feePayer }

    /// Which nodes `inject --wait` waits for.
    public enum Observers: String, Sendable, CaseIterable {
        /// The rangers. Validators count if no ranger has detected it.
        case rangersFirst
        case rangersOnly
        /// As `rangersFirst`, but rangers cannot see it in a block that is only proposed.
        case validatorsIfProposed
        case everyNode
    }

    public enum Duration: String, Sendable, CaseIterable {
        /// It belongs to no height, and occurs at once.
        case instant
        case round
        case height
        case untilCancelled
    }

    /// A kind of proof, and the rules that it may name.
    public struct ProofSort: Sendable, Hashable {
        public let kind: FaultProof.Kind
        public let rules: [String]

        init(_ kind: FaultProof.Kind, _ rules: String...) { self.init(kind, rules: rules) }

        public init(_ kind: FaultProof.Kind, rules: [String]) { (self.kind, self.rules) = (kind, rules) }

        public func fits(kind: String, rule: String) -> Bool { kind == self.kind.name && rules.contains(rule) }
    }

    /// Its row in faults.md.
    public let id: String
    /// An imperative, for menus.
    public let title: String
    public let group: Group
    public let author: Author
    public let summary: String
    /// The default comes first.
    public let levels: [FaultLevel]
    public let duration: Duration
    public let requires: Requirement
    /// The proofs that can come of it, the usual one first.
    public let proofs: [ProofSort]
    /// What counts as its detection without a proof.
    public let signs: [FaultSign.Kind]
    public let observers: Observers

    /// The row of a fault file that edits a block.
    ///
    /// - Parameter rule: The rule that its proof names, if it expects one.
    public static func file(named name: String, summary: String, levels: [FaultLevel], rule: String?) -> FaultRow {
        let (custom, words): (FaultRow, String) = (FaultKind.custom.row, String(name.map { $0 == "-" ? " " : $0 }))
        return FaultRow(
            id: custom.id, title: words.prefix(1).uppercased() + words.dropFirst(), group: .files, author: .proposer,
            summary: summary, levels: levels, duration: .round, requires: .nothing,
            proofs: rule.map { rule in custom.proofs.map { ProofSort($0.kind, rule) } } ?? [],
            signs: rule == nil ? custom.signs : [], observers: .rangersFirst)
    }

    /// Only a fault of one validator that leaves the chain live can occur at each turn.
    public func mayRepeat(at level: FaultLevel) -> Bool {
        duration != .instant && !level.haltsChain && !level.needsQuorum
    }

    /// Its usual proof, such as "EXEC stateRoot". A fault file names only the rule.
    public var proofName: String? {
        proofs.first.map {
            group == .files ? $0.rules[0] : $0.kind.name + ($0.rules.count == 1 ? " \($0.rules[0])" : "")
        }
    }

    /// What is to be seen when it occurs.
    public var observable: String {
        let all: [String] =
            proofs.prefix(group == .files ? 1 : .max).map {
                (group == .files ? "a proof" : $0.kind.name) + ", rule " + $0.rules.joined(separator: " or ")
            } + signs.map { "nodes report that they " + $0.text(about: "the culprit") }
        return all.joined(separator: "; ")
    }
}
