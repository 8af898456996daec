import Chain
import Node
import Primitives
import Synchronization
import Validation

/// Executes blocks by the rules, each on one state only once, whichever machine asks.
///
/// Copies of a world share what they remember: it is the same for all of them.
final class ExecutionCache: BlockExecutor {
    /// Outcomes that are kept; then all are forgotten at once.
    private static let outcomesMax = 512

    private struct Question: Hashable, Sendable {
        let block: Hash32
        let state: Hash32
    }

    private struct Answer: Sendable {
        let block: Block
        let bound: RoundBound
        let outcome: Result<ValidatedBlock, BlockFault>
    }

    private let answers = Mutex<[Question: [Answer]]>([:])

    var isRepeatable: Bool { true }

    func validate<Ledger: LedgerReader>(
        _ request: ValidationRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        try validate(
            request.block, after: request.ancestry, reading: ledger, on: chain, round: request.bound,
            senders: request.senders)
    }

    /// What `Validation.validate` says; from memory where it has said so before.
    func validate<Ledger: LedgerReader>(
        _ block: Block, after ancestry: Ancestry, reading ledger: Ledger, on chain: ChainSpec, round bound: RoundBound,
        senders: [Hash32: Address] = [:]
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        let question = Question(block: block.hash, state: ledger.stateRoot)
        let known = answers.withLock { answers in
            answers[question]?.first { $0.block == block && Self.covers($0, bound) }
        }
        let outcome: Result<ValidatedBlock, BlockFault>
        if let known {
            outcome = known.outcome
        } else {
            do throws(ValidationFailure<Ledger.Failure>) {
                outcome = .success(
                    try Validation.validate(
                        block, after: ancestry, reading: ledger, on: chain, round: bound, senders: senders))
            } catch {
                guard case .invalid(let fault) = error else { throw error }
                outcome = .failure(fault)
            }
            answers.withLock { answers in
                if answers.count >= Self.outcomesMax { answers = [:] }
                answers[question, default: []].append(Answer(block: block, bound: bound, outcome: outcome))
            }
        }
        do throws(BlockFault) {
            return try outcome.get()
        } catch {
            throw .invalid(error)
        }
    }

    func build<Ledger: LedgerReader>(
        _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec,
        elapsed: (_ gasUsed: Gas) -> Duration
    ) throws -> ValidatedBlock {
        try RuleExecutor().build(request, reading: ledger, on: chain, elapsed: elapsed)
    }

    /// A block that pays the proposer of a round is still valid if it is proposed again, or sealed, there or later.
    private static func covers(_ answer: Answer, _ bound: RoundBound) -> Bool {
        guard answer.bound != bound else { return true }
        guard case .success = answer.outcome else { return false }
        if case .proposedFresh = bound { return false }
        return answer.bound.round <= bound.round
    }
}
