public import Chain

/// What a node's configuration says about cheat codes.
public struct CheatCodeSettings: Sendable {
    /// Whose parameters and results a cheat code has.
    public enum Dialect: Sendable {
        case firetower, anvil, hardhat
    }

    /// The dialect of the `evm_` methods, which both tools have.
    public var dialect = Dialect.firetower
    /// The mining mode until a cheat code sets one. A block time counts as an interval.
    public var initialMining = ChainClock.Rhythm.configured
    /// Whether the node starts with all accounts impersonated.
    public var autoImpersonate = false
    /// Nil for a node without a pool.
    public var pool: (any PoolService)?

    /// Nil on a chain without overrides.
    public var overrides: (any OverrideService)?

    /// Nil for a node without peers.
    package var barrier: (any BarrierService)?
    /// Nil if this node keeps the impersonated accounts for itself.
    package var impersonation: (any ImpersonationStore)?

    public init() {}
}
