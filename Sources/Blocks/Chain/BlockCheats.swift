public import Primitives

/// The overrides of a block, and the settings that it inherits from earlier ones. Empty on most chains.
public struct BlockCheats: Hashable, Sendable {
    public var overrides: [Override] = []
    /// The beneficiary, in place of the proposer's reward address.
    public var coinbase: Address?
    /// Seconds from the parent to this block.
    public var timestampInterval: UInt64?
    /// The length of the parent's `EmptyRun`.
    public var parentRun: UInt64 = 0
    /// Milliseconds that nodes add to their clocks for this block and later ones. Like the timestamp, it is the
    /// proposer's choice.
    public var clockOffset: Int64 = 0

    /// The most overrides of a block on any chain.
    public static let overridesMax: Int = 8_192

    public init() {}

    /// Those of a block with `overrides` after a block with `parent`.
    public init(_ overrides: [Override], after parent: BlockCheats, clockOffset: Int64) {
        (self.overrides, self.clockOffset, parentRun) = (overrides, clockOffset, parent.run?.count ?? 0)
        (coinbase, timestampInterval) = (parent.coinbase, parent.timestampInterval)
        for entry in overrides {
            if case .coinbase(let address) = entry.change { coinbase = address }
            if case .timestampInterval(let seconds) = entry.change { timestampInterval = seconds }
        }
    }

    public var isEmpty: Bool { self == BlockCheats() }

    public var settings: OverriddenSettings { OverriddenSettings(overrides) }

    /// The empty blocks that follow this one.
    public var run: EmptyRun? {
        guard case .mine(let step, let count)? = overrides.last?.change, count > 0 else { return nil }
        return EmptyRun(count: count, step: step ?? 1)
    }

    /// The earliest millisecond of the second that the block must have. Nil if the proposer's clock decides.
    ///
    /// - Parameter parent: The time of the previous height, in Unix milliseconds.
    public func dueMilliseconds(after parent: UInt64, under rules: ChainRules) -> UInt64? {
        var step = timestampInterval
        if step != nil, rules.hasIntervalIncreases {
            for case .timeIncrease(let seconds) in overrides.lazy.map(\.change) { step? &+= seconds }
        }
        if case .mine(let seconds?, _)? = overrides.last?.change { step = seconds }
        guard let seconds = settings.timestamp ?? step.map({ parent / 1_000 &+ $0 }) else { return nil }
        return max(seconds &* 1_000, parent &+ 1)
    }
}

extension BlockCheats: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(list: overrides)
            list.append(OptionalItem(coinbase))
            list.append(OptionalItem(timestampInterval))
            list.append(parentRun)
            list.append(UInt64(bitPattern: clockOffset))
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start = decoder.position
        var list = try decoder.list()
        overrides = try list.array(of: Override.self, max: Self.overridesMax)
        coinbase = try OptionalItem<Address>(from: &list).value
        timestampInterval = try OptionalItem<UInt64>(from: &list).value
        parentRun = try list.uint64()
        clockOffset = Int64(bitPattern: try list.uint64())
        try list.finish()
        guard !isEmpty else { throw .invalidValue(at: start, "empty cheats, which an extension leaves out") }
    }
}
