public import Primitives

/// How time passes on a chain for development, beside the clocks of its nodes: what its contract was told last.
///
/// Each block names it for the next, so that all nodes agree on it and a chain that goes back has the time of then.
public struct ChainClock: Hashable, Sendable {
    /// When blocks come.
    public enum Rhythm: Hashable, Sendable {
        /// As the nodes are configured.
        case configured
        /// As soon as a transaction waits, and only then.
        case onDemand
        /// Only when somebody orders one.
        case byHand
        /// So many milliseconds apart; at least one.
        case every(UInt64)
    }

    /// By so much it is ahead of the clocks.
    public var aheadMilliseconds: UInt64 = 0
    /// The time of the next block, in seconds since 1970; zero: it has the time of then.
    public var nextTimestamp: UInt64 = 0
    /// So many blocks are wanted at once.
    public var blocksDue: UInt64 = 0
    /// From one of those to the next; zero: as they come.
    public var stepMilliseconds: UInt64 = 0
    public var rhythm = Rhythm.configured

    public init() {}

    /// The time that the next block must have, in milliseconds, given that of the head; nil where nodes choose it.
    public func due(after head: UInt64) -> UInt64? {
        if nextTimestamp > 0 { return nextTimestamp.multipliedReportingOverflow(by: 1_000).partialValue }
        return blocksDue > 0 && stepMilliseconds > 0 ? head &+ stepMilliseconds : nil
    }
}

extension ChainClock: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(aheadMilliseconds)
            list.append(nextTimestamp)
            list.append(blocksDue)
            list.append(stepMilliseconds)
            list.append(rhythm.number)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        aheadMilliseconds = try list.uint64()
        nextTimestamp = try list.uint64()
        blocksDue = try list.uint64()
        stepMilliseconds = try list.uint64()
        rhythm = Rhythm(try list.uint64())
        try list.finish()
    }
}

extension ChainClock.Rhythm {
    /// 0 as configured, 1 on demand, 2 by hand, else two more than the milliseconds.
    public var number: UInt64 {
        switch self {
        case .configured: 0
        case .onDemand: 1
        case .byHand: 2
        case .every(let milliseconds): milliseconds &+ 2
        }
    }

    /// "configured", "onDemand", "byHand", "every 500 ms".
    public var name: String {
        guard !isPaused else { return "paused" }
        return switch self {
        case .configured: "configured"
        case .onDemand: "onDemand"
        case .byHand: "byHand"
        case .every(let milliseconds): "every \(milliseconds) ms"
        }
    }

    /// Whether no block comes by itself.
    public var waits: Bool { self == .onDemand || self == .byHand }

    /// The bit of `number` that marks a paused mode. No interval is long enough to have it.
    private static let pauseFlag: UInt64 = 1 << 63

    /// Whether this value stores a mode to resume later. Until then, blocks are mined as `effective` says.
    package var isPaused: Bool { number & Self.pauseFlag != 0 }

    package var effective: Self { isPaused ? .byHand : self }

    /// The same mode, paused or resumed.
    package func paused(_ isPaused: Bool) -> Self {
        Self(isPaused ? number | Self.pauseFlag : number & ~Self.pauseFlag)
    }

    public init(_ number: UInt64) {
        self =
            switch number {
            case 0: .configured
            case 1: .onDemand
            case 2: .byHand
            default: .every(number - 2)
            }
    }
}

extension ChainClock: CustomStringConvertible {
    public var description: String {
        "offset \(aheadMilliseconds.grouped) ms, next timestamp \(nextTimestamp), \(blocksDue.counted("block")) due "
            + "\(stepMilliseconds.grouped) ms apart, mining mode \(rhythm.name)"
    }
}
