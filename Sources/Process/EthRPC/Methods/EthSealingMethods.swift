package import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// eth_* from the time when blocks were mined and had uncles, which those of a council have not.
package func ethSealingMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_protocolVersion, "Returns the version of the peer-to-peer protocol.",
            result: "quantity or null",
            .immediate { _, writer in
                if let identity = context.identity { writer.quantity(identity.protocolVersion) } else { writer.null() }
            }),
        RPCMethod(
            EthMethod.eth_coinbase, "Returns the account that receives this node's block rewards.", result: "address",
            .asking { arguments, writer throws(RPCError) in
                if context.tool(arguments).showsOverriddenCoinbase,
                    let coinbase = await context.cheatCodes.overrides?.clock().coinbase
                {
                    return writer.hex(coinbase)
                }
                guard let seat = await context.seat() else { throw .server("etherbase must be explicitly specified") }
                writer.hex(seat.rewardAddress)
            }),
        RPCMethod(
            EthMethod.eth_mining, "Returns whether this node is a validator and therefore proposes blocks.",
            result: "true or false",
            .asking { _, writer in writer.bool(await context.seat() != nil) }),
        RPCMethod(
            EthMethod.eth_hashrate, "Returns zero: there is no proof of work.", result: "quantity",
            .immediate { _, writer in writer.quantity(0) }),
        RPCMethod(
            EthMethod.eth_getUncleCountByBlockHash, "Returns the number of uncles in a block, by block hash.",
            [.required("hash", .hash)], result: "quantity or null",
            .reading { arguments, writer throws(RPCError) in
                try writer.uncleCount(context.block(.hash(arguments.hash(0))), as: context.tool(arguments))
            }),
        RPCMethod(
            EthMethod.eth_getUncleCountByBlockNumber, "Returns the number of uncles in a block, by block number.",
            [.required("block", .block)], result: "quantity or null",
            .reading { arguments, writer throws(RPCError) in
                try writer.uncleCount(context.block(arguments.block(0)), as: context.tool(arguments))
            }),
        RPCMethod(
            EthMethod.eth_getUncleByBlockHashAndIndex, "Returns an uncle by block hash and index.",
            [.required("hash", .hash), .required("index", .quantity)], result: "header or null",
            .reading { arguments, writer throws(RPCError) in
                let index = try arguments.quantity(1)
                try writer.uncle(at: index, of: context.block(.hash(arguments.hash(0))))
            }),
        RPCMethod(
            EthMethod.eth_getUncleByBlockNumberAndIndex, "Returns an uncle by block number and index.",
            [.required("block", .block), .required("index", .quantity)], result: "header or null",
            .reading { arguments, writer throws(RPCError) in
                let index = try arguments.quantity(1)
                try writer.uncle(at: index, of: context.block(arguments.block(0)))
            }),
    ]
}

extension RPCContext {
    /// This node's seat in the council that seals next; nil where it has none.
    package func seat() async -> CouncilMember? {
        guard let identity else { return nil }
        return await node.sealers(at: chain.headHeight + 1)?.council.member(identity.address)
    }
}

extension JSONWriter {
    fileprivate mutating func uncleCount(_ block: LoadedBlock?, as tool: ToolProfile) throws(RPCError) {
        guard block != nil || !tool.uncleCountNeedsBlock else {
            throw RPCError(code: -32001, message: "Resource not found")
        }
        if let block { quantity(block.block.ommers.count) } else { null() }
    }

    /// An uncle as a block that nobody has the transactions of.
    fileprivate mutating func uncle(at index: UInt64, of block: LoadedBlock?) {
        guard let ommers = block?.block.ommers, index < ommers.count else { return null() }
        let uncle = EthereumBlock(header: ommers[Int(index)], transactions: [], withdrawals: nil)
        beginObject()
        header(uncle.header, hash: uncle.hash)
        name("size")
        quantity(uncle.encodedBytes)
        name("uncles")
        beginArray()
        endArray()
        endObject()
    }
}
