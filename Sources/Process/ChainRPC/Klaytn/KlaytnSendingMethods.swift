import Calls
import Chain
import Crypto
import EthRPC
import EthereumChain
import JSON
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// Signing and sending Klaytn's types with development accounts. An object of none of these types is Ethereum's affair.
func klaytnSendingMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    let transaction: [Parameter] = [.required("transaction", .klaytnTransaction)]
    return [
        RPCMethod(
            AccountMethod.eth_signTransaction.inNamespace(family),
            "Signs a transaction of any type as its sender, without sending it.",
            transaction, result: "object: raw, tx",
            .asking { arguments, writer throws(RPCError) in
                guard let argument = try context.klaytnArgument(arguments) else {
                    // anvil has defaults of its own.
                    let filled: Arguments =
                        context.tool(arguments).signsToBytes
                        ? arguments : try await context.withKaiaDefaults(arguments, fillsNonce: true)
                    return try await context.signTransaction(filled, &writer)
                }
                writer.signed(try await context.signed(argument, as: [.sender]))
            }),
        RPCMethod(
            AccountMethod.eth_sendTransaction.inNamespace(family),
            "Fills in missing fields, signs as the sender (and as the fee payer for fee-delegated types), and sends "
                + "the transaction.",
            transaction, result: "transaction hash",
            .asking { arguments, writer throws(RPCError) in
                guard let argument = try context.klaytnArgument(arguments) else {
                    let filled: Arguments =
                        context.tool(arguments).tool == .kaia
                        ? try await context.withKaiaDefaults(arguments, fillsNonce: false) : arguments
                    return writer.hex(try await context.sendTransaction(filled))
                }
                let lacksPayer =
                    argument.transaction.type.hasFeePayer && argument.transaction.feePayerSignatures.isEmpty
                writer.hex(try await context.send(argument, as: lacksPayer ? [.sender, .feePayer] : [.sender]))
            }),
        RPCMethod(
            AccountMethod.klay_signTransactionAsFeePayer.inNamespace(family),
            "Signs a transaction as its fee payer, without sending it.",
            transaction, result: "object: raw, tx",
            .asking { arguments, writer throws(RPCError) in
                writer.signed(try await context.signed(context.feeDelegated(arguments), as: [.feePayer]))
            }),
        RPCMethod(
            AccountMethod.klay_sendTransactionAsFeePayer.inNamespace(family),
            "Adds the fee payer's signature to a sender-signed transaction and sends it.",
            transaction, result: "transaction hash",
            .asking { arguments, writer throws(RPCError) in
                let argument = try context.feeDelegated(arguments)
                guard !argument.transaction.signatures.isEmpty else {
                    throw .invalidArgument(0, "signatures is required: the sender must sign first")
                }
                writer.hex(try await context.send(argument, as: [.feePayer]))
            }),
        RPCMethod(
            EthMethod.eth_estimateGas.inNamespace(family),
            "Returns the lowest gas limit at which a transaction of any type succeeds.",
            callParameters,
            result: "quantity",
            .asking { arguments, writer throws(RPCError) in
                let context = try await context.at(arguments.blockOrHash(1))
                if let gas = try context.klaytnEstimate(arguments) { return writer.quantity(gas) }
                let request = try arguments.read(0, CallRequest.init)
                guard request.feePayer == nil || context.tool(arguments).tool == .kaia else {
                    throw .invalidArgument(0, "typeInt is required if feePayer is set")
                }
                writer.quantity(try context.estimate(context.run(request, arguments)))
            }),
    ]
}

extension RPCContext {
    fileprivate func klaytnArgument(_ arguments: Arguments) throws(RPCError) -> KlaytnArgument? {
        var argument: KlaytnArgument? = try arguments.read(0) { (value) throws(JSONMismatch) in
            try KlaytnArgument(value, on: profile.chainID)
        }
        // anvil and Hardhat have no rules for these types.
        if tool(arguments).tool == .kaia { argument?.tool = tool(arguments) }
        return argument
    }

    fileprivate func feeDelegated(_ arguments: Arguments) throws(RPCError) -> KlaytnArgument {
        guard let argument = try klaytnArgument(arguments), argument.transaction.type.hasFeePayer else {
            throw .invalidArgument(0, "typeInt: expected a fee-delegated type")
        }
        return argument
    }

    fileprivate func send(_ argument: KlaytnArgument, as parties: [TransactionParty]) async throws(RPCError) -> Hash32 {
        try await sendInTurn(as: argument.tool) { () throws(RPCError) in
            let signed = try await signed(argument, as: parties)
            do throws(TransactionError) {
                let transaction = try Transaction(signed)
                return SentTransaction(transaction, from: try sender(of: transaction))
            } catch {
                throw error.inRPCTerms
            }
        }
    }

    /// Fills in what is open, and adds the signatures of `parties`.
    fileprivate func signed(
        _ argument: KlaytnArgument, as parties: [TransactionParty]
    ) async throws(RPCError) -> KlaytnTransaction {
        let pending = try await at(.pending)
        var transaction = try await filled(argument, on: pending)
        for party in parties {
            guard let account = party == .sender ? transaction.from : transaction.feePayer else {
                throw .invalidArgument(0, "feePayer is required for \(transaction.type)")
            }
            if impersonation.holds(account), cheatCodes.overrides != nil {
                if party == .sender {
                    transaction.signatures = [.claim(of: account)]
                } else {
                    transaction.feePayerSignatures = [.claim(of: account)]
                }
                continue
            }
            // The pool counts on the updates of a sender that wait, and on nobody else's.
            let state: RPCContext = party == .sender ? pending : self
            let key = try state.key(of: account, at: state.chain.headHeight)
            let signers = try signers(of: transaction)
            if party == .sender {
                let chosen = try keys(of: account, key[transaction.senderRole], besides: signers.sender)
                transaction = transaction.signed(by: chosen)
            } else {
                transaction = transaction.signed(
                    paidBy: try keys(of: account, key[.feePayer], besides: signers.feePayer))
            }
        }
        return transaction
    }

    /// The keys that sign for `account`. A chain without overrides accepts no unsigned transaction of Klaytn's types.
    private func keys(
        of account: Address, _ key: KlaytnKey, besides signed: [AccountSigner]
    ) throws(RPCError) -> [AccountKey] {
        do throws(RPCError) {
            return try accounts.keys(of: account, key, besides: signed)
        } catch {
            guard impersonation.holds(account) else { throw error }
            throw .server(
                "unknown account: \(account) is impersonated, but Klaytn transaction types need a real signature. Send "
                    + "an Ethereum transaction type instead", cause: .unknownAccount)
        }
    }

    func signers(of transaction: KlaytnTransaction) throws(RPCError) -> KlaytnSigners {
        do { return try KlaytnSigners(of: transaction, skippingClaims: cheatCodes.overrides != nil) } catch {
            throw error.inRPCTerms
        }
    }

    private func filled(_ argument: KlaytnArgument, on pending: RPCContext) async throws(RPCError) -> KlaytnTransaction
    {
        var transaction = argument.transaction
        if let open = argument.open.first, !(transaction.signatures + transaction.feePayerSignatures).isEmpty {
            throw .invalidArgument(0, "\(open) is required because the transaction is already signed")
        }
        if argument.open.contains("nonce") { transaction.nonce = try await nextNonce(of: transaction.from) }
        if argument.open.contains("gasPrice") {
            transaction.gasPrice = try gasPrice(as: argument.tool)
        }
        if argument.open.contains("gas") {
            let height = pending.chain.headHeight
            // What fails with any gas is sent all the same, as Kaia does: its receipt tells why.
            let needed = try? pending.estimate(transaction, at: height) { (call) throws(RPCError) in
                try pending.run(call, at: height)
            }
            transaction.gasLimit = max(Self.kaiaDefaultGas, needed ?? 0)
        }
        return transaction
    }
}

extension JSONWriter {
    fileprivate mutating func signed(_ transaction: KlaytnTransaction) {
        beginObject()
        name("raw")
        hex(transaction.feePayer == nil ? transaction.senderEnvelope : transaction.envelope)
        name("tx")
        beginObject()
        name("from")
        hex(transaction.from)
        members(of: transaction)
        endObject()
        endObject()
    }
}
