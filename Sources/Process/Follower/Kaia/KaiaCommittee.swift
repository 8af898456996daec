import Primitives

/// The validators that seal a block since the Permissionless hardfork. Contracts choose them, each header lists them,
/// and an honest validator seals a header only if that list matches its state.
struct KaiaCommittee: Sendable {
    let members: Set<Address>

    init(_ members: some Sequence<Address>) { self.members = Set(members) }

    /// All of up to three members, and otherwise two thirds, rounded up.
    var quorum: Int { members.count < 4 ? max(1, members.count) : (2 * members.count + 2) / 3 }

    func hasQuorum(in signers: Set<Address>) -> Bool { members.intersection(signers).count >= quorum }

    /// Whether more members have signed than may be faulty, which is less than a third.
    func hasHonestMember(in signers: Set<Address>) -> Bool {
        members.intersection(signers).count >= max(1, (members.count + 2) / 3)
    }
}

/// The content of a header's `vrank` (KIP-227), without its report on candidates, which only the state can confirm.
struct KaiaRank {
    /// The round in which the parent was sealed. 0 claims nothing.
    private let parentRound: UInt8
    private let parentSeals: [Bytes]

    private init(_ encoding: Bytes) throws(RLPError) {
        var decoder: RLPDecoder = .init(encoding)
        var list: RLPDecoder = try decoder.list()
        _ = try list.array(of: Address.self, max: encoding.count)
        guard let round = UInt8(exactly: try list.uint64()) else { throw .invalidValue(at: 0, "a round above 255") }
        parentRound = round
        parentSeals = try list.array(of: Bytes.self, max: KaiaHeader.validatorsMax)
        try list.finish()
        try decoder.finish()
    }

    /// What is wrong with the `vrank` of a header, as far as its parent shows. Nil if nothing is.
    static func defect(of header: KaiaHeader, after parent: KaiaHeader) -> (expected: String, found: String)? {
        guard !header[.vrank].isEmpty else { return nil }
        let rank: KaiaRank
        do throws(RLPError) { rank = try KaiaRank(header[.vrank]) } catch {
            return ("a list of candidates, a round and seals", "malformed data (\(error))")
        }
        let found: String = rank.parentSeals.count.counted("seal")
        guard rank.parentRound > 0 else {
            return rank.parentSeals.isEmpty ? nil : ("without seals for round 0 of the parent", "with \(found)")
        }
        let committee: KaiaCommittee = .init(parent.listed)
        let signers: [Address?] = KaiaHeader.signers(of: rank.parentSeals, on: parent.hash, round: rank.parentRound)
        let valid: Set<Address> = committee.members.intersection(signers.compactMap(\.self))
        guard valid.count < max(signers.count, committee.quorum) else { return nil }
        return (
            "at least \(committee.quorum.counted("seal")) for round \(rank.parentRound) of the parent, all valid",
            "\(found) with \(valid.count) valid"
        )
    }
}
