public import Chain
package import NodeAPI
package import Primitives
package import RPCServer
public import ToolProfiles

/// What a node's configuration says about cheat codes.
public struct CheatCodeSettings: Sendable {
    /// False for a node that refuses the cheat codes of its chain.
    package var areServed: Bool = true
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
    /// Lets a child chain revert with its parent. Clients must not roll it back alone, so `RPCContext.eras` is nil there.
    package var childRollbacks: (any RollbackService)?
    /// Nil if this node keeps the impersonated accounts for itself.
    package var impersonation: (any ImpersonationStore)?
    /// The configured gas price of a chain before London, in peb.
    package var gasPrice: UInt256?
    package var changedGasPrice: (any GasPriceStore)?
    /// Nil for a node without automine.
    package var coalescer: SendCoalescer?
    /// What the features need of the chain's state at the moment.
    package var custodies: @Sendable () async throws -> [Custody] = { [] }

    public init() {}
}

/// Keeps the gas price that a cheat code has set where all nodes of a network find it.
package protocol GasPriceStore: Sendable {
    /// Nil unless it has been set.
    func price() throws(RPCError) -> UInt256?
    func set(_ price: UInt256?) throws(RPCError)
}
