public import Chain
public import Primitives

/// What one node has received at one height of one era. It explains the height, and has no signatures to prove anything.
public struct HeightRecord: Sendable, Hashable {
    /// The votes of the lowest rounds are kept.
    static let votesPerValidatorMax: Int = VoteArchive.votesPerValidatorMax
    /// For certificates, and for rejections.
    static let blocksMax: Int = 64

    public struct Key: Sendable, Hashable, Comparable {
        public var era: UInt64
        public var height: Height

        public init(era: UInt64, height: Height) { (self.era, self.height) = (era, height) }

        public static func < (left: Key, right: Key) -> Bool { (left.era, left.height) < (right.era, right.height) }
    }

    public struct Statement: Sendable, Hashable {
        public var validator: Address
        public var kind: VoteKind
        public var round: UInt64
        /// Zero in a round change without a prepared block.
        public var block: Hash32

        public init(_ kind: VoteKind, by validator: Address, round: UInt64, block: Hash32) {
            (self.validator, self.kind, self.round, self.block) = (validator, kind, round, block)
        }
    }

    public struct Certificate: Sendable, Hashable {
        public var round: UInt64
        public var block: Hash32
        public var signers: [Address]

        public init(round: UInt64, block: Hash32, signers: [Address]) {
            (self.round, self.block, self.signers) = (round, block, signers)
        }

        public init(_ certificate: CommitCertificate) {
            self.init(round: certificate.round, block: certificate.block, signers: certificate.signers)
        }
    }

    public struct Rejection: Sendable, Hashable {
        public var block: Hash32
        public var reason: String

        public init(block: Hash32, reason: String) { (self.block, self.reason) = (block, reason) }
    }

    /// An override of the sealed block that no client has requested.
    public struct UnrequestedOverride: Sendable, Hashable {
        private static let charactersMax: Int = 200

        public let proposer: Address
        /// Of all such overrides in the block.
        public var ids: [UInt64]
        /// The first of them in words.
        public let text: String

        public init(proposer: Address, ids: [UInt64], text: String) {
            self.proposer = proposer
            self.ids = ids
            self.text = String(text.unicodeScalars.prefix(Self.charactersMax))
        }
    }

    public var key: Key
    /// In ascending order.
    public var committee: [Address]
    public var quorum: Int
    /// The latest round that this node has entered, as far as it knows.
    public var round: UInt64 = 0
    public var votes: [Statement] = []
    /// One for each sealed block.
    public var certificates: [Certificate] = []
    public var rejections: [Rejection] = []
    /// Nil if the node has seen none of the events, or has forgotten them.
    public var times: HeightTimes?
    public var unrequestedOverride: UnrequestedOverride?
    /// Whether a rollback has discarded the height. It is not stored.
    public var isDiscarded: Bool = false

    public init(_ key: Key, committee: [Address], quorum: Int) {
        (self.key, self.committee, self.quorum) = (key, committee, quorum)
    }

    public mutating func add(_ new: [Statement]) {
        let members: Set<Address> = Set(committee)
        var (known, counts): (Set<Statement>, [Address: Int]) = ([], [:])
        votes = (votes + new).sorted { $0.round < $1.round }.filter { vote in
            guard members.contains(vote.validator), known.insert(vote).inserted else { return false }
            counts[vote.validator, default: 0] += 1
            return counts[vote.validator, default: 0] <= Self.votesPerValidatorMax
        }
    }

    /// Of two certificates for one block, the one with more seals stays.
    public mutating func add(_ new: Certificate) {
        if let index = certificates.firstIndex(where: { $0.block == new.block }) {
            if new.signers.count > certificates[index].signers.count { certificates[index] = new }
        } else if certificates.count < Self.blocksMax {
            certificates.append(new)
        }
        add(new.signers.map { Statement(.commit, by: $0, round: new.round, block: new.block) })
    }

    public mutating func add(_ new: Rejection) {
        if rejections.count < Self.blocksMax, !rejections.contains(where: { $0.block == new.block }) {
            rejections.append(new)
        }
    }
}

extension HeightRecord: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            for number in [key.era, key.height, UInt64(quorum), round] { list.append(number) }
            list.append(list: committee)
            list.list { items in
                for vote in votes {
                    items.append(UInt64(vote.kind.rawValue))
                    items.append(vote.validator)
                    items.append(vote.round)
                    items.append(vote.block)
                }
            }
            list.list { items in
                for certificate in certificates {
                    items.append(certificate.round)
                    items.append(certificate.block)
                    items.append(list: certificate.signers)
                }
            }
            list.list { items in
                for rejection in rejections {
                    items.append(rejection.block)
                    items.append(Bytes(rejection.reason.utf8))
                }
            }
            if times != nil || unrequestedOverride != nil { list.list { times?.encode(into: &$0) } }
            if let unrequestedOverride { list.append(unrequestedOverride) }
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        key = try Key(era: list.uint64(), height: list.uint64())
        (quorum, round) = try (Int(clamping: list.uint64()), list.uint64())
        committee = try list.array(of: Address.self, max: Council.memberMax)
        var items: RLPDecoder = try list.list()
        while !items.isAtEnd {
            guard let kind = VoteKind(rawValue: UInt8(clamping: try items.uint64())) else {
                throw .invalidValue(at: items.position, "kind of vote")
            }
            votes.append(try Statement(kind, by: items.address(), round: items.uint64(), block: items.hash()))
        }
        items = try list.list()
        while !items.isAtEnd {
            certificates.append(
                try Certificate(
                    round: items.uint64(), block: items.hash(),
                    signers: items.array(of: Address.self, max: Council.memberMax)))
        }
        items = try list.list()
        while !items.isAtEnd {
            rejections.append(
                try Rejection(block: items.hash(), reason: String(decoding: items.bytes(), as: UTF8.self)))
        }
        guard !list.isAtEnd else { return }
        items = try list.list()
        if !items.isAtEnd { times = try HeightTimes(key, from: &items) }
        guard !list.isAtEnd else { return }
        unrequestedOverride = try UnrequestedOverride(from: &list)
    }
}

extension HeightRecord.UnrequestedOverride: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(proposer)
            list.append(list: ids)
            list.append(Bytes(text.utf8))
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        try self.init(
            proposer: list.address(), ids: list.array(of: UInt64.self, max: BlockCheats.overridesMax),
            text: String(decoding: list.bytes(), as: UTF8.self))
        try list.finish()
    }
}
