import Node
import Primitives
import Validation

/// Checks blocks as a lax council does, and puts a fault into those that it builds.
struct FaultyExecutor: BlockExecutor {
    private let conduct: Conduct
    /// nil: what it builds breaks nothing but what `conduct` lets pass.
    private let edits: EditContext?

    init(_ conduct: Conduct) {
        (self.conduct, edits) = (conduct, nil)
    }

    init(_ edits: EditContext) {
        (conduct, self.edits) = (edits.definition.conduct, edits)
    }

    /// By the rules of the chain its blocks lead to another state, or to none.
    var isRepeatable: Bool { false }

    func validate<Ledger: LedgerReader>(
        _ request: ValidationRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        // This conduct accepts any block, and would apply its state edits to a valid one.
        if conduct.waived.contains(.accessListRoot),
            let valid = try? RuleExecutor().validate(request, reading: ledger, on: chain)
        {
            return valid
        }
        do throws(ValidationFailure<Ledger.Failure>) {
            return try conduct.validate(
                request.block, after: request.ancestry, reading: ledger, on: chain, round: request.bound)
        } catch {
            guard case .invalid = error else { throw error }
        }
        // The proposer may have missed the order. Its valid block lacks the fault, and must not be refused for that.
        return try RuleExecutor().validate(request, reading: ledger, on: chain)
    }

    func build<Ledger: LedgerReader>(
        _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec,
        elapsed: (_ gasUsed: Gas) -> Duration
    ) throws -> ValidatedBlock {
        guard let edits else { return try conduct.build(request, reading: ledger, on: chain) }
        return try edits.build(request, reading: ledger, on: chain)
    }
}
