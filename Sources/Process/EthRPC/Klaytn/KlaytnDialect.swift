import Calls
import Chain
import EVM
import EthereumChain
import JSON
import Primitives
import RPCServer

/// Knows what Klaytn's answers tell beyond blocks and receipts as they are stored.
package final class KlaytnDialect: JSONDialect {
    private let context: RPCContext

    package init(_ context: RPCContext) { self.context = context }

    /// `txError` of a transaction that has failed, by Kaia's numbers.
    func errorCode(of sealed: SealedTransaction, gasUsed: Gas) throws(RPCError) -> UInt64 {
        // Any other failure takes all gas; authorizations get some of it back.
        let hasReverted = gasUsed < sealed.transaction.gasLimit && sealed.transaction.authorizations.isEmpty
        switch hasReverted ? .reverted : try endings(of: sealed.block())[sealed.index] {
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
    package var klaytn: KlaytnDialect? { dialect as? KlaytnDialect }
}
