public import NodeAPI
public import RPCServer

/// Removes pending transactions, on a development chain.
public protocol PoolService: Sendable {
    /// Drops from this node's pool and journal, and returns how many transactions that were.
    func dropHere(_ selection: PoolSelection) async throws(RPCError) -> Int

    /// Drops from the pools of all running nodes, and returns whether any of them had such a transaction.
    func dropEverywhere(_ selection: PoolSelection) async -> Result<Bool, FaultRefusal>
}
