public import Chain
public import Primitives

/// A chain's way back: for nodes that may decide it for their whole network.
public protocol RollbackService: Sendable {
    /// Lets the chain go on from a block of its past. Returns once this node has gone back, and all that it is connected to.
    func rollBack(by order: RollbackRequest) async -> Result<RecoveryRecord, FaultRefusal>
}

/// From where a chain is to go on, and how.
public struct RollbackRequest: Hashable, Sendable {
    /// The last block that stays.
    public var height: Height
    /// Its hash.
    public var block: Hash32
    /// Who loses its seat in the council.
    public var without: [Address]
    /// Whether transactions of the blocks that are left out wait for a block again.
    public var keepsTransactions: Bool

    /// Milliseconds since 1970; nil: now. Where several decide the same at once, it has to be one decision.
    public var decidedAt: UInt64?

    public init(height: Height, block: Hash32, without: [Address] = [], keepsTransactions: Bool) {
        (self.height, self.block, self.without) = (height, block, without)
        self.keepsTransactions = keepsTransactions
    }
}
