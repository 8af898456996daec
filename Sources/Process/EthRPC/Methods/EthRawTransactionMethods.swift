import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer

/// eth_getRawTransaction*: transactions as they were sent. "0x" where there is none, as in geth.
package func ethRawTransactionMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            "eth_getRawTransactionByHash", "Returns the encoding of a sealed or pending transaction, by hash.",
            [.required("hash", .hash)], result: "bytes",
            .asking { arguments, writer throws(RPCError) in
                writer.hex(try await context.envelope(of: arguments.hash(0)) ?? [])
            }),
        RPCMethod(
            "eth_getRawTransactionByBlockHashAndIndex",
            "Returns the encoding of a transaction, by block hash and index.",
            [.required("hash", .hash), .required("index", .quantity)], result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                let index = try arguments.quantity(1)
                writer.hex(try context.block(.hash(arguments.hash(0)))?.envelope(at: index) ?? [])
            }),
        RPCMethod(
            "eth_getRawTransactionByBlockNumberAndIndex",
            "Returns the encoding of a transaction, by block number and index.",
            [.required("block", .block), .required("index", .quantity)], result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                let index = try arguments.quantity(1)
                writer.hex(try context.block(arguments.block(0))?.envelope(at: index) ?? [])
            }),
    ]
}

extension LoadedBlock {
    fileprivate func envelope(at index: UInt64) -> Bytes? {
        index < block.transactions.count ? block.transactions[Int(index)].envelope : nil
    }
}
