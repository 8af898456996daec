import Chain
import EVM
import FaultCatalog
import Primitives
import Validation

/// Executes a block as whoever commits a fault in it does, and whoever looks away.
struct LaxRun {
    private let conduct: Conduct
    private let chain: ChainSpec
    /// Whether a write is spoiled already: there is one a block.
    private var hasSpoiled = false

    init(_ conduct: Conduct, on chain: ChainSpec) {
        self.conduct = conduct
        var chain = chain
        if let payee = conduct.payee {
            let closing = chain.closing
            chain.closing = { block, destroyed in
                var block = block
                block.beneficiary = payee
                return closing(block, destroyed)
            }
        }
        self.chain = chain
    }

    func begin<Ledger: LedgerReader>(
        _ block: Block, reading ledger: Ledger
    ) throws(Ledger.Failure) -> BlockExecution<BlockState<Ledger>> {
        try BlockExecution(block.header, block.extension.cheats, on: chain, reading: ledger)
    }

    /// Runs one transaction, and spoils the first slot that it changes, or who has paid for it, if that is the fault.
    mutating func apply<State: StateReader>(
        _ sent: SentTransaction, exempting exemptions: Set<BlockRule>, in execution: inout BlockExecution<State>
    ) throws(ValidationFailure<State.Failure>) {
        let outcome = try execution.run(
            sent.transaction, from: sent.sender, exempting: exemptions, altering: misreport)
        do throws(State.Failure) {
            if let write = outcome.effects.storage.first(where: { $0.before != $0.after }) {
                try spoil(write.address, write.slot, in: &execution)
            }
            try shiftFee(of: sent.transaction, outcome.gasUsed, in: &execution)
            if conduct.waivesBlobFee, outcome.blobGasUsed > 0 {
                let fee: UInt256 = execution.block.blobBaseFee &* UInt256(outcome.blobGasUsed)
                _ = try execution.amend { (journal) throws(State.Failure) in try journal.credit(sent.sender, fee) }
            }
        } catch {
            throw .unreadable(error)
        }
        execution.note(at: BlockAccessIndex(execution.receipts.count))
    }

    private func misreport(_ outcome: inout TransactionOutcome) {
        if let edit = conduct.stateGas {
            outcome.stateGasUsed = edit.applied(to: UInt256(outcome.stateGasUsed)).truncatedToUInt64
        }
        if conduct.omitsTransferLogs { outcome.effects.logs.removeAll { $0.address == SystemAddress.caller } }
    }

    /// Ends the block: pays whom it should, and mints what no list tells of.
    ///
    /// - Returns: Also who seals the next height; nil where nobody comes or goes.
    mutating func finish<State: StateReader>(
        _ header: Header, _ execution: inout BlockExecution<State>
    ) throws(State.Failure) -> (effects: BlockEffects, outlook: Outlook) {
        let outlook = try execution.close(header, on: chain)
        // A block in which no transaction writes storage still holds a call that does: the history contract's.
        if header.number > 0 {
            try spoil(SystemAddress.history, Predeploys.historySlot(of: header.number - 1), in: &execution)
        }
        try applyStateEdits(.accessList, in: &execution)
        let effects = execution.finish()
        guard conduct.state.contains(where: { $0.record == .hidden }) else { return (effects, outlook) }
        try applyStateEdits(.hidden, in: &execution)
        return (execution.effects(), outlook)
    }

    private func applyStateEdits<State: StateReader>(
        _ record: StateEdit.Record, in execution: inout BlockExecution<State>
    ) throws(State.Failure) {
        for edit in conduct.state where edit.record == record {
            _ = try execution.amend { (journal) throws(State.Failure) in try edit.apply(to: &journal) }
        }
    }

    private mutating func shiftFee<State: StateReader>(
        of transaction: Transaction, _ gasUsed: Gas, in execution: inout BlockExecution<State>
    ) throws(State.Failure) {
        guard conduct.shiftsFee, !hasSpoiled, let payer = transaction.feePayer else { return }
        hasSpoiled = true
        let (fee, fund) = (transaction.maxFeePerGas &* UInt256(gasUsed), chain.rules.kirFund)
        _ = try execution.amend { (journal) throws(State.Failure) in
            var victim = try journal.account(fund) ?? Account()
            victim.balance = victim.balance - min(fee, victim.balance)
            try journal.setAccount(fund, to: victim)
            try journal.credit(payer, fee)
        }
    }

    private mutating func spoil<State: StateReader>(
        _ address: Address, _ slot: UInt256, in execution: inout BlockExecution<State>
    ) throws(State.Failure) {
        guard let mask = conduct.wrongWriteMask, !hasSpoiled else { return }
        hasSpoiled = true
        _ = try execution.amend { (journal) throws(State.Failure) in
            try journal.setStorage(address, slot, to: try journal.storage(address, slot) ^ mask)
        }
    }
}
