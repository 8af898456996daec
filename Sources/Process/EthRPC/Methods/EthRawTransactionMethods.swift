import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// eth_getRawTransaction*: transactions as they were sent. "0x" where there is none, as in geth.
package func ethRawTransactionMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_getRawTransactionByHash, "Returns the encoding of a sealed or pending transaction, by hash.",
            [.required("hash", .hash)], result: "bytes",
            .asking { arguments, writer throws(RPCError) in
                writer.envelope(try await context.envelope(of: arguments.hash(0)), as: context.tool(arguments))
            }),
        RPCMethod(
            EthMethod.eth_getRawTransactionByBlockHashAndIndex,
            "Returns the encoding of a transaction, by block hash and index.",
            [.required("hash", .hash), .required("index", .quantity)], result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                let index = try arguments.quantity(1)
                let block: LoadedBlock? = try context.block(.hash(arguments.hash(0)))
                writer.envelope(block?.envelope(at: index), as: context.tool(arguments))
            }),
        RPCMethod(
            EthMethod.eth_getRawTransactionByBlockNumberAndIndex,
            "Returns the encoding of a transaction, by block number and index.",
            [.required("block", .block), .required("index", .quantity)], result: "bytes",
            .asking { arguments, writer throws(RPCError) in
                let (index, reference) = try (arguments.quantity(1), arguments.block(0))
                let block: LoadedBlock? = try await context.at(reference).block(reference)
                writer.envelope(block?.envelope(at: index), as: context.tool(arguments))
            }),
    ]
}

extension JSONWriter {
    fileprivate mutating func envelope(_ envelope: Bytes?, as tool: ToolProfile) {
        if envelope == nil, tool.hasNullEnvelopes { null() } else { rawTransaction(envelope ?? []) }
    }
}

extension LoadedBlock {
    fileprivate func envelope(at index: UInt64) -> Bytes? {
        index < block.transactions.count ? block.transactions[Int(index)].envelope : nil
    }
}
