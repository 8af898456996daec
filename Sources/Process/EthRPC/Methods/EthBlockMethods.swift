import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// eth_* about blocks. A block that does not exist is null, not an error.
package func ethBlockMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthAPI.blockByNumber.description,
            .asking { arguments, writer throws(RPCError) in
                let hydrated = try arguments.flag(1) ?? false
                let reference = try arguments.block(0)
                guard reference == .pending else {
                    return try writer.blockOrNull(context.block(reference), hydrated: hydrated)
                }
                if let pending = try await context.pendingBlock() {
                    if context.tool(arguments).completesPendingBlock {
                        return try writer.block(pending, hydrated: hydrated)
                    }
                    return try writer.pendingBlock(pending, hydrated: hydrated)
                }
                let head = try context.head()
                try writer.pendingBlock(after: head, baseFee: context.nextBaseFee(after: head.header))
            }),
        RPCMethod(
            EthAPI.blockByHash.description,
            .reading { arguments, writer throws(RPCError) in
                let hydrated = try arguments.flag(1) ?? false
                try writer.blockOrNull(context.block(.hash(arguments.hash(0))), hydrated: hydrated)
            }),
        RPCMethod(
            EthMethod.eth_getHeaderByNumber, "Returns a block header by number.", [.required("block", .block)],
            result: "header or null",
            .asking { arguments, writer throws(RPCError) in
                let reference = try arguments.block(0)
                guard reference == .pending else { return try writer.headerOrNull(context.block(reference)) }
                let head = try context.head()
                let next = try EthereumHeader(pendingAfter: head, baseFee: context.nextBaseFee(after: head.header))
                let pending: LoadedBlock? = try await context.pendingBlock()
                let hash: Hash32? = context.tool(arguments).completesPendingBlock ? pending?.hash : nil
                writer.headerObject(pending?.header ?? next, hash: hash)
            }),
        RPCMethod(
            EthMethod.eth_getHeaderByHash, "Returns a block header by hash.", [.required("hash", .hash)],
            result: "header or null",
            .reading { arguments, writer throws(RPCError) in
                try writer.headerOrNull(context.block(.hash(arguments.hash(0))))
            }),
        RPCMethod(
            EthMethod.eth_getBlockTransactionCountByNumber,
            "Returns the number of transactions in a block, by block number.",
            [.required("block", .block)], result: "quantity or null",
            .asking { arguments, writer throws(RPCError) in
                let reference = try arguments.block(0)
                guard reference == .pending else { return try writer.transactionCount(context.block(reference)) }
                writer.quantity(try await context.pendingBlock()?.block.transactions.count ?? 0)
            }),
        RPCMethod(
            EthMethod.eth_getBlockTransactionCountByHash,
            "Returns the number of transactions in a block, by block hash.",
            [.required("hash", .hash)], result: "quantity or null",
            .reading { arguments, writer throws(RPCError) in
                try writer.transactionCount(context.block(.hash(arguments.hash(0))))
            }),
        RPCMethod(
            EthAPI.blockReceipts.description,
            .asking { arguments, writer throws(RPCError) in
                let reference = try arguments.blockOrHash(0)
                guard let block = try await context.at(reference).block(reference) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, "request one receipt at a time with eth_getTransactionReceipt")
                try writer.receipts(of: block)
            }),
    ]
}

extension JSONWriter {
    fileprivate mutating func blockOrNull(_ block: LoadedBlock?, hydrated: Bool) throws(RPCError) {
        if let block { try self.block(block, hydrated: hydrated) } else { null() }
    }

    fileprivate mutating func transactionCount(_ block: LoadedBlock?) {
        if let block { quantity(block.block.transactions.count) } else { null() }
    }
}
