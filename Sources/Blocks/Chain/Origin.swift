public import Primitives

/// The block of another chain that a fork continues from. The genesis names it, and so every vote does.
public struct Origin: Hashable, Sendable {
    /// The number and hash of that block.
    public struct Pin: Hashable, Sendable {
        public let number: Height
        public let hash: Hash32

        public init(number: Height, hash: Hash32) { (self.number, self.hash) = (number, hash) }
    }

    /// How a fork reads its origin.
    public enum Kind: Hashable, Sendable {
        /// Only through Ethereum's methods, so every account has its original key.
        case ethereum
        /// Also through the `klay_` methods, which report account keys and Klaytn's transaction types.
        case withAccountKeys
        /// The same, and its headers follow Kaia's rules.
        case kaia
    }

    public let chainID: UInt64
    public let pin: Pin
    public let stateRoot: Hash32
    /// In Unix seconds.
    public let timestamp: UInt64
    /// The account whose signature shows in a fault proof that a value is the origin's.
    public let signer: Address
    public let kind: Kind

    public var hasAccountKeys: Bool { kind != .ethereum }
    public var isKaia: Bool { kind == .kaia }

    public static let featureName: String = "fork"
    /// Leaves room for later blocks below the heights that snapshot ids can name.
    public static let numberMax: Height = 1 << 39

    public init(
        chainID: UInt64, pin: Pin, stateRoot: Hash32, timestamp: UInt64, signer: Address, kind: Kind = .ethereum
    ) {
        (self.chainID, self.pin, self.stateRoot) = (chainID, pin, stateRoot)
        (self.timestamp, self.signer, self.kind) = (timestamp, signer, kind)
    }

    /// Its entry in `ChainRules.features`.
    public var entry: FeatureEntry {
        var parameters: FeatureParameters = FeatureParameters()
        parameters["chainId"] = UInt256(chainID)
        parameters["number"] = UInt256(pin.number)
        parameters["hash"] = UInt256(pin.hash)
        parameters["stateRoot"] = UInt256(stateRoot)
        parameters["timestamp"] = UInt256(timestamp)
        parameters["signer"] = UInt256(signer)
        if isKaia { parameters["kaia"] = 1 }
        if kind == .withAccountKeys { parameters["accountKeys"] = 1 }
        return FeatureEntry(name: Self.featureName, parameters: parameters.bytes)
    }

    /// Nil unless the entry is that of an origin.
    init?(_ entry: FeatureEntry) {
        guard let named = FeatureParameters(bytes: entry.parameters), let chainID = named["chainId"]?.asUInt64,
            let number = named["number"]?.asUInt64, number <= Self.numberMax, let hash = named["hash"],
            let stateRoot = named["stateRoot"], let timestamp = named["timestamp"]?.asUInt64,
            let signer = named["signer"]
        else { return nil }
        self.init(
            chainID: chainID, pin: Pin(number: number, hash: hash.hash), stateRoot: stateRoot.hash,
            timestamp: timestamp, signer: Address(Bytes(signer.hash.bytes.suffix(20))),
            kind: named["kaia"] != nil ? .kaia : named["accountKeys"] != nil ? .withAccountKeys : .ethereum)
        guard self.entry == entry else { return nil }
    }
}

extension Origin.Pin: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(number)
            list.append(hash)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        self.init(number: try list.uint64(), hash: try list.hash())
        try list.finish()
    }
}

extension ChainRules {
    /// Nil unless the chain is a fork. `Genesis.origin` has it decoded.
    public var origin: Origin? { feature(named: Origin.featureName).flatMap(Origin.init) }

    /// Why the chain cannot be a fork. Nil if it can.
    package var forkProblem: String? {
        guard origin != nil else { return "its parameters do not describe a block" }
        // Their contracts verify witnesses, and would have to trust the fork's key.
        if economy != nil { return "a fork cannot have an economy" }
        if shards != nil { return "a fork cannot have shards" }
        if parent != nil { return "a fork cannot be a child chain" }
        return canHaveChildren ? "a fork cannot have child chains" : nil
    }
}
