import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// The requests of anvil that geth lacks, besides the cheat codes.
func anvilMethods(_ context: RPCContext) -> [RPCMethod] {
    let anyValue: [Parameter] = [.optional("enabled", .flag)]
    return accountMethods(context) + poolMethods(context)
        + context.cheatCode(
            CheatCodeMethod.anvil_setLoggingEnabled.withAliases,
            "Has no effect: logs and traces are always available.", anyValue
        ) { _ in }
        + [
            RPCMethod(
                DebugMethod.debug_getRawTransactions, "Returns the encodings of a block's transactions.",
                [.required("block", .blockOrHash)], result: "array of bytes or null",
                .reading { arguments, writer throws(RPCError) in
                    let block: LoadedBlock? = try context.block(arguments.blockOrHash(0))
                    writer.array(block?.block.transactions ?? []) { $0.hex($1.envelope) }
                })
        ]
}

private func accountMethods(_ context: RPCContext) -> [RPCMethod] {
    func method(
        _ name: EthMethod, _ summary: String,
        _ fields: @escaping @Sendable (RPCContext, Address, Account, Height) throws(RPCError) -> [JSONObject.Member]
    ) -> RPCMethod {
        RPCMethod(
            name, summary, [.required("address", .address), .optional("block", .blockOrHash)], result: "object",
            .asking { arguments, writer throws(RPCError) in
                let (address, block): (Address, BlockReference) = try (arguments.address(0), arguments.blockOrHash(1))
                let context: RPCContext = try await context.at(block)
                let height: Height = try context.stateHeight(block)
                let isPlain: Bool =
                    name == .eth_getAccountInfo && context.tool(arguments).hasPlainPinnedAccounts
                    && height == context.origin?.pinned.pin.number && block != .latest && block != .pending
                let state: any ChainReader = isPlain ? context.chain.withoutOverrides : context.chain
                let account: Account =
                    try reading { () throws(ChainReadError) in try state.account(address, at: height) } ?? Account()
                let shared: [JSONObject.Member] = [
                    .init("balance", .string(account.balance.quantity)),
                    .init("nonce", .string(UInt256(account.nonce).quantity)),
                ]
                writer.value(.object(JSONObject(try shared + fields(context, address, account, height))))
            })
    }
    return [
        method(EthMethod.eth_getAccount, "Returns an account's balance, nonce, codeHash and storageRoot.") {
            context, address, account, height throws(RPCError) in
            [
                .init("codeHash", .string(account.codeHash.hex)),
                .init("storageRoot", .string(try context.storageRoot(of: address, at: height).hex)),
            ]
        },
        method(EthMethod.eth_getAccountInfo, "Returns an account's balance, nonce and code.") {
            context, _, account, _ throws(RPCError) in [.init("code", .string(try context.code(of: account).hex))]
        },
    ]
}

private func poolMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        RPCMethod(
            EthMethod.eth_pendingTransactions, "Returns the transactions in the pool that are executable now.",
            result: "array of transactions",
            .asking { _, writer throws(RPCError) in
                let senders: [PoolSenderReport] = await context.node.poolContent(of: nil)
                writer.beginArray()
                for entry in senders {
                    for transaction in entry.pending {
                        writer.transaction(transaction, sender: entry.sender, in: nil, at: nil)
                    }
                    try writer.checkSize()
                }
                writer.endArray()
            }),
        RPCMethod(
            EthMethod.eth_getTransactionBySenderAndNonce,
            "Returns the pending or sealed transaction with this sender and nonce.",
            [.required("sender", .address), .required("nonce", .count)], result: "transaction or null",
            .asking { arguments, writer throws(RPCError) in
                let (sender, nonce): (Address, UInt64) = try (arguments.address(0), arguments.read(1, looseQuantity))
                var hash: Hash32? = await context.pooled(from: sender, nonce: nonce)?.hash
                if hash == nil { hash = try context.transaction(of: sender, nonce: nonce) }
                guard let hash, try await context.knownTransaction(hash, to: &writer) else { return writer.null() }
            }),
        RPCMethod(
            AccountMethod.eth_resend, "Replaces a pending transaction with one that has this gas price and gas limit.",
            [.required("transaction", .call), .optional("gasPrice", .wideQuantity), .optional("gas", .quantity)],
            result: "transaction hash",
            .asking { arguments, writer throws(RPCError) in writer.hex(try await context.resend(arguments)) }),
    ]
}

extension RPCContext {
    fileprivate func pooled(from sender: Address, nonce: UInt64) async -> Transaction? {
        await node.poolContent(of: sender).flatMap { $0.pending + $0.queued }.first { $0.nonce == nonce }
    }

    fileprivate func resend(_ arguments: Arguments) async throws(RPCError) -> Hash32 {
        let request: CallRequest = try transactionArgument(arguments).requestToSend()
        guard let nonce = request.nonce else { throw .invalidArgument(0, "missing transaction nonce") }
        guard await pooled(from: request.from, nonce: nonce) != nil else { throw .server("transaction not found") }
        var fields: [JSONObject.Member] = try arguments.read(0) { value throws(JSONMismatch) in
            try JSONReader(value).fields.members
        }
        // Zero keeps the value. Of two fields with one name, the later counts.
        if let price = arguments[1], price != .string("0x0") {
            fields += [.init("gasPrice", price), .init("maxFeePerGas", .null), .init("maxPriorityFeePerGas", .null)]
        }
        if let gas = arguments[2], gas != .string("0x0") { fields.append(.init("gas", gas)) }
        var changed: Arguments = Arguments(values: [.object(JSONObject(fields))])
        changed.usesDialect = arguments.usesDialect
        return try await sendTransaction(changed)
    }
}
