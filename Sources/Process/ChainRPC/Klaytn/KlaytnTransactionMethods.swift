import Chain
import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// What Klaytn asks about transactions that Ethereum does not.
func klaytnTransactionMethods(_ context: RPCContext, of family: String) -> [RPCMethod] {
    let hash: [Parameter] = [.required("hash", .hash)]
    return [
        RPCMethod(
            KaiaMethod.klay_getTransactionBySenderTxHash.inNamespace(family),
            "Returns a sealed transaction by its sender transaction hash, which excludes the fee payer's fields.",
            hash, result: "transaction or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0), as: \.senderHash) else { return writer.null() }
                try writer.sealedTransaction(found)
            }),
        RPCMethod(
            KaiaMethod.klay_getTransactionReceiptBySenderTxHash.inNamespace(family),
            "Returns a receipt by sender transaction hash, regardless of who paid the fee.", hash,
            result: "receipt or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0), as: \.senderHash) else { return writer.null() }
                writer.mayGrow(context.largeAnswers, "use eth_getLogs on its block and filter by address or topic")
                try writer.receipt(of: found)
            }),
        RPCMethod(
            KaiaMethod.klay_isSenderTxHashIndexingEnabled.inNamespace(family),
            "Returns whether transactions are indexed by sender transaction hash. Always true.",
            result: "true",
            .immediate { _, writer in writer.bool(true) }),
        RPCMethod(
            KaiaMethod.klay_getDecodedAnchoringTransactionByHash.inNamespace(family),
            "Decodes the anchoring data of a sealed ChainDataAnchoring transaction.",
            hash,
            result: "JSON or null",
            .reading { arguments, writer throws(RPCError) in
                guard let found = try context.sealed(arguments.hash(0))?.transaction else { return writer.null() }
                guard found.klaytn?.fields.type.purpose == .chainDataAnchoring else {
                    throw .server("invalid transaction type: expected ChainDataAnchoring")
                }
                guard let anchor = Anchor(found.data) else {
                    throw .server("the transaction's input is not in a known anchoring format")
                }
                writer.anchor(anchor)
            }),
        RPCMethod(
            AccountMethod.klay_sendRawTransactions.inNamespace(family),
            "Submits several signed transactions. If one is rejected, the error's data field contains the hashes of "
                + "the others.",
            [.required("transactions", .transactions)], result: "array of hashes",
            .asking { arguments, writer throws(RPCError) in
                writer.array(try await context.submitAll(arguments)) { $0.hex($1) }
            }),
    ]
}

extension RPCContext {
    /// As many as one batch of calls usually brings.
    private static let sentAtOnceMax = 1_000

    fileprivate func submitAll(_ arguments: Arguments) async throws(RPCError) -> [Hash32] {
        guard let envelopes = try arguments.required(0).array, envelopes.count <= Self.sentAtOnceMax else {
            throw .invalidArgument(0, "expected an array of at most \(Self.sentAtOnceMax.grouped) transactions")
        }
        let fates = await submit(envelopes.map { Arguments(values: [$0], access: arguments.access) })
        let hashes: [Hash32?] = fates.map { try? $0.get() }
        for case (let index, .failure(let error)) in fates.enumerated() {
            throw RPCError(
                code: error.code, message: "transaction \(index): \(error.message)",
                data: .array(hashes.map { $0.map { .string($0.hex) } ?? .null }), cause: error.cause)
        }
        return hashes.compactMap(\.self)
    }
}
