import EthereumChain
package import Primitives

/// Evidence that validators of a Klaytn or Kaia network sealed an invalid header, or two branches with the same parent.
package struct KaiaBundle: Sendable {
    let chainID: UInt64
    /// All headers from block 0, which prove the council and the parameters, or else only the parent.
    let ancestors: [KaiaHeader]
    /// The invalid header, or one branch after the other.
    let accused: [KaiaHeader]
    /// The author's claim, which is used only if the ancestors do not start at block 0.
    let quorum: Int

    static let ancestorsMax: Int = 10_000
    static let conflictRule: String = "conflict"
    private static let format: Bytes = Bytes("firetower/kaia-bundle/1".utf8)

    package struct Verdict: Sendable {
        package let height: Height
        package let hash, parent: Hash32
        package let rule, reason: String
        /// Those who sealed the invalid header, or both branches at one height.
        package let signers: [Address]
        /// Whether the bundle shows that the sealers were a quorum of this network's council.
        package let provesCouncil: Bool
    }

    package static func isBundle(_ bytes: Bytes) -> Bool {
        var decoder: RLPDecoder = .init(bytes)
        var list: RLPDecoder? = try? decoder.list()
        return (try? list?.bytes(max: format.count)) == format
    }

    package func verify(of genesis: KaiaGenesis) throws(BundleRejection) -> Verdict {
        let branches: [KaiaBranch] = accused.filter { $0.number == accused[0].number }.map { KaiaBranch($0, accused) }
        guard let first = ancestors.first, let parent = ancestors.last, let header = branches.last?.headers[0],
            zip(ancestors, ancestors.dropFirst()).allSatisfy(KaiaBranch.precedes),
            branches.allSatisfy({ KaiaBranch.precedes(parent, $0.headers[0]) }),
            branches.flatMap(\.headers).count == accused.count,
            accused.count == 1 || (branches.count == 2 && accused[0].hash != header.hash)
        else { throw .malformed(.invalidValue(at: 0, "the headers do not form a chain")) }
        let start: KaiaWatch? =
            first.number == 0
            ? try? genesis.watch(from: first)
            : KaiaWatch(genesis, after: first, council: [], parameters: genesis.parameters)
        guard chainID == genesis.chainID, var watch = start else {
            throw .otherNetwork(chainID: chainID, genesis: first.hash)
        }
        let provesCouncil: Bool = first.number == 0 && genesis.extraData != nil
        for ancestor in ancestors.dropFirst() {
            // Otherwise the author could invent a block that votes its own keys in.
            guard watch.sealers(of: ancestor) != nil else { throw .unsealed }
            watch.advance(to: ancestor)
        }
        // The seals of an altered header recover to random addresses, which its own list cannot contain.
        func members(_ branch: KaiaBranch) -> Set<Address> {
            provesCouncil
                ? watch.members(for: branch.headers[0])
                : Set(branch.headers.flatMap { $0.committers(among: $0.listed) })
        }
        func isSealed(_ branch: KaiaBranch) -> Bool {
            provesCouncil ? watch.isSealed(branch) : branch.signers(among: members(branch)).count >= max(1, quorum)
        }
        guard branches.allSatisfy(isSealed) else { throw .unsealed }
        let (one, other) = (branches[0], branches[branches.count - 1])
        let signers: Set<Address> = one.doubleSigners(with: other, among: members(one).intersection(members(other)))
        var (rule, reason) = (
            Self.conflictRule, "so was the history from \(accused[0].hash), which has the same parent"
        )
        if accused.count == 1 {
            guard let flaw = watch.ruleFlaw(of: header) else { throw .validHeader }
            if let cause = flaw.doubt ?? genesis.schedule.unknownRules(at: header.number)?.description {
                throw .doubtful(Doubt(at: header.number, flaw.reason, cause: cause))
            }
            (rule, reason) = (flaw.rule, flaw.reason)
        }
        return Verdict(
            height: header.number, hash: header.hash, parent: parent.hash, rule: rule, reason: reason,
            signers: signers.sorted(),
            provesCouncil: provesCouncil)
    }
}

extension KaiaBundle: RLPEncodable, RLPDecodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(Self.format)
            list.append(chainID)
            list.append(list: ancestors)
            list.append(list: accused)
            list.append(UInt64(quorum))
        }
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        guard try list.bytes() == Self.format else { throw .invalidValue(at: 0, "an unknown bundle format") }
        chainID = try list.uint64()
        ancestors = try list.array(of: KaiaHeader.self, max: Self.ancestorsMax)
        accused = try list.array(of: KaiaHeader.self, max: 2 * Int(KaiaBranch.descendantsMax + 1))
        quorum = Int(clamping: try list.uint64())
        try list.finish()
    }
}
