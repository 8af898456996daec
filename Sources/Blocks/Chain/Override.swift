public import Primitives

/// A cheat code that a block applies before its transactions, on a chain with `ChainRules.hasOverrides`.
///
/// It has no signature, because the rules let any proposer apply one. Nodes decide from whom they accept it.
public struct Override: Hashable, Sendable {
    public enum Change: Hashable, Sendable {
        case balance(Address, UInt256)
        case addedBalance(Address, UInt256)
        case nonce(Address, UInt64)
        case code(Address, Bytes)
        case storage(Address, slot: UInt256, value: UInt256)
        case miningMode(ChainClock.Rhythm)
        /// Advances the chain's clock, from the parent's timestamp if that is ahead of the clock.
        case timeIncrease(seconds: UInt64)
        /// Sets `BlockCheats.clockOffset`.
        case clockOffset(milliseconds: Int64)
        /// The timestamp of the block.
        case timestamp(seconds: UInt64)
        /// The time from each block to the next from now on. Nil returns to the clock.
        case timestampInterval(seconds: UInt64?)
        /// The base fee of the block, in peb per gas.
        case baseFee(UInt256)
        /// The gas limit of the block, which later blocks inherit.
        case gasLimit(Gas)
        /// The beneficiary from now on.
        case coinbase(Address)
        /// The prevRandao of the block.
        case prevRandao(Hash32)
        /// The parent beacon block root of the block, on a chain with `ChainRules.hasExtendedOverrides`.
        case beaconRoot(Hash32)
        /// Makes the block due, and is its last override.
        ///
        /// - Parameters:
        ///   - step: Seconds since the parent, and between the blocks of the run. Nil for the usual timestamp.
        ///   - run: How many empty blocks are derived from this one (`EmptyRun`).
        case mine(step: UInt64?, run: UInt64)
    }

    /// Unique among the overrides of an era. Nodes apply pending overrides in this order.
    public let id: UInt64
    public let change: Change

    /// The longest code that an override sets.
    public static let codeBytesMax: Int = 128 << 10
    /// The most seconds by which one override moves the time: a hundred years.
    public static let secondsMax: UInt64 = 100 * 366 * 86_400
    /// The latest timestamp that an override sets, which is in the year 33658.
    public static let timestampMax: UInt64 = 1_000_000_000_000
    /// The storage slot in which the Development contract keeps `ChainClock.Rhythm.number`.
    public static let miningModeSlot: UInt256 = 4

    public init(id: UInt64, _ change: Change) { (self.id, self.change) = (id, change) }

    /// An upper bound on the bytes of its encoding.
    public var weight: Int {
        if case .code(_, let code) = change { 128 + code.count } else { 128 }
    }

    /// Whether it makes a block due.
    public var isMining: Bool {
        if case .mine = change { true } else { false }
    }

    /// Whether it has an effect beyond the block that carries it.
    public var isLasting: Bool {
        switch change {
        case .timestamp, .baseFee, .prevRandao, .beaconRoot, .mine: false
        default: true
        }
    }
}

extension Override.Change {
    /// It lets the proposer give the block the timestamp of its parent, and changes nothing else.
    package static let equalTimestamp: Self = .timeIncrease(seconds: 0)

    /// Why no chain accepts it. Nil if its values are in range.
    public var problem: String? {
        func above(_ limit: UInt64, _ value: UInt64, _ what: String) -> String? {
            value > limit ? "the \(what) must be at most \(limit.grouped), found \(value.grouped)" : nil
        }
        switch self {
        case .nonce(_, let nonce): return above(Transaction.nonceMax, nonce, "nonce")
        case .code(_, let code): return above(UInt64(Override.codeBytesMax), UInt64(code.count), "size of the code")
        case .timeIncrease(let seconds), .timestampInterval(let seconds?):
            return above(Override.secondsMax, seconds, "number of seconds")
        case .timestamp(let seconds): return above(Override.timestampMax, seconds, "timestamp")
        case .clockOffset(let milliseconds):
            return above(Override.timestampMax, milliseconds.magnitude / 1_000, "clock offset")
        case .mine(let step, let run):
            return above(EmptyRun.countMax, run, "number of blocks")
                ?? above(Override.secondsMax / (run + 1), step ?? 0, "number of seconds between blocks")
        default: return nil
        }
    }
}

extension Override: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(id)
            list.append(change)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        id = try list.uint64()
        change = try Change(from: &list)
        try list.finish()
    }
}

extension Override.Change: RLPEncodable, RLPDecodable {
    /// A list of the kind's number and the values.
    public func encode(into encoder: inout RLPEncoder) {
        func write(_ kind: UInt64, _ values: any RLPEncodable...) {
            encoder.list { list in
                list.append(kind)
                for value in values { value.encode(into: &list) }
            }
        }
        switch self {
        case .balance(let address, let peb): write(0, address, peb)
        case .addedBalance(let address, let peb): write(1, address, peb)
        case .nonce(let address, let nonce): write(2, address, nonce)
        case .code(let address, let code): write(3, address, code)
        case .storage(let address, let slot, let value): write(4, address, slot, value)
        case .miningMode(let mode): write(5, mode.number)
        case .timeIncrease(let seconds): write(6, seconds)
        case .clockOffset(let milliseconds): write(7, UInt64(bitPattern: milliseconds))
        case .timestamp(let seconds): write(8, seconds)
        case .timestampInterval(let seconds): write(9, OptionalItem(seconds))
        case .baseFee(let fee): write(10, fee)
        case .gasLimit(let gas): write(11, gas)
        case .coinbase(let address): write(12, address)
        case .prevRandao(let value): write(13, value)
        case .mine(let step, let run): write(14, OptionalItem(step), run)
        case .beaconRoot(let root): write(15, root)
        }
    }

    /// Rejects values that are out of range, so that arithmetic on them cannot overflow.
    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        let start = decoder.position
        var list = try decoder.list()
        switch try list.uint64() {
        case 0: self = try .balance(list.address(), list.uint256())
        case 1: self = try .addedBalance(list.address(), list.uint256())
        case 2: self = try .nonce(list.address(), list.uint64())
        case 3: self = try .code(list.address(), list.bytes(max: Override.codeBytesMax))
        case 4: self = try .storage(list.address(), slot: list.uint256(), value: list.uint256())
        case 5: self = try .miningMode(ChainClock.Rhythm(list.uint64()))
        case 6: self = try .timeIncrease(seconds: list.uint64())
        case 7: self = try .clockOffset(milliseconds: Int64(bitPattern: list.uint64()))
        case 8: self = try .timestamp(seconds: list.uint64())
        case 9: self = try .timestampInterval(seconds: OptionalItem<UInt64>(from: &list).value)
        case 10: self = try .baseFee(list.uint256())
        case 11: self = try .gasLimit(list.uint64())
        case 12: self = try .coinbase(list.address())
        case 13: self = try .prevRandao(list.hash())
        case 14: self = try .mine(step: OptionalItem<UInt64>(from: &list).value, run: list.uint64())
        case 15: self = try .beaconRoot(list.hash())
        default: throw .invalidValue(at: start, "an override of an unknown kind")
        }
        try list.finish()
        if let problem { throw .invalidValue(at: start, "an invalid override: \(problem)") }
    }
}
