import Calls
import JSON
package import NodeAPI
package import Primitives
package import RPCServer
import ToolProfiles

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
        try readOptional(index, looseBlockArgument) ?? .latest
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

    /// The block that is meant, or nil where there is none.
    package func block(_ reference: BlockReference) throws(RPCError) -> LoadedBlock? {
        guard let height = try height(of: reference) else { return nil }
        return try blocks.block(at: height)
    }

    /// The height whose state is meant.
    package func stateHeight(_ reference: BlockReference) throws(RPCError) -> Height {
        if let height = try height(of: reference) { return height }
        if case .hash = reference { throw .headerForHashNotFound }
        guard case .height(let height) = reference else { throw .headerNotFound }
        throw .server(RPCError.headerNotFound.message, cause: .blockOutOfRange(head: chain.headHeight, found: height))
    }
}
