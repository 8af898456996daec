public import Primitives
public import Validation

/// Who checks and builds blocks for a node, on the state that its host has at hand.
public protocol BlockExecutor: Sendable {
    /// Whether its blocks can be executed again from the chain alone, as they are after a crash. The state of others
    /// must be on disk at once.
    var isRepeatable: Bool { get }

    func validate<Ledger: LedgerReader>(
        _ request: ValidationRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock

    /// - Parameter elapsed: How long the block has taken by now, for `BuildRequest.timeMax`.
    func build<Ledger: LedgerReader>(
        _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec,
        elapsed: (_ gasUsed: Gas) -> Duration
    ) throws -> ValidatedBlock
}

/// Does it by the rules of the chain.
public struct RuleExecutor: BlockExecutor {
    public init() {}

    public var isRepeatable: Bool { true }

    public func validate<Ledger: LedgerReader>(
        _ request: ValidationRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        try Validation.validate(
            request.block, after: request.ancestry, reading: ledger, on: chain, round: request.bound,
            senders: request.senders)
    }

    public func build<Ledger: LedgerReader>(
        _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec,
        elapsed: (_ gasUsed: Gas) -> Duration
    ) throws -> ValidatedBlock {
        let block: ValidatedBlock = try Validation.build(request, reading: ledger, on: chain, elapsed: elapsed)
        try checkSupply(block.outcome.changes, under: chain.rules)
        return block
    }
}
