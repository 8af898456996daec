import Calls
import Chain
import EVM
package import EthRPC
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// What Otterscan asks beside eth_*: level 8 of its API, and the method by which it knows a node that will do.
package func otterscanMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_getHeaderByNumber.inNamespace("erigon"),
            "Alias of eth_getHeaderByNumber. Otterscan calls it first when it connects.",
            [.required("block", .looseBlock)], result: "header or null",
            .reading { arguments, writer throws(RPCError) in
                try writer.headerOrNull(context.block(arguments.looseBlock(0)))
            }),
        RPCMethod(
            DebugMethod.ots_getApiLevel, "Returns the supported Otterscan API level: 8.", result: "number",
            .immediate { _, writer in writer.number(8) }),
    ] + blockMethods(context) + transactionMethods(context) + accountMethods(context)
}

private func blockMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.ots_getBlockDetails,
            "Returns a block without its transactions, with its issuance and total fees.",
            [.required("block", .looseBlock)], result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                try context.details(of: context.block(arguments.looseBlock(0)), to: &writer)
            }),
        RPCMethod(
            DebugMethod.ots_getBlockDetailsByHash, "Same as ots_getBlockDetails, by block hash.",
            [.required("hash", .hash)],
            result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                try context.details(of: context.block(.hash(arguments.hash(0))), to: &writer)
            }),
        RPCMethod(
            DebugMethod.ots_getBlockTransactions,
            "Returns a page of a block's transactions and receipts. Page 0 contains the last transactions.",
            [.required("block", .looseBlock), .required("page", .count), .required("pageSize", .count)],
            result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                let (page, size) = (try arguments.read(1, countArgument), try arguments.pageSize(2, context.limits))
                guard let block = try context.block(arguments.looseBlock(0)) else { return writer.null() }
                try writer.otterscanPage(page, of: size, in: block)
            }),
    ]
}

private func transactionMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.ots_getInternalOperations,
            "Returns the internal transfers, contract creations and self-destructs of a transaction, excluding "
                + "reverted ones.",
            [.required("hash", .hash)], result: "array of objects: type, from, to, value",
            .reading { arguments, writer throws(RPCError) in
                let call = try context.outermostCall(of: context.tracedTransaction(arguments.hash(0)))
                writer.beginArray()
                try writer.otterscanOperations(
                    of: call, includingItself: context.tool(arguments).listsTopLevelOperation)
                writer.endArray()
            }),
        RPCMethod(
            DebugMethod.ots_getTransactionError,
            "Returns the revert data of a transaction. Empty if it did not revert.",
            [.required("hash", .hash)], result: "bytes",
            .reading { arguments, writer throws(RPCError) in
                let found = try context.tracedTransaction(arguments.hash(0))
                guard try !found.receipt().receipt.succeeded else { return writer.hex([]) }
                let call = try context.outermostCall(of: found)
                writer.hex(call.status == .reverted ? call.output : [])
            }),
        RPCMethod(
            DebugMethod.ots_traceTransaction, "Returns the calls made by a transaction, in order, each with its depth.",
            [.required("hash", .hash)], result: "array of objects: type, depth, from, to, value, input, output",
            .reading { arguments, writer throws(RPCError) in
                let found = try context.tracedTransaction(arguments.hash(0))
                writer.mayGrow(
                    context.largeAnswers, "use debug_traceTransaction with onlyTopCall to get only the top-level call")
                let call = try context.outermostCall(of: found)
                writer.beginArray()
                try writer.otterscanCall(
                    call, depth: 0, context.profile.fork(of: found.header), as: context.tool(arguments))
                writer.endArray()
            }),
    ]
}

private func accountMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            DebugMethod.ots_hasCode, "Returns whether an account has code.",
            [.required("address", .address), .optional("block", .looseBlock)], result: "true or false",
            .reading { arguments, writer throws(RPCError) in
                let height = try context.stateHeight(arguments.looseBlock(1))
                writer.bool(try context.account(arguments.address(0), at: height)?.hasCode == true)
            }),
        searchMethod(
            DebugMethod.ots_searchTransactionsBefore,
            "Returns a page of an account's transactions before a block, newest first. Block 0 means the end of the "
                + "chain.", context),
        searchMethod(
            DebugMethod.ots_searchTransactionsAfter,
            "Returns a page of an account's transactions after a block, newest first.",
            context, isForward: true),
        RPCMethod(
            DebugMethod.ots_getTransactionBySenderAndNonce,
            "Returns the hash of the sealed transaction with the given sender and nonce.",
            [.required("sender", .address), .required("nonce", .count)], result: "transaction hash or null",
            .reading { arguments, writer throws(RPCError) in
                let nonce = UInt64(try arguments.read(1, countArgument))
                let hash = try context.transaction(of: arguments.address(0), nonce: nonce)
                if let hash { writer.hex(hash) } else { writer.null() }
            }),
        RPCMethod(
            DebugMethod.ots_getContractCreator,
            "Returns the creator of a contract and the transaction that created it.",
            [.required("address", .address)], result: "object or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.creation(of: arguments.address(0)) else { return writer.null() }
                writer.value(["hash": .string(found.transaction.hex), "creator": .string(found.creator.hex)])
            }),
    ]
}

private func searchMethod(
    _ name: DebugMethod, _ summary: String, _ context: RPCContext, isForward: Bool = false
) -> RPCMethod {
    RPCMethod(
        name, summary,
        [.required("address", .address), .required("blockNumber", .count), .required("pageSize", .count)],
        result: "object: txs, receipts, firstPage, lastPage",
        .reading { arguments, writer throws(RPCError) in
            let address: Address = try arguments.address(0)
            // Clients name the end of the chain by the highest number of 64 bits.
            let number: UInt64 = try arguments.read(1) { value throws(JSONMismatch) in
                if case .number = value, let whole = value.unsigned { return whole }
                return UInt64(try countArgument(value))
            }
            let height: Height = min(number, .max - 1)
            let pageSize = try arguments.pageSize(2, context.limits)
            var search = AccountSearch(for: address, in: context, isForward: isForward, pageSize: pageSize)
            try search.run(from: height)
            try writer.otterscanPage(search)
        })
}

extension RPCContext {
    /// The call that a sealed transaction began with, run again.
    fileprivate func outermostCall(of found: SealedTransaction) throws(RPCError) -> CallTracer.Call {
        return try messageCalls(of: found).outermost
    }
}
