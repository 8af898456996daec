import Chain
package import JSON
package import NodeAPI
import Primitives
package import RPCServer

/// A block of the `ChainHistory`, for methods that must rewrite a request before they forward it.
package struct EarlierBlock: Sendable {
    private let history: any ChainHistory
    private let subject: HistorySubject
    /// Its hash if the client named it by hash, and otherwise its number. A tag would mean another block upstream.
    package let selector: JSONValue

    /// Nil if `reference` means one of the chain's own blocks, or no block.
    ///
    /// - Parameter includingLast: Whether the history's last block counts. The state after it is the chain's own.
    package init?(_ reference: BlockReference, in context: RPCContext, includingLast: Bool = false) throws(RPCError) {
        guard reference != .pending, let history = context.origin else { return nil }
        let last: Height = history.lastBlock.number
        var height: Height = context.chain.headHeight
        if case .hash(let hash) = reference {
            if let own = try context.height(of: reference), own > last { return nil }
            guard let found = try history.height(ofBlock: hash) else { return nil }
            (height, subject, selector) = (found, .blockHash(hash), .string(hash.hex))
        } else {
            if case .height(let named) = reference { height = named }
            (subject, selector) = (.height(height), .string(height.quantity))
        }
        guard height < last || includingLast && height == last else { return nil }
        self.history = history
    }

    package func result(of method: String, _ parameters: [JSONValue]) throws(RPCError) -> JSONValue {
        try history.result(of: RawRequest(method, parameters: parameters), about: subject)
    }

    /// The block with the hashes of its transactions.
    package func json() throws(RPCError) -> JSONValue {
        let method: String = if case .blockHash = subject { EthAPI.blockByHash.name } else { EthAPI.blockByNumber.name }
        return try result(of: method, [selector, .bool(false)])
    }
}
