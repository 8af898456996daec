package import Chain
package import JSON
package import Primitives
package import RPCServer

/// The source of the blocks before this chain's first one, which is a fork's origin. Calls may block.
package protocol ChainHistory: Sendable {
    /// Its last block. The state after that block, and all later blocks, belong to the chain itself.
    var lastBlock: Origin.Pin { get }
    /// Nil unless the hash is that of `lastBlock` or an earlier block.
    func height(ofBlock hash: Hash32) throws(RPCError) -> Height?
    /// Whether a block up to `lastBlock` contains the transaction.
    func hasTransaction(_ hash: Hash32) throws(RPCError) -> Bool
    func logs(of filter: LogFilter, in heights: ClosedRange<Height>) throws(RPCError) -> [JSONValue]
    /// The result of a JSON-RPC request about one of its blocks or transactions. Block tags are already resolved.
    func result(of request: RawRequest, about subject: HistorySubject) throws(RPCError) -> JSONValue
}

/// The block or transaction that a request to a `ChainHistory` names.
package enum HistorySubject: Sendable {
    case height(Height)
    case blockHash(Hash32)
    case transaction(Hash32)
}
