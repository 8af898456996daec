public import NodeAPI
public import Primitives
public import RPCServer

/// Removes pending transactions, on a development chain.
public protocol PoolService: Sendable {
    /// The matching transactions in this node's pool.
    func selectHere(_ selection: PoolSelection) async -> [Hash32]

    /// The same for all running nodes. One that is behind may still have transactions that are mined.
    func selectEverywhere(_ selection: PoolSelection) async throws(RPCError) -> [Hash32]

    /// Returns once no further block can include them. A block that was under way may have done so.
    func drop(_ hashes: [Hash32]) async throws(RPCError)
}
