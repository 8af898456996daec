package import Primitives

/// Evidence that validators of a Klaytn or Kaia network sealed an invalid header, or two headers with the same parent.
package struct KaiaBundle: Sendable {
    let chainID: UInt64
    /// All headers from block 0, which prove the council and the parameters, or else only the parent.
    let ancestors: [KaiaHeader]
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
        /// Those who sealed every accused header.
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
        guard let first = ancestors.first, let parent = ancestors.last, let header = accused.last,
            zip(ancestors, ancestors.dropFirst()).allSatisfy(Self.precedes),
            accused.allSatisfy({ Self.precedes(parent, $0) })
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
        var signers: Set<Address> = Set(header.committers.compactMap(\.self))
        for header in accused {
            // The seals of an altered header recover to random addresses, which its own list cannot contain.
            let sealers: Set<Address> = header.committers(
                among: provesCouncil ? watch.council.members : Set(header.listed))
            guard sealers.count >= (provesCouncil ? watch.quorum(for: header) : max(1, quorum)) else { throw .unsealed }
            signers.formIntersection(sealers)
        }
        var (rule, reason) = (Self.conflictRule, "the block \(accused[0].hash) was sealed on the same parent")
        if accused[0].hash == header.hash {
            guard let flaw = watch.ruleFlaw(of: header) else { throw .validHeader }
            if let cause = flaw.doubt ?? genesis.caveat(at: header.number) {
                throw .doubtful(Doubt(at: header.number, flaw.reason, cause: cause))
            }
            (rule, reason) = (flaw.rule, flaw.reason)
        }
        return Verdict(
            height: header.number, hash: header.hash, parent: parent.hash, rule: rule, reason: reason,
            signers: signers.sorted(),
            provesCouncil: provesCouncil)
    }

    private static func precedes(_ parent: KaiaHeader, _ child: KaiaHeader) -> Bool {
        child.parentHash == parent.hash && child.number == parent.number + 1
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
        accused = try list.array(of: KaiaHeader.self, max: 2)
        quorum = Int(clamping: try list.uint64())
        try list.finish()
    }
}
