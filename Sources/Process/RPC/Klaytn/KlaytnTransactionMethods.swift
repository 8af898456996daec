import Chain
import Primitives

/// What Klaytn asks about transactions that Ethereum does not.
func klaytnTransactionMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    let hash: [Parameter] = [.required("hash", .hash)]
    return [
        RPCMethod(
            "\(family)_getTransactionBySenderTxHash",
            "The sealed transaction that has this hash without its fee payer's part.",
            hash, result: "transaction or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0), as: \.senderHash) else { return writer.null() }
                try writer.sealedTransaction(found)
            }),
        RPCMethod(
            "\(family)_getTransactionReceiptBySenderTxHash", "What came of it, whoever has paid.", hash,
            result: "receipt or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0), as: \.senderHash) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, "ask for the logs of its block by address or topic")
                try writer.receipt(at: found.index, of: found.block)
            }),
        RPCMethod(
            "\(family)_isSenderTxHashIndexingEnabled", "Whether transactions are found by that hash: always.",
            result: "true",
            .immediate { _, writer in writer.bool(true) }),
        RPCMethod(
            "\(family)_getDecodedAnchoringTransactionByHash", "What a sealed ChainDataAnchoring says of another chain.",
            hash,
            result: "JSON or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0))?.transaction else { return writer.null() }
                guard found.klaytn?.fields.type.purpose == .chainDataAnchoring else {
                    throw .server("invalid transaction type: it is no ChainDataAnchoring")
                }
                guard let anchor = Anchor(found.data) else { throw .server("its input is no anchor of a known form") }
                writer.anchor(anchor)
            }),
        RPCMethod(
            "\(family)_sendRawTransactions",
            "Gives signed transactions to the pool. Where one is refused, the error has the hashes of the others as its data.",
            [.required("transactions", .transactions)], result: "array of hashes",
            .asking { arguments, writer throws(RPCError) in
                writer.array(try await context.submitAll(arguments.required(0))) { $0.hex($1) }
            }),
    ]
}

extension RPCContext {
    /// As many as one batch of calls usually brings.
    private static let sentAtOnceMax = 1_000

    fileprivate func submitAll(_ argument: JSONValue) async throws(RPCError) -> [Hash32] {
        guard let envelopes = argument.array, envelopes.count <= Self.sentAtOnceMax else {
            throw .invalidArgument(0, "expected an array of at most \(Self.sentAtOnceMax) transactions")
        }
        let fates = await submit(envelopes.map { Arguments(values: [$0]) })
        let hashes: [Hash32?] = fates.map { try? $0.get() }
        for case (let index, .failure(let error)) in fates.enumerated() {
            throw RPCError(
                code: error.code, message: "transaction \(index): \(error.message)",
                data: .array(hashes.map { $0.map { .string($0.hex) } ?? .null }))
        }
        return hashes.compactMap(\.self)
    }
}
