import Consensus
public import Primitives

/// What happened at one height, by node name, from the views of all nodes. The raw values are part of the JSON output.
public struct HeightExplanation: Sendable {
    public enum Ending: String, Sendable, CaseIterable {
        case sealed
        /// A quorum has sealed an invalid block.
        case invalid
        case forked
        /// It comes after an invalid block or a fork.
        case untrusted
        /// No consensus has made it: the genesis, a block of a forked chain, or one in a run of empty blocks.
        case derived
        /// Too few members of its committee can vote.
        case noQuorum
        case voting
        /// Nobody has proposed it yet.
        case waiting
    }

    public struct Round: Sendable {
        public let number: UInt64
        public let proposer: String
        /// Whether any validator still has the round's votes. If not, the fields below are empty.
        public let isRecorded: Bool
        public let blocks: [Hash32]
        /// Each reason names the rule, with the expected and the actual value.
        public let rejections: [(nodes: [String], reason: String)]
        /// The members of the committee from which no validator has such a vote.
        public let missingPrepares: [String]
        public let missingCommits: [String]
        /// The most votes for the proposal that one validator has received.
        let prepares: Int
        let commits: Int
    }

    static let roundsMax: UInt64 = 64

    public let height: Height
    public let committee: [String]
    public let quorum: Int?
    /// The members of the committee that cannot vote now, each with the reason.
    public let unavailable: [(node: String, reason: String)]
    public private(set) var rounds: [Round] = []
    public let proofs: [ProofSummary]
    let views: [HeightView]

    public init(of height: Height, _ views: [HeightView]) {
        // With a drawn committee, only nodes that have the parent block know it.
        let known: (members: [Address], quorum: Int)? = views.compactMap(\.committee).first
        let members: [Address] = known?.members ?? []
        (self.height, self.views, quorum) = (height, views, known?.quorum)
        committee = members.map(views.name)
        unavailable = Self.unavailable(among: members, views)
        proofs = views.flatMap(\.proofs).filter { $0.height == height && !$0.isDiscarded }.distinct
        // Validators that have rejected a sealed block have gone on to later rounds by themselves.
        let last: UInt64? = certificates.map(\.round).max() ?? views.flatMap(\.rounds).map(\.round).max()
        guard let last, !members.isEmpty, ![.derived, .waiting, .untrusted].contains(ending) else { return }
        rounds = (0...min(last, Self.roundsMax - 1)).map { round($0, of: members) }
    }

    /// The nodes to which a blob of the sealed block is unavailable.
    public var nodesLackingBlobs: [String] { views.lackingBlobs(of: certificates.map(\.block)) }

    /// One for each sealed block.
    var certificates: [HeightView.Certificate] {
        let all: [HeightView.Certificate] = views.compactMap(\.certificate)
        return all.map(\.block).distinct.compactMap { block in all.first { $0.block == block } }
    }

    var halt: (lastGood: Height, isFork: Bool, reason: String)? {
        views.compactMap(\.halt).min { $0.lastGood < $1.lastGood }
    }

    public var ending: Ending {
        if let halt, halt.lastGood < height {
            return halt.lastGood + 1 < height ? .untrusted : halt.isFork ? .forked : .invalid
        }
        if certificates.count > 1 { return .forked }
        if !certificates.isEmpty { return .sealed }
        if height < views.currentHeight { return .derived }
        if let quorum, committee.count - unavailable.count < quorum { return .noQuorum }
        return views.flatMap(\.rounds).contains { $0.round > 0 || $0.proposed != nil } ? .voting : .waiting
    }

    /// Whether the next block is on its usual way, so that the latest block has more to show.
    public var isUneventful: Bool { ending == .waiting || ending == .voting && rounds.count == 1 }

    private static func unavailable(among members: [Address], _ views: [HeightView]) -> [(node: String, reason: String)]
    {
        let absent: [Address] = views.filter { $0.absence != nil }.map(\.address)
        // Votes are not relayed between validators, so a quorum needs direct links.
        let groups: [[Address]] = views.filter { members.contains($0.address) && $0.absence == nil }.map { view in
            members.filter { $0 == view.address || view.peers.contains($0) && !absent.contains($0) }
        }
        let largest: [Address] = groups.max { $0.count < $1.count } ?? []
        return members.filter { !largest.contains($0) }.map { member in
            (views.name(of: member), views.first { $0.address == member }?.absence ?? "cut off")
        }
    }

    private func round(_ number: UInt64, of members: [Address]) -> Round {
        let seen: [(node: String, summary: RoundSummary)] = views.flatMap { view in
            view.rounds.filter { $0.round == number }.map { (view.name, $0) }
        }
        let summaries: [RoundSummary] = seen.map(\.summary)
        func missing(_ voters: (RoundSummary) -> [Address]) -> [String] {
            let heard: Set<Address> = Set(summaries.flatMap(voters))
            return seen.isEmpty ? [] : members.filter { !heard.contains($0) }.map(views.name)
        }
        let count: UInt64 = UInt64(members.count)
        return Round(
            number: number, proposer: views.name(of: members[Int((height % count + number) % count)]),
            isRecorded: !seen.isEmpty, blocks: summaries.compactMap(\.proposed).distinct,
            rejections: summaries.compactMap(\.rejection).distinct.map { reason in
                (seen.filter { $0.summary.rejection == reason }.map(\.node), views.naming(reason))
            },
            missingPrepares: missing(\.prepares), missingCommits: missing(\.commits),
            prepares: summaries.map(\.matchingPrepares).max() ?? 0, commits: summaries.map(\.matchingCommits).max() ?? 0
        )
    }
}
