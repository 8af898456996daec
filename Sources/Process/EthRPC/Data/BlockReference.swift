import Calls
package import JSON
package import Primitives
package import RPCServer

/// Which block a caller means.
package enum BlockReference: Equatable, Sendable {
    /// latest, safe and finalized are one: a sealed block is final.
    case latest
    case pending
    case height(Height)
    case hash(Hash32)
}

extension Arguments {
    /// A number or a tag; latest where the argument was left out.
    package func block(_ index: Int) throws(RPCError) -> BlockReference {
        try readOptional(index, blockNumberArgument) ?? .latest
    }

    /// A number, a tag, a block hash or an EIP-1898 object; latest where the argument was left out.
    package func blockOrHash(_ index: Int) throws(RPCError) -> BlockReference {
        try readOptional(index, blockReferenceArgument) ?? .latest
    }

    /// The same, and plain JSON numbers.
    package func looseBlock(_ index: Int) throws(RPCError) -> BlockReference {
        guard case .number? = self[index] else { return try blockOrHash(index) }
        return .height(Height(try read(index, countArgument)))
    }
}

package func blockNumberArgument(_ value: JSONValue) throws(JSONMismatch) -> BlockReference {
    switch value {
    case .string("latest"), .string("safe"), .string("finalized"): .latest
    case .string("pending"): .pending
    case .string("earliest"): .height(0)
    default: .height(try quantityArgument(value))
    }
}

package func blockReferenceArgument(_ value: JSONValue) throws(JSONMismatch) -> BlockReference {
    if let text = value.string {
        return text.utf8.count == 66 ? .hash(try hashArgument(value)) : try blockNumberArgument(value)
    }
    guard let object = value.object else { throw JSONMismatch("expected a block, found \(value.kind)") }
    switch (object["blockNumber"], object["blockHash"]) {
    case (.some(let number), nil): return try blockNumberArgument(number)
    case (nil, .some(let hash)):
        if let canonical = object["requireCanonical"], canonical.bool == nil {
            throw JSONMismatch("requireCanonical must be true or false")
        }
        return .hash(try hashArgument(hash))
    case (.some, .some): throw JSONMismatch("cannot specify both BlockHash and BlockNumber, choose one or the other")
    case (nil, nil): throw JSONMismatch("a block object needs blockNumber or blockHash")
    }
}

extension RPCContext {
    /// The height of the block that is meant, or nil where there is none. `pending` is the head here.
    package func height(of reference: BlockReference) throws(RPCError) -> Height? {
        switch reference {
        case .latest, .pending: return chain.headHeight
        case .height(let height):
            guard height >= firstHeight else {
                throw .server("block \(height) is before the fork at block \(firstHeight): ask the origin")
            }
            return visible(height)
        case .hash(let hash):
            return try visible(reading { () throws(ChainReadError) in try chain.height(ofBlock: hash) })
        }
    }

    /// `height` unless it is above the head: what is on disk already but not yet the head does not
    /// exist, or a client would see a receipt whose block it cannot read.
    func visible(_ height: Height?) -> Height? {
        height.flatMap { $0 <= chain.headHeight ? $0 : nil }
    }

    /// The block that is meant, or nil where there is none.
    package func block(_ reference: BlockReference) throws(RPCError) -> LoadedBlock? {
        guard let height = try height(of: reference) else { return nil }
        return try blocks.block(at: height)
    }

    /// The height whose state is meant.
    package func stateHeight(_ reference: BlockReference) throws(RPCError) -> Height {
        if let height = try height(of: reference) { return height }
        if case .hash = reference { throw .headerForHashNotFound }
        throw .headerNotFound
    }

    /// The head, which always exists.
    package func head() throws(RPCError) -> LoadedBlock {
        guard let head = try blocks.block(at: chain.headHeight) else {
            throw .internalError("the head block is missing")
        }
        return head
    }
}
