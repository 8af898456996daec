import Chain
import Primitives
import Ranger

/// The records of all nodes about one height of one era.
struct ReceivedVotes: Sendable {
    let records: [(node: Address, record: HeightRecord)]
    /// Those of the nodes to which prepares and commits are sent.
    private let tallies: [(node: Address, record: HeightRecord)]
    /// A node may have signed what it never sent, so its own votes count only if none of their recipients has a record.
    private(set) var votes: [HeightRecord.Statement]
    /// One for each sealed block, from a node outside the committee if possible.
    private(set) var certificates: [HeightRecord.Certificate]

    /// - Parameter era: A discarded era, or nil for the present chain.
    init(_ views: [HeightView], discarded era: UInt64? = nil) {
        let all: [(node: Address, record: HeightRecord)] = views.flatMap { view in
            view.records.map { (view.address, $0) }
        }
        // A node that is cut off may not have followed a rollback.
        let wanted: UInt64? = era ?? all.filter { !$0.record.isDiscarded }.map(\.record.key.era).max()
        let records: [(node: Address, record: HeightRecord)] = all.filter { $0.record.key.era == wanted }
        self.records = records
        let members: [Address] = records.first?.record.committee ?? []
        let rangers: [Address] = views.filter(\.isRanger).map(\.address)
        let tallies: [(node: Address, record: HeightRecord)] = records.filter {
            rangers.isEmpty || members.contains($0.node) || rangers.contains($0.node)
        }
        self.tallies = tallies
        func isAlone(with kind: VoteKind) -> Bool {
            (kind == .prepare || kind == .commit ? tallies : records).count == 1
        }
        votes =
            records.flatMap { node, record in record.votes.filter { $0.validator != node || isAlone(with: $0.kind) } }
            .distinct
        let ordered: [HeightView] =
            views.filter { !members.contains($0.address) } + views.filter { members.contains($0.address) }
        let found: [HeightRecord.Certificate] = ordered.flatMap { view -> [HeightRecord.Certificate] in
            let own: HeightRecord? = view.records.first { $0.key.era == wanted }
            let isCurrent: Bool = era == nil && (own != nil || view.records.allSatisfy(\.isDiscarded))
            return (own?.certificates ?? []) + [isCurrent ? view.certificate : nil].compactMap(\.self)
        }
        certificates = found.map(\.block).distinct.compactMap { block in found.first { $0.block == block } }
    }

    var committee: (members: [Address], quorum: Int)? { records.first.map { ($0.record.committee, $0.record.quorum) } }

    /// Whether the round is known only from validators outside the committee, which cannot tell who has voted.
    func lacksTally(of round: UInt64) -> Bool {
        func knowsRound(_ entry: (node: Address, record: HeightRecord)) -> Bool {
            entry.record.votes.contains { $0.round >= round && $0.kind != .commit }
        }
        return !tallies.contains(where: knowsRound) && records.contains(where: knowsRound)
    }

    func mentions(_ block: Hash32) -> Bool {
        certificates.contains { $0.block == block } || votes.contains { $0.block == block }
    }

    /// Without the votes and the seals for this block.
    func omitting(_ block: Hash32) -> ReceivedVotes {
        var rest: ReceivedVotes = self
        rest.votes.removeAll { $0.block == block }
        rest.certificates.removeAll { $0.block == block }
        return rest
    }

    /// The latest round that a node has entered.
    var latestRound: UInt64 { records.map(\.record.round).max() ?? 0 }

    func authors(where isMeant: (HeightRecord.Statement) -> Bool) -> Set<Address> {
        Set(votes.filter(isMeant).map(\.validator))
    }

    /// The validators that have asked for this round or a later one.
    func askers(of round: UInt64) -> Set<Address> { authors { $0.kind == .roundChange && $0.round >= round } }
}
