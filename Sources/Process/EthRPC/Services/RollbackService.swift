public import Chain
package import NodeAPI
public import Primitives
package import RPCServer

/// Snapshots and rollbacks, on a node that may decide them for its whole network (Sources/Node/Coordination/README.md).
package protocol RollbackService: Sendable {
    /// Returns once this node and a quorum have everything that any node has confirmed.
    func prepareSnapshot() async throws(RPCError)

    /// Keeps all nodes from pruning the state of a snapshot's block.
    func holdState(at height: Height) async

    /// Returns once a quorum and every reachable participant have rolled back.
    ///
    /// - Parameters:
    ///   - plan: Runs when this node has the network's head. If it returns nil, so does this, and nothing changes.
    ///   - prepare: Runs once no feature has objected. If it throws, this chain does not roll back.
    func rollBack(
        _ plan: @escaping @Sendable () async throws(RPCError) -> RollbackRequest?,
        after prepare: @escaping @Sendable () async throws(RPCError) -> Void
    ) async throws(RPCError) -> RollbackReceipt?
}

extension RollbackService {
    package func rollBack(_ plan: @escaping @Sendable () async throws(RPCError) -> RollbackRequest?)
        async throws(RPCError) -> RollbackReceipt?
    {
        try await rollBack(plan, after: {})
    }
}

/// What cheat codes wait for.
package protocol BarrierService: Sendable {
    /// Returns once every reachable node has this node's blocks and overrides.
    func waitForNodes() async throws(RPCError)

    /// Returns once the pool has the transactions that any reachable node had accepted at the time of the call.
    func waitForTransactions() async throws(RPCError)

    /// Returns once every service that has deadlines has submitted what the head requires of it.
    ///
    /// - Returns: How many blocks may be mined before the next call. Nil if there is no such service.
    func waitForServices() async throws(RPCError) -> UInt64?

    /// Whether the network has a ranger, which becomes such a service with the court's first claim.
    var hasRangers: Bool { get }
}

/// The block to roll back to, and what to keep.
public struct RollbackRequest: Hashable, Sendable {
    /// The last block that stays.
    public var height: Height
    /// Its hash.
    public var block: Hash32
    /// Who loses its seat in the council.
    public var without: [Address]
    /// Whether transactions of the blocks that are left out wait for a block again.
    public var keepsTransactions: Bool

    /// Whether this node's branch of a fork stays, up to its head. `height` is then the last common block.
    public var keepsBranch: Bool = false
    /// Milliseconds since 1970; nil: now. Where several decide the same at once, it has to be one decision.
    public var decidedAt: UInt64?
    /// The cheat codes that are pending afterwards.
    public var restoring: [Override.Change] = []

    public init(height: Height, block: Hash32, without: [Address] = [], keepsTransactions: Bool) {
        (self.height, self.block, self.without) = (height, block, without)
        self.keepsTransactions = keepsTransactions
    }
}
