import Calls
import Chain
import EVM
import EthereumChain
import Primitives

/// Knows what Klaytn's answers tell beyond blocks and receipts as they are stored.
final class KlaytnDialect: JSONDialect {
    private let context: RPCContext

    init(_ context: RPCContext) { self.context = context }

    /// `txError` of a transaction that has failed, by Kaia's numbers.
    func errorCode(of sealed: SealedTransaction, gasUsed: Gas) throws(RPCError) -> UInt64 {
        // Any other failure takes all gas; authorizations get some of it back.
        let hasReverted = gasUsed < sealed.transaction.gasLimit && sealed.transaction.authorizations.isEmpty
        switch hasReverted ? .reverted : try endings(of: sealed.block)[sealed.index] {
        case .halted(.callDepth): return 3
        case .halted(.addressCollision): return 4
        case .halted(.codeTooLarge): return 6
        case .halted(.outOfGas): return 7
        case .halted(.staticViolation): return 8
        case .reverted: return 9
        case .halted, .success: return 2
        }
    }

    private func endings(of block: LoadedBlock) throws(RPCError) -> [Outcome.Status] {
        try block.endings { () throws(RPCError) in
            var replay = try context.replay(block)
            return try answering(context.limits) { () throws(CallError) in
                try replay.run(first: block.block.transactions.count)
            }
        }
    }

    /// Of its second.
    func milliseconds(of block: LoadedBlock) throws(RPCError) -> UInt64 {
        (try reading { () throws(ChainReadError) in try context.chain.milliseconds(at: block.header.number) } ?? 0)
            % 1_000
    }
}

extension JSONWriter {
    /// Set while a method of Klaytn answers: blocks, transactions and receipts have its members then.
    var klaytn: KlaytnDialect? { dialect as? KlaytnDialect }
}

extension RPCMethod {
    /// The same, with answers as Klaytn words them.
    func speaking(_ dialect: KlaytnDialect) -> RPCMethod {
        let spoken: Body =
            switch body {
            case .reading(let run):
                .reading { arguments, writer throws(RPCError) in
                    writer.dialect = dialect
                    defer { writer.dialect = nil }
                    try run(arguments, &writer)
                }
            case .asking(let run):
                .asking { arguments, writer throws(RPCError) in
                    writer.dialect = dialect
                    defer { writer.dialect = nil }
                    try await run(arguments, &writer)
                }
            // None of these tells of a block or a transaction.
            case .immediate, .subscribing, .together: body
            }
        return RPCMethod(name, summary, parameters, result: Self.reworded[result] ?? result, spoken)
    }

    /// Results that do not have Ethereum's schema then.
    private static let reworded: [String: String] = [
        "block or null": "object or null", "transaction or null": "object or null", "receipt or null": "object or null",
        "receipt": "object", "array of receipts or null": "array of objects or null",
        "array of transactions": "array of objects",
    ]
}
