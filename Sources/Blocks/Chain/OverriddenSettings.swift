public import Primitives

/// What a sequence of overrides sets besides the state. The last value counts, and nil means that none sets it.
public struct OverriddenSettings: Hashable, Sendable {
    public private(set) var miningMode: ChainClock.Rhythm?
    public private(set) var timestamp: UInt64?
    public private(set) var baseFee: UInt256?
    public private(set) var gasLimit: Gas?
    public private(set) var prevRandao: Hash32?
    public private(set) var beaconRoot: Hash32?

    public init(_ overrides: [Override] = []) {
        for entry in overrides { add(entry.change) }
    }

    public mutating func add(_ change: Override.Change) {
        switch change {
        case .miningMode(let mode): miningMode = mode
        case .timestamp(let seconds): timestamp = seconds
        case .baseFee(let fee): baseFee = fee
        case .gasLimit(let gas): gasLimit = gas
        case .prevRandao(let value): prevRandao = value
        case .beaconRoot(let root): beaconRoot = root
        default: break
        }
    }
}
