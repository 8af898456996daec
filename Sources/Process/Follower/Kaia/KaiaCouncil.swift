import Primitives

/// The members of a Klaytn or Kaia council, as the votes in headers change them. Since the Permissionless
/// hardfork, they are the committee of the latest block.
struct KaiaCouncil: Sendable {
    private struct Vote {
        let voter: Address
        let adds: Bool
        let targets: [Address]
        let encoding: Bytes

        /// Nil for a vote on a parameter, and for a malformed one, which nodes ignore.
        init?(_ encoding: Bytes) {
            var decoder: RLPDecoder = .init(encoding)
            guard let items = try? decoder.array(of: Bytes.self, max: 3), items.count == 3, decoder.isAtEnd,
                let voter = try? Address(checking: items[0])
            else { return nil }
            let (name, value) = (String(decoding: items[1], as: UTF8.self), items[2])
            (self.voter, self.encoding, adds) = (voter, encoding, name == "governance.addvalidator")
            guard adds || name == "governance.removevalidator" else { return nil }
            // Some old votes have the address as text, of which nodes take the last 20 bytes.
            let packed: Bytes = value.count.isMultiple(of: 20) ? value : Bytes((Address.zero.bytes + value).suffix(20))
            targets = stride(from: 0, to: packed.count, by: 20).map { Address(packed[$0..<$0 + 20]) }
        }
    }

    private(set) var members: Set<Address>
    /// The targets of votes that are not applied here, but that some version may apply. For example, Kaia 2 counts
    /// every proposer's vote, and early versions of Klaytn could remove the governing node.
    private(set) var contested: Set<Address> = []
    /// In the mode "ballot", each voter's latest addition and removal of this epoch.
    private var ballots: [Vote] = []

    init(_ members: [Address]) { self.members = Set(members) }

    /// The number of seals with which a node imports a block before the Permissionless hardfork.
    static func quorum(of committee: Int) -> Int { max(1, 2 * ((committee + 2) / 3) - 1) }

    /// Versions differ in whether the council of a block includes the effect of its vote on these addresses.
    static func targets(in header: KaiaHeader) -> [Address] { Vote(header[.voteData])?.targets ?? [] }

    mutating func countVote(in header: KaiaHeader, under parameters: KaiaParameters) {
        if header.number.isMultiple(of: parameters.epoch) { ballots = [] }
        guard let vote = Vote(header[.voteData]) else { return }
        let governor: Address = parameters.address(.governingNode)
        let changed: Set<Address> = Set(vote.targets.filter { members.contains($0) != vote.adds })
        var passes: Bool = vote.voter == header.proposer && changed.count == vote.targets.count
        if passes, parameters.values[.mode] == "ballot" {
            ballots.removeAll { $0.voter == vote.voter && $0.adds == vote.adds }
            ballots.append(vote)
            passes = 2 * ballots.count { $0.adds == vote.adds && $0.targets == vote.targets } > members.count
        } else if parameters.values[.mode] == "single", vote.voter != governor {
            passes = false
        }
        let applied: Set<Address> = passes ? changed.subtracting([governor]) : []
        members.formSymmetricDifference(applied)
        contested = contested.union(changed).subtracting(applied)
    }

    /// Takes a node's word for the contested addresses only.
    mutating func resolve(by reported: [Address]) {
        members = members.subtracting(contested).union(contested.intersection(reported))
    }
}

extension KaiaCouncil: RLPEncodable, RLPDecodable {
    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            for addresses in [members, contested] { list.append(list: addresses.sorted()) }
            list.append(list: ballots.map(\.encoding))
        }
    }

    /// Reads only the audit's own records, whose size is limited by the file.
    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        members = Set(try list.array(of: Address.self, max: .max))
        contested = Set(try list.array(of: Address.self, max: .max))
        ballots = try list.array(of: Bytes.self, max: .max).compactMap(Vote.init)
        try list.finish()
    }
}
