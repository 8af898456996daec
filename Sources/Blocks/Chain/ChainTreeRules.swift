public import Crypto
public import Primitives

/// The parameters of the `chainTree` amendment, with which a tree of chains rolls back as one (rollback-rules.md).
public struct ChainTreeRules: Hashable, Sendable {
    /// What a child chain needs to verify the recovery records of its root.
    public struct Root: Hashable, Sendable {
        public let genesis: Hash32
        /// The root's era when the child was created. Records up to that era are outdated.
        public let era: UInt64
        public let recoveryKey: NodePublicKey?

        public init(genesis: Hash32, era: UInt64, recoveryKey: NodePublicKey?) {
            (self.genesis, self.era, self.recoveryKey) = (genesis, era, recoveryKey)
        }
    }

    /// The key whose recovery records for this chain the neighboring chains accept. Nil if there is none.
    public let recoveryKey: NodePublicKey?
    /// Nil for a root chain.
    public let root: Root?

    public static let featureName = "chainTree"

    public init(recoveryKey: NodePublicKey?, root: Root?) { (self.recoveryKey, self.root) = (recoveryKey, root) }

    public var entry: FeatureEntry { FeatureEntry(name: Self.featureName, parameters: rlp) }
}

extension ChainRules {
    /// Nil if the chain does not have the amendment.
    public var tree: ChainTreeRules? {
        feature(named: ChainTreeRules.featureName).flatMap { try? ChainTreeRules(rlp: $0.parameters) }
    }

    /// Whether `tree` is set, without the cost of decoding its keys. A chain starts only if they are valid.
    public var hasTreeRules: Bool { feature(named: ChainTreeRules.featureName) != nil }
}

extension ChainTreeRules: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(list: recoveryKey.map { [$0] } ?? [])
            list.append(list: root.map { [$0] } ?? [])
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        recoveryKey = try list.array(of: NodePublicKey.self, max: 1).first
        root = try list.array(of: Root.self, max: 1).first
        try list.finish()
    }
}

extension ChainTreeRules.Root: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(genesis)
            list.append(era)
            list.append(list: recoveryKey.map { [$0] } ?? [])
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        (genesis, era) = (try list.hash(), try list.uint64())
        recoveryKey = try list.array(of: NodePublicKey.self, max: 1).first
        try list.finish()
    }
}
