package import Blobs
package import Calls
package import Chain
package import Crypto
package import JSON
import NodeAPI
package import Primitives
package import RPCServer
package import ToolProfiles
import Validation

/// eth_* that sign messages, for the development accounts of a test network and nobody else.
///
/// - Parameter others: Further accounts that clients may send from.
package func ethSigningMethods(
    _ accounts: DevelopmentAccounts, others: @escaping @Sendable (Arguments) throws(RPCError) -> [Address] = { _ in [] }
) -> [RPCMethod] {
    let typedData = RPCMethod.Body.reading { arguments, writer throws(RPCError) in
        let key = try accounts.key(of: arguments.address(0))
        let digest = try arguments.read(1) { data throws(JSONMismatch) in try TypedData(data).digest() }
        writer.hex(key.signWhole(digest))
    }
    let typedParameters: [Parameter] = [.required("address", .address), .required("data", .typedData)]
    return [
        RPCMethod(
            EthMethod.eth_accounts,
            "Returns the development accounts that this node can sign for. Empty outside test networks.",
            result: "array of addresses",
            .reading { arguments, writer throws(RPCError) in
                writer.addresses(try accounts.addresses + others(arguments))
            }),
        RPCMethod(
            AccountMethod.eth_sign, "Signs a message with a development account (EIP-191).",
            [.required("address", .address), .required("message", .data)], result: "65 bytes",
            .reading { arguments, writer throws(RPCError) in
                let key = try accounts.key(of: arguments.address(0))
                writer.hex(key.signPersonal(try arguments.data(1)))
            }),
        RPCMethod(
            AccountMethod.personal_sign,
            "Signs a message with a development account (EIP-191), with the parameter order that wallets use.",
            [.required("message", .data), .required("address", .address), .optional("password", .text)],
            result: "65 bytes",
            .reading { arguments, writer throws(RPCError) in
                let key = try accounts.key(of: arguments.address(1))
                writer.hex(key.signPersonal(try arguments.data(0)))
            }),
        RPCMethod(
            AccountMethod.eth_signTypedData_v4, "Signs typed structured data with a development account (EIP-712).",
            typedParameters, result: "65 bytes", typedData),
        RPCMethod(
            AccountMethod.eth_signTypedData_v4.named("eth_signTypedData"), "Alias of eth_signTypedData_v4.",
            typedParameters,
            result: "65 bytes", typedData),
    ]
}

/// The same, and those that sign transactions.
package func ethAccountMethods(_ context: RPCContext) -> [RPCMethod] {
    ethSigningMethods(context.accounts, others: context.listedImpersonations) + [
        RPCMethod(
            AccountMethod.eth_signTransaction, "Signs a transaction with a development account, without sending it.",
            [.required("transaction", .call)], result: "signed transaction",
            .asking { arguments, writer throws(RPCError) in
                try await context.signTransaction(arguments, &writer)
            }),
        RPCMethod(
            AccountMethod.eth_sendTransaction,
            "Fills in missing fields, signs the transaction with a development account, and sends it.",
            [.required("transaction", .call)], result: "transaction hash",
            .sending { calls in await context.sendTransactions(calls) }),
    ]
}

/// By whom a transaction counts as sent.
private enum Signer {
    case key(AccountKey)
    /// Without a signature, on a chain for development.
    case claim(Address)

    var address: Address {
        switch self {
        case .key(let key): key.address
        case .claim(let address): address
        }
    }

    func transaction(_ content: Transaction.Content) -> Transaction {
        switch self {
        case .key(let key): .signed(content, by: key)
        case .claim(let address): .claimed(content, from: address)
        }
    }
}

extension RPCContext {
    fileprivate func signer(for address: Address) throws(RPCError) -> Signer {
        if impersonation.holds(address) { return .claim(address) }
        return .key(try accounts.key(of: address))
    }

    /// Signs the transaction of argument 0, and answers its bytes and its members.
    package func signTransaction(_ arguments: Arguments, _ writer: inout JSONWriter) async throws(RPCError) {
        let argument: CallArgument = try transactionArgument(arguments)
        let request = argument.request
        let key = try accounts.key(of: request.from)
        let sidecar: BlobSidecar? = try verifiedSidecar(of: argument)
        if argument.tool.signsToBytes {
            return writer.hex(try await Transaction.signed(filled(argument), by: key).envelope(with: sidecar))
        }
        // Whoever keeps a signed transaction should have decided all that it says.
        if request.gas == nil { throw .server("gas not specified") }
        if request.gasPrice == nil, request.maxFeePerGas == nil || request.maxPriorityFeePerGas == nil {
            throw .server("missing gasPrice or maxFeePerGas/maxPriorityFeePerGas")
        }
        if request.nonce == nil { throw .server("nonce not specified") }
        let transaction = Transaction.signed(try await filled(argument), by: key)
        try check(transaction)
        writer.beginObject()
        writer.name("raw")
        writer.rawTransaction(try transaction.envelope(with: sidecar))
        writer.name("tx")
        writer.object { writer in
            writer.members(of: transaction, sender: key.address, in: nil, at: nil)
            if let sidecar { writer.members(of: sidecar) }
        }
        writer.endObject()
    }

    /// Fills in, signs and sends the transaction of argument 0.
    package func sendTransaction(_ arguments: Arguments) async throws(RPCError) -> Hash32 {
        try await sendTransactions([arguments])[0].get()
    }

    fileprivate func sendTransactions(_ calls: [Arguments]) async -> [Result<Hash32, RPCError>] {
        await sendAll(as: calls.map(tool)) { index, submit throws(RPCError) in
            let argument: CallArgument = try transactionArgument(calls[index])
            let signer: Signer = try signer(for: argument.request.from)
            // Before the turn, so that it does not hold up other senders.
            try readOrigin(for: argument.request.content, from: signer.address)
            return try await inTurn(submit, sidecar: verifiedSidecar(of: argument)) { () throws(RPCError) in
                SentTransaction(signer.transaction(try await filled(argument)), from: signer.address)
            }
        }
    }

    /// Throws unless the chain has room for a transaction like this.
    private func check(_ transaction: Transaction) throws(RPCError) {
        let header = try head().header
        do {
            try profile.check(transaction, after: header)
        } catch {
            throw error.inRPCTerms(executionGasMax: profile.policy(of: header).executionGasMax)
        }
    }

    /// Fills in the rest, signs it with `key` and sends it.
    package func send(_ request: CallRequest, by key: AccountKey) async throws(RPCError) -> Hash32 {
        try readOrigin(for: request.content, from: key.address)
        return try await sendInTurn { () throws(RPCError) in
            SentTransaction(.signed(try await filled(CallArgument(request)), by: key), from: key.address)
        }
    }

    /// Sends what `make` fills in and signs while nobody else does.
    package func sendInTurn(
        as tool: ToolProfile = .geth, sidecar: BlobSidecar? = nil, _ make: () async throws(RPCError) -> SentTransaction
    ) async throws(RPCError) -> Hash32 {
        try await sendAll(as: [tool]) { _, submit throws(RPCError) in try await inTurn(submit, sidecar: sidecar, make)
        }[0].get()
    }

    private func inTurn(
        _ submit: PoolSubmission, sidecar: BlobSidecar?, _ make: () async throws(RPCError) -> SentTransaction
    ) async throws(RPCError) -> Hash32 {
        await awaitGossip()
        await accounts.turn.take()
        let outcome: Result<Hash32, RPCError>
        do throws(RPCError) {
            let sent = try await make()
            try check(sent.transaction)
            outcome = .success(try await submit(sent, sidecar: sidecar))
        } catch {
            outcome = .failure(error)
        }
        await accounts.turn.leave()
        return try outcome.get()
    }
}
