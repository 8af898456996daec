import FaultCatalog
public import Primitives
public import Ranger

/// One node's account of the validators, with what decides whether it counts.
public struct NodeConduct: Sendable, Hashable {
    public let node: Address
    /// Any number that rises with each rollback.
    public let era: UInt64
    public let head: Height
    /// Whether it has halted at an invalid block or a fork.
    public let hasHalted: Bool
    public let scores: [ValidatorScore]

    public init(of node: Address, era: UInt64, head: Height, hasHalted: Bool, scores: [ValidatorScore]) {
        (self.node, self.era, self.head, self.hasHalted, self.scores) = (node, era, head, hasHalted, scores)
    }

    var isRanger: Bool { !scores.contains { $0.validator == node } }

    /// Whether the observation is a silence, and this node has heard the validator: a ranger in the latest blocks of that
    /// silence, or any node on its branch of a fork. The heights of two branches cannot be compared.
    fileprivate func refutes(_ seen: ConductObservation, about validator: Address, forkHeight: Height?) -> Bool {
        guard seen.kind == .silence, let score = scores.first(where: { $0.validator == validator }),
            let heard = score.lastHeard, !score.observed.contains(where: { $0.kind == .silence })
        else { return false }
        if let forkHeight, heard >= forkHeight { return true }
        return isRanger && seen.last - min(seen.last, heard) < ValidatorScore.silentBlocksMin
    }
}

/// The accounts of all nodes as one. Something counts if one ranger reports it, or more than a third of the council. Silence
/// does not count if the validator has been heard elsewhere.
///
/// Verdicts, scenarios, health, metrics and the dashboard all take the conduct of validators from here.
public struct MergedConduct: Sendable {
    /// A node that is further behind has only old observations.
    private static let lagMax: Height = 8

    /// The nodes whose lasting observations count. The counts are those of the first.
    public private(set) var witnesses: [Address] = []
    public private(set) var scores: [ValidatorScore] = []
    public private(set) var signs: [FaultEvidence.Sighting] = []

    /// - Parameter forkHeight: The height at which the nodes' branches part, if they do.
    public init(_ all: [NodeConduct], forkHeight: Height? = nil) {
        let era: UInt64? = all.map(\.era).max()
        let reports: [NodeConduct] = all.filter { $0.era == era }.sorted {
            ($0.isRanger ? 1 : 0, $0.head) > ($1.isRanger ? 1 : 0, $1.head)
        }
        let top: Height = reports.map(\.head).max() ?? 0
        // Colluders that build on an invalid block take the halted validators for silent.
        let hasHalted: Bool = reports.contains(where: \.hasHalted)
        let current: [NodeConduct] = reports.filter { hasHalted ? $0.hasHalted : $0.head + Self.lagMax >= top }
        witnesses = current.map(\.node)
        guard let leader = current.first else { return }
        let needed: Int = (leader.scores.count - 1) / 3 + 1
        for var score in leader.scores {
            func confirmed<Item>(
                by nodes: [NodeConduct], _ items: (ValidatorScore) -> [Item], isSame: (Item, Item) -> Bool
            ) -> [(witness: NodeConduct, item: Item)] {
                let found: [(witness: NodeConduct, item: Item)] = nodes.flatMap { node in
                    (node.scores.first { $0.validator == score.validator }.map(items) ?? []).map { (node, $0) }
                }
                return found.filter { one in
                    one.witness.isRanger || found.count { isSame($0.item, one.item) } >= needed
                }
            }
            let lasting: [(witness: NodeConduct, item: ConductObservation)] = confirmed(
                by: current, { $0.observed + $0.refusals }, isSame: Self.isSame
            ).filter { _, seen in
                !reports.contains { $0.refutes(seen, about: score.validator, forkHeight: forkHeight) }
            }
            let misses: [(witness: NodeConduct, item: FaultSign)] = confirmed(by: reports, \.misses, isSame: ==)
            signs += misses.map { .init($1, by: $0.node) }
            signs += lasting.compactMap { witness, seen in
                seen.sign(about: score.validator).map { .init($0, by: witness.node) }
            }
            let distinct: [ConductObservation] = lasting.map(\.item).reduce(into: []) { list, seen in
                if !list.contains(where: { Self.isSame($0, seen) }) { list.append(seen) }
            }
            score.observed = distinct.filter { $0.kind != .refusal }
            score.refusals = distinct.filter { $0.kind == .refusal }
            scores.append(score)
        }
    }

    private static func isSame(_ one: ConductObservation, _ other: ConductObservation) -> Bool {
        one.kind == other.kind && one.account == other.account
    }
}

extension ValidatorScore {
    /// The start of each silence, and the latest miss of each kind.
    fileprivate var misses: [FaultSign] {
        func signs(_ kind: ScoreKind, onsets: [Height], last: Height?) -> [FaultSign] {
            (onsets + [last].compactMap(\.self)).distinct.map { height in
                var sign: FaultSign = .init(.score(kind), about: validator, height: height)
                sign.isOnset = onsets.contains(height)
                return sign
            }
        }
        return signs(.unheard, onsets: unheardHeights, last: lastUnheard)
            + signs(.missedProposals, onsets: missedProposalHeights, last: lastProposalMissed)
    }
}

extension ConductObservation {
    fileprivate func sign(about validator: Address) -> FaultSign? {
        guard kind == .censorship else { return nil }
        var sign: FaultSign = .init(.score(.censorship), about: validator, height: last)
        (sign.account, sign.count, sign.since, sign.standsFrom) = (account, blocks, since, latestHeights.first)
        return sign
    }
}
