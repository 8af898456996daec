public import Chain
public import ToolProfiles

/// What a node's configuration says about cheat codes.
public struct CheatCodeSettings: Sendable {
    /// The tool that the node behaves like.
    public var tool: ToolProfile = .geth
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
