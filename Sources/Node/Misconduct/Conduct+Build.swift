import Chain
public import EVM
import Primitives
public import Validation

extension Conduct {
    /// Builds the block of `request` as the lax would: candidates that break nothing but what is waived go in.
    ///
    /// - Parameter forced: The positions of candidates that must go in. If there are any, the others keep to all rules.
    /// - Throws: `.invalid` if a forced one cannot run, unless the block is only to be proposed.
    public func build<Ledger: LedgerReader>(
        _ request: BuildRequest, forcing forced: Set<Int> = [], evenIfUnrunnable: Bool = false, reading ledger: Ledger,
        on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        let chain = chain.inForce(after: request.ancestry.parentExtension)
        var run = LaxRun(self, on: chain)
        var draft: BlockDraft<Ledger>
        do throws(Ledger.Failure) {
            draft = try BlockDraft(request, reading: ledger, on: chain)
        } catch {
            throw .unreadable(error)
        }
        for (position, candidate) in request.candidates.enumerated() {
            let isForced = forced.contains(position)
            do throws(ValidationFailure<Ledger.Failure>) {
                let rules = isForced || forced.isEmpty ? waived : []
                try check(candidate, for: draft, waiving: rules, under: chain.rules)
                try run.apply(candidate, exempting: rules, in: &draft.execution)
                draft.take(candidate.transaction)
            } catch {
                if case .invalid = error, !isForced { continue }
                guard case .invalid = error, evenIfUnrunnable else { throw error }
                draft.take(candidate.transaction)
            }
        }
        do throws(Ledger.Failure) {
            let (effects, successors) = try run.finish(draft.header, &draft.execution)
            return draft.block(with: try BlockOutcome(effects, on: ledger, of: chain.fork), before: successors)
        } catch {
            throw .unreadable(error)
        }
    }

    /// The rules of a candidate that need no state.
    private func check<Ledger: LedgerReader>(
        _ candidate: SentTransaction, for draft: borrowing BlockDraft<Ledger>, waiving waived: Set<BlockRule>,
        under rules: ChainRules
    ) throws(ValidationFailure<Ledger.Failure>) {
        let check = TransactionRules(draft.header, under: rules)
        let position = draft.execution.receipts.count
        do throws(BlockFault) {
            try Conduct(waiving: waived).demand { () throws(BlockFault) in
                try draft.checkSize(adding: candidate.transaction)
                _ = try check.sender(of: candidate.transaction, at: position, known: candidate.sender)
            }
        } catch {
            throw .invalid(error)
        }
    }
}
