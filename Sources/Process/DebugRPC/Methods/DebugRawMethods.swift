import Chain
package import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// debug_getRaw*: what hashes are taken of, byte for byte as Ethereum has it.
package func debugRawMethods(_ context: RPCContext) -> [RPCMethod] {
    let block: [Parameter] = [.required("block", .blockOrHash)]
    return [
        RPCMethod(
            DebugMethod.debug_getRawHeader, "Returns the RLP of a header. Its Keccak-256 hash is the block hash.",
            block,
            result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                writer.hex(try context.existingBlock(arguments, "header").header.rlp)
            }),
        RPCMethod(
            DebugMethod.debug_getRawBlock, "Returns the RLP of a block: [header, transactions, ommers, withdrawals].",
            block,
            result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                writer.hex(try context.existingBlock(arguments, "block").block.rlp)
            }),
        RPCMethod(
            DebugAPI.rawReceipts.description,
            .reading { arguments, writer throws(RPCError) in
                guard let block = try context.block(arguments.blockOrHash(0)) else {
                    if context.tool(arguments).refusesUnknownReceipts { throw .server("block not found") }
                    return writer.null()
                }
                writer.beginArray()
                for receipt in try block.receipts() {
                    writer.hex(receipt.envelope)
                    try writer.checkSize()
                }
                writer.endArray()
            }),
        RPCMethod(
            DebugMethod.debug_getRawTransaction,
            "Returns the encoding of a sealed or pending transaction. Empty if the transaction is unknown.",
            [.required("hash", .hash)], result: "bytes",
            .asking { arguments, writer throws(RPCError) in
                writer.hex(try await context.envelope(of: arguments.hash(0)) ?? [])
            }),
    ]
}

extension RPCContext {
    fileprivate func existingBlock(_ arguments: Arguments, _ what: String) throws(RPCError) -> LoadedBlock {
        let reference = try arguments.blockOrHash(0)
        if let block = try block(reference) { return block }
        let name: String =
            switch reference {
            case .height(let height): "\(what) #\(height)"
            case .hash(let hash): "\(what) \(hash)"
            case .latest, .pending: what
            }
        throw tool(arguments).missing(.server("\(name) not found"))
    }
}
