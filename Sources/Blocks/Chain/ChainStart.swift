public import Primitives

/// What the first sealed block follows, if that is more than the genesis or the origin of a fork says.
public struct ChainStart: Hashable, Sendable {
    /// The last block of a loaded state file. On a fork, it is later than the pinned block.
    public var lastBlock: Origin.Pin?
    /// The base fee of the first sealed block. EIP-1559 cannot derive it from the genesis, which uses no gas.
    public var baseFee: UInt256?
    /// The hash of the loaded state file, which identifies the nodes' archive of it.
    public var stateFile: Hash32?
    /// The bounds of the base fee until the council votes for others.
    public var baseFeeBounds: ClosedRange<UInt256>?
    /// A block's slot number minus its height, modulo 2⁶⁴, if the chain continues the slots of a beacon chain.
    public var slotOffset: UInt64?

    /// The terms of the first sealed block.
    public var gas: GasTerms { GasTerms(baseFeeMin: baseFeeBounds?.lowerBound, baseFeeMax: baseFeeBounds?.upperBound) }

    public static let featureName: String = "start"

    public init() {}

    /// Its entry in `ChainRules.features`. Nil if it says nothing.
    public var entry: FeatureEntry? {
        var parameters: FeatureParameters = .init()
        parameters["number"] = lastBlock.map { UInt256($0.number) }
        parameters["hash"] = lastBlock.map { UInt256($0.hash) }
        parameters["baseFee"] = baseFee
        parameters["stateFile"] = stateFile.map { UInt256($0) }
        (parameters["baseFeeMin"], parameters["baseFeeMax"]) = (gas.baseFeeMin, gas.baseFeeMax)
        parameters["slotOffset"] = slotOffset.map { UInt256($0) }
        return parameters.all.isEmpty ? nil : FeatureEntry(name: Self.featureName, parameters: parameters.bytes)
    }

    fileprivate init?(_ entry: FeatureEntry) {
        guard let named = FeatureParameters(bytes: entry.parameters) else { return nil }
        if let number = named["number"]?.asUInt64, number <= Origin.numberMax, let hash = named["hash"] {
            lastBlock = Origin.Pin(number: number, hash: hash.hash)
        }
        (baseFee, stateFile) = (named["baseFee"], named["stateFile"]?.hash)
        slotOffset = named["slotOffset"]?.asUInt64
        if let lower = named["baseFeeMin"], let upper = named["baseFeeMax"], lower <= upper {
            baseFeeBounds = lower...upper
        }
        guard self.entry == entry else { return nil }
    }
}

extension ChainRules {
    /// `Genesis.start` has it decoded.
    var start: ChainStart? { feature(named: ChainStart.featureName).flatMap(ChainStart.init) }

    /// Why the chain cannot have its `ChainStart`. Nil if it can.
    package var startProblem: String? {
        guard let start else { return "its parameters are invalid" }
        if start.baseFeeBounds != nil, hasFixedBaseFee || !hasParameterVotes || parent != nil {
            return "bounds of the base fee need a root chain with a variable base fee and votes on parameters"
        }
        guard let last = start.lastBlock else { return nil }
        if let origin, last.number <= origin.pin.number { return "the last block must be after the pinned block" }
        // Their contracts count blocks from the genesis.
        return economy != nil || shards != nil || parent != nil
            ? "a chain with loaded blocks cannot have an economy, shards or a parent" : nil
    }
}

extension Genesis {
    /// The block of an origin or a state file that the first sealed block follows. Nil if it follows the genesis.
    public var pin: Origin.Pin? { start.lastBlock ?? origin?.pin }

    /// The height that the first sealed block follows.
    public var height: Height { pin?.number ?? 0 }

    /// The hash that the first sealed block names as its parent.
    public var lastHash: Hash32 { pin?.hash ?? blockHash }
}
