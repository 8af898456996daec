package import Primitives
import Ranger

/// Decides which block hashes a survey needs to show where the branches part. `Surveyor` fetches them from processes, and the
/// simulator from its machines.
///
/// Two nodes are on one branch if they have the same block at the lower of their heads. So without a fork, the search takes
/// one round, or none if all heads are at one height. With a fork, each further round narrows the range that contains it.
package struct BranchSearch: Sendable {
    /// Enough for a range of 2^64 heights.
    package static let roundsMax: Int = 16

    package private(set) var survey: Survey
    /// For each node of the survey, the heights to ask it for. Nil when the search has ended.
    package private(set) var questions: [[Height]]?
    private var rounds: Int = 0
    /// A node that has failed once is not asked again, because each attempt can take a whole timeout.
    private var failed: Set<String> = []

    package init(_ survey: Survey) {
        self.survey = survey
        questions = nextQuestions()
    }

    /// - Parameter answers: For each node of the survey, its blocks at the heights of its question.
    package mutating func record(_ answers: [[(height: Height, hash: Hash32)]]) {
        for (index, heights) in (questions ?? []).enumerated() {
            for block in answers[index] { survey.nodes[index].blocks[block.height] = block.hash }
            let node: Survey.Node = survey.nodes[index]
            if heights.contains(where: { node.hash(at: $0) == nil }) { failed.insert(node.name) }
        }
        rounds += 1
        questions = rounds < Self.roundsMax ? nextQuestions() : nil
    }

    private func nextQuestions() -> [[Height]]? {
        let known: KnownBranches = .init(survey.currentNodes)
        let asked: Set<String> = Set(known.nodes.map(\.name)).subtracting(failed)
        // A node reads no more stored blocks for one request.
        let questions: [[Height]] = survey.nodes.map {
            asked.contains($0.name) ? Array(known.missingHeights(of: $0).prefix(NetworkSize.peersMax)) : []
        }
        return questions.allSatisfy(\.isEmpty) ? nil : questions
    }
}

/// What the block hashes in a survey show so far.
struct KnownBranches: Sendable {
    /// Each round divides the range that contains the fork into this many parts.
    private static let partsPerRound: UInt64 = 32

    let nodes: [Survey.Node]
    /// The branches have the same block at `common`, and different ones at `differing`. Nil if no blocks differ.
    private let range: (common: Height, differing: Height)?
    /// The lowest height of a fork that a node has halted at, or has a proof of. Its other branch may be gone.
    private let proven: Height?
    /// The heights at which every node must be compared, in ascending order.
    private let wanted: [Height]

    /// - Parameter nodes: Those of the present era.
    init(_ nodes: [Survey.Node]) {
        self.nodes = nodes
        let statuses: [WatchReport] = nodes.compactMap(\.status)
        proven = statuses.compactMap { $0.stopped ?? $0.ignoredFault }.filter { $0.cause == .fork }.map(\.height).min()
        // The nodes of a survey share their genesis.
        let heights: [Height] = (statuses.map(\.headHeight) + [proven].compactMap(\.self)).filter { $0 > 0 }
        range = Self.range(among: nodes, at: Set(heights + nodes.flatMap(\.blocks.keys)).sorted())
        wanted = Set(heights + (range.map(Self.dividers) ?? [])).sorted()
    }

    var fork: ForkPoint? {
        guard let height = [range?.differing, proven].compactMap(\.self).min() else { return nil }
        let isExact: Bool = range.map { height < $0.differing || $0.common + 1 == height } ?? true
        return ForkPoint(
            height: height, sides: Self.sides(of: nodes, at: height).map { $0.map(\.name) }, isExact: isExact)
    }

    /// The heights that the node has, and at which it is still to be compared.
    func missingHeights(of node: Survey.Node) -> [Height] {
        wanted.filter { $0 <= node.status?.headHeight ?? 0 && node.hash(at: $0) == nil }
    }

    private static func range(among nodes: [Survey.Node], at heights: [Height]) -> (common: Height, differing: Height)?
    {
        let differing: Height? = heights.first { height in nodes.compactMap { $0.hash(at: height) }.distinct.count > 1 }
        guard let differing else { return nil }
        let rivals: [[Survey.Node]] = sides(of: nodes, at: differing)
        let common: Height? = heights.last { height in
            height < differing && rivals.allSatisfy { side in side.contains { $0.hash(at: height) != nil } }
        }
        return (common ?? 0, differing)
    }

    /// Evenly spaced heights above `common`, up to and including `differing`.
    private static func dividers(of range: (common: Height, differing: Height)) -> [Height] {
        let length: UInt64 = range.differing - range.common
        let step: UInt64 = (length - 1) / partsPerRound + 1
        return (1..<partsPerRound).map { $0 * step }.filter { $0 < length }.map { range.common + $0 } + [
            range.differing
        ]
    }

    /// The nodes whose block at this height is known, grouped by that block.
    private static func sides(of nodes: [Survey.Node], at height: Height) -> [[Survey.Node]] {
        nodes.compactMap { $0.hash(at: height) }.distinct.map { hash in nodes.filter { $0.hash(at: height) == hash } }
    }
}
