public import Crypto
public import Primitives

/// The written decision by which a chain goes on from a block of its past. An era begins with it.
///
/// Whoever votes from there on signs for this decision, as votes before the first were for the genesis. So nobody is
/// accused of signing one height in two eras, and what is proven of an earlier era stays true.
public struct RecoveryRecord: Hashable, Sendable {
    /// That of the genesis is 0. Of two decisions the one with the greater number holds.
    public let era: UInt64
    /// The last block that stays.
    public let height: Height
    /// Its hash.
    public let block: Hash32
    /// Who seals from the next height on.
    public let council: Council
    /// `decidedAt` and one of `rootEra`, `invalidHeight` and `commonHeight` in one word, because the released chain rules
    /// fix the record's encoding.
    private let stamp: UInt64
    /// Whether transactions of the blocks that are left out wait for a block again.
    public let keepsTransactions: Bool
    /// What votes were signed for when this was decided: the identity of the era before.
    public let previous: Hash32

    /// With this bit, the stamp has the time in its low `timeBits` and a detail above them.
    private static let detailFlag: UInt64 = 1 << 63
    private static let timeBits: UInt64 = 44
    private static let timeMask: UInt64 = 1 << timeBits - 1
    private static let detailMax: UInt64 = (detailFlag - 1) >> timeBits
    /// If transactions are kept, the detail is a distance in blocks. With this bit it leads down to a fork.
    private static let forkFlag: UInt64 = distanceMax + 1
    private static let distanceMax: UInt64 = detailMax >> 1
    /// If none are kept, every detail is a `rootEra`. The distance to a fork then has `forkFlag` without `detailFlag`.
    private static let forkDetails: ClosedRange<UInt64> = forkFlag...detailMax

    /// - Parameters:
    ///   - rootEra: Only for a record that keeps no transactions.
    ///   - invalidHeight: It counts only for a record that keeps them.
    ///   - commonHeight: It takes the place of `invalidHeight`, and counts only without a `rootEra`.
    public init(
        era: UInt64, height: Height, block: Hash32, council: Council, decidedAt: UInt64, keepsTransactions: Bool,
        previous: Hash32, rootEra: UInt64? = nil, invalidHeight: Height? = nil, commonHeight: Height? = nil
    ) {
        precondition(rootEra == nil || !keepsTransactions, "kept transactions would deliver the discarded messages")
        (self.era, self.height, self.block, self.council) = (era, height, block, council)
        (self.keepsTransactions, self.previous) = (keepsTransactions, previous)
        let fork: UInt64? = commonHeight.map { Self.forkFlag | min(height - $0, Self.distanceMax) }
        let distance: UInt64? = fork ?? invalidHeight.map { min(max($0, height + 1) - height, Self.distanceMax) }
        guard let detail = keepsTransactions ? distance : rootEra else {
            stamp = fork.map { $0 << Self.timeBits | min(decidedAt, Self.timeMask) } ?? decidedAt
            return
        }
        stamp = Self.detailFlag | min(detail, Self.detailMax) << Self.timeBits | min(decidedAt, Self.timeMask)
    }

    /// Milliseconds since 1970, by the clock of whoever decided: two decisions are never the same.
    public var decidedAt: UInt64 { detail == nil && commonHeight == nil ? stamp : stamp & Self.timeMask }

    /// The era of the root chain whose rollback a child chain follows with this record. Nil for any other record.
    public var rootEra: UInt64? { keepsTransactions ? nil : detail }

    /// Of the first discarded block that is not known to be valid. Nil if none was invalid, or if nothing is kept.
    public var invalidHeight: Height? {
        guard keepsTransactions, let detail, detail < Self.forkFlag else { return nil }
        return height + min(detail, .max - height)
    }

    /// If `block` is on one branch of a fork: a height that all branches have in common. It is the last one, or 0 for a
    /// very long branch.
    public var commonHeight: Height? {
        guard let detail = keepsTransactions ? detail : stamp >> Self.timeBits, Self.forkDetails.contains(detail) else {
            return nil
        }
        let distance: UInt64 = detail - Self.forkFlag
        return distance == Self.distanceMax ? 0 : height - min(distance, height)
    }

    /// The lowest height to which a node rolls back that has pruned the states below `pruned`.
    ///
    /// The record of a very long branch names only the genesis as common. Nodes stop pruning when twins start, so the
    /// oldest state that a node still has is common too.
    package func lowestTarget(prunedBelow pruned: Height) -> Height { commonHeight == 0 ? min(pruned, height) : 0 }

    private var detail: UInt64? { stamp < Self.detailFlag ? nil : (stamp - Self.detailFlag) >> Self.timeBits }

    /// What votes of its era are signed for, on the chain with this genesis.
    public func identity(of chain: ChainIdentity) -> ChainIdentity {
        var encoder = RLPEncoder()
        encoder.list { list in
            list.append(Bytes("firetower/continuation/1".utf8))
            list.append(chain.chainID)
            list.append(chain.genesis)
            list.append(self)
        }
        return ChainIdentity(chainID: chain.chainID, genesis: keccak256(encoder.bytes))
    }
}

extension RecoveryRecord: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(era)
            list.append(height)
            list.append(block)
            list.append(council)
            list.append(stamp)
            list.append(keepsTransactions)
            list.append(previous)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start = decoder.position
        var list = try decoder.list()
        era = try list.uint64()
        height = try list.uint64()
        block = try list.hash()
        council = try Council(from: &list)
        stamp = try list.uint64()
        keepsTransactions = try list.bool()
        previous = try list.hash()
        try list.finish()
        guard era > 0 else { throw .invalidValue(at: start, "a continuation of era 0, which is that of the genesis") }
        // Whoever reads it reckons with the next height.
        guard height < .max else { throw .invalidValue(at: start, "a continuation behind the last height of all") }
    }
}

/// A continuation with the signatures of those who decided it. Nothing is checked yet.
public struct Decision: Hashable, Sendable {
    public let recovery: RecoveryRecord
    /// Signatures of the identity that it gives to its era.
    public let seals: [Seal]

    public init(_ recovery: RecoveryRecord, seals: [Seal]) {
        (self.recovery, self.seals) = (recovery, seals)
    }

    /// - Parameter keys: Of those who decide it.
    public init(_ recovery: RecoveryRecord, of chain: ChainIdentity, by keys: [NodeKey]) {
        let digest = recovery.identity(of: chain).genesis
        self.init(
            recovery,
            seals: keys.map { Seal(validator: $0.publicKey.address, signature: $0.sign(digest)) })
    }

    /// Whether one of `trusted` has signed it, or a quorum of `council`, the one that sealed before.
    public func isSigned(
        byOneOf trusted: [NodePublicKey], orBy council: Council? = nil, of chain: ChainIdentity,
        scheme: some SignatureScheme
    ) -> Bool {
        let digest = recovery.identity(of: chain).genesis
        func holds(_ seal: Seal, by key: NodePublicKey?) -> Bool {
            key.map { scheme.verify(seal.signature, of: digest, by: $0) } ?? false
        }
        if seals.contains(where: { seal in holds(seal, by: trusted.first { $0.address == seal.validator }) }) {
            return true
        }
        guard let council else { return false }
        let members = Set(
            seals.filter { holds($0, by: council.member($0.validator)?.publicKey) }.map(\.validator))
        return members.count >= council.whole.quorum
    }
}

extension Decision: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(recovery)
            list.append(list: seals)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        recovery = try RecoveryRecord(from: &list)
        seals = try list.array(of: Seal.self, max: Council.memberMax)
        try list.finish()
    }
}
