package import Health
public import Primitives
import Ranger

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

    /// The height in an era that a rollback has ended.
    public struct Discarded: Sendable {
        public let era: UInt64
        public let rounds: [RoundAccount]
        public let proofs: [ProofSummary]
    }

    public let height: Height
    public let committee: [String]
    public let quorum: Int?
    /// Nil if the committee is unknown.
    public let diagnosis: StallDiagnosis?
    public private(set) var rounds: [RoundAccount] = []
    public let proofs: [ProofSummary]
    /// Oldest first.
    public let discarded: [Discarded]
    package let views: [HeightView]
    let network: Diagnosis
    private let received: ReceivedVotes

    /// - Parameter views: Those of `network`, with what the nodes know about this height.
    package init(of height: Height, _ views: [HeightView], in network: Diagnosis) {
        self.network = network
        received = ReceivedVotes(views)
        // With a drawn committee, only nodes that have the parent block know it.
        let known: (members: [Address], quorum: Int)? = received.committee ?? views.compactMap(\.committee).first
        (self.height, self.views, quorum) = (height, views, known?.quorum)
        committee = known?.members.map(views.name) ?? []
        diagnosis = known.map { StallDiagnosis(at: height, of: $0, views) }
        let all: [ProofSummary] = views.flatMap(\.proofs).filter { $0.height == height }.distinct
        let old: [ProofSummary] = all.filter { $0.isDiscarded || network.hasDiscarded($0) }
        proofs = all.filter { proof in !old.contains { $0.id == proof.id } }
        discarded = old.map(\.era).distinct.sorted().map { era in
            let votes: ReceivedVotes = .init(views, discarded: era)
            return Discarded(
                era: era, rounds: votes.committee.map { RoundAccount.all(at: height, of: $0, votes, views) } ?? [],
                proofs: old.filter { $0.era == era })
        }
        guard let known, ![.derived, .waiting, .untrusted].contains(ending) else { return }
        rounds = RoundAccount.all(at: height, of: known, received, views)
    }

    /// Of the present chain's version of the height.
    public var timing: HeightTiming { timing(inEra: received.records.first?.record.key.era ?? 0) }

    public func timing(inEra era: UInt64) -> HeightTiming {
        HeightTiming(.init(era: era, height: height), in: views.map { $0.times($0.records.compactMap(\.times)) })
    }

    /// The nodes to which a blob of the sealed block is unavailable.
    public var nodesLackingBlobs: [String] { views.lackingBlobs(of: certificates.map(\.block)) }

    /// One for each sealed block.
    var certificates: [HeightRecord.Certificate] { received.certificates }

    /// The present ones, whatever the height.
    package var findings: [HealthFinding] { HealthReport(network.checks).findings }

    public var ending: Ending {
        if let stop = network.stop?.report, stop.lastGoodHeight < height {
            return stop.lastGoodHeight + 1 < height ? .untrusted : stop.cause == .fork ? .forked : .invalid
        }
        if certificates.count > 1 { return .forked }
        if !certificates.isEmpty { return .sealed }
        if height <= network.head ?? 0 { return .derived }
        if diagnosis?.canAgree == false { return .noQuorum }
        return received.latestRound > 0 || !received.votes.isEmpty ? .voting : .waiting
    }

    /// Whether the next block is on its usual way, so that the latest block has more to show.
    public var isUneventful: Bool { ending == .waiting || ending == .voting && rounds.count == 1 }

}
