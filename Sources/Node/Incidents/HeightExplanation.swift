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

    /// The height in an era that a rollback has ended, or on the branch that a recovery has not kept.
    public struct Discarded: Sendable {
        public let era: UInt64
        public let rounds: [RoundAccount]
        public let proofs: [FaultReport]
        /// The block of that era that is still in the chain, if a recovery has kept its branch.
        public let kept: Hash32?
    }

    public let height: Height
    public let committee: [String]
    public let quorum: Int?
    /// Nil if the committee is unknown.
    public let diagnosis: StallDiagnosis?
    public private(set) var rounds: [RoundAccount] = []
    public let proofs: [FaultReport]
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
        let all: [FaultReport] = views.flatMap(\.proofs).filter { $0.height == height }
        let closed: [FaultReport] = all.filter { $0.isDiscarded || network.hasDiscarded($0) }.onePerProof
        let versions: [Discarded] = closed.map(\.era).distinct.sorted().map { era in
            Discarded(height, era: era, proofs: closed.filter { $0.era == era }, views)
        }
        proofs = all.filter { proof in !versions.flatMap(\.proofs).contains { $0.id == proof.id } }.onePerProof
        discarded = versions.filter { $0.kept == nil || !$0.rounds.isEmpty }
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

    /// One for each sealed block that no recovery has discarded.
    var certificates: [HeightRecord.Certificate] {
        let kept: Hash32? = discarded.lazy.compactMap(\.kept).first
        return received.certificates.filter { $0.block == kept ?? $0.block }
    }

    /// The present ones, whatever the height.
    package var findings: [HealthFinding] { HealthReport(network.checks).findings }

    public var ending: Ending {
        if let fork = network.branches, fork.height <= height { return fork.height < height ? .untrusted : .forked }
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

extension HeightExplanation.Discarded {
    /// An era's proofs are closed whether or not its block has stayed, so only the hash shows what was discarded.
    fileprivate init(_ height: Height, era: UInt64, proofs: [FaultReport], _ views: [HeightView]) {
        let votes: ReceivedVotes = .init(views, discarded: era)
        let kept: Hash32? = views.compactMap(\.certificate?.block).first(where: votes.mentions)
        let lost: ReceivedVotes = kept.map(votes.omitting) ?? votes
        let rounds: [RoundAccount] = lost.committee.map { RoundAccount.all(at: height, of: $0, lost, views) } ?? []
        self.init(
            era: era, rounds: rounds.filter { kept == nil || !$0.sealed.isEmpty }, proofs: kept == nil ? proofs : [],
            kept: kept)
    }
}
