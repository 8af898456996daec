import Chain
import Crypto
import EVM
import Node
import Primitives
import Validation

/// Builds a valid block that ends with a blob transaction of the sponsor, whose sidecar no node has.
struct BlobExecutor: BlockExecutor {
    let sponsor: AccountKey
    let versionedHashes: [Hash32]
    /// False if the other transactions are not in a pool, and would be lost.
    let mayDisplaceOthers: Bool

    /// Added to both fee caps, in peb per gas, because a rollback may replay the transaction at higher base fees.
    private static let feeMargin: UInt256 = 1_000_000_000_000

    var isRepeatable: Bool { true }

    func validate<Ledger: LedgerReader>(
        _ request: ValidationRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
        try RuleExecutor().validate(request, reading: ledger, on: chain)
    }

    func build<Ledger: LedgerReader>(
        _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec, elapsed: (_ gasUsed: Gas) -> Duration
    ) throws -> ValidatedBlock {
        let honest: ValidatedBlock = try RuleExecutor().build(request, reading: ledger, on: chain, elapsed: elapsed)
        guard honest.block.extension.cheats.run == nil else {
            throw BuildFailure("the block starts a run of empty blocks, so it cannot have a blob")
        }
        let state: BlockState<Ledger> = .init(
            before: request.ancestry.height, parentHash: request.ancestry.parentHash, on: ledger, of: chain.fork)
        let stored: Account? = try state.account(sponsor.address)
        let nonce: UInt64 =
            OverriddenState(request.overrides).account(sponsor.address, before: stored) { false }?.nonce ?? 0
        let all: [SentTransaction] = zip(honest.block.transactions, honest.senders).map {
            SentTransaction($0, from: $1)
        }
        // In a full block the others make room. The sponsor's own transactions stay, or one would lose its nonce.
        let own: [SentTransaction] = all.filter { $0.sender == sponsor.address }
        // The sponsor may be unable to afford the margin.
        let variants: [Transaction] = [Self.feeMargin, 0].map { (margin: UInt256) -> Transaction in
            transaction(nonce: nonce &+ UInt64(own.count), margin: margin, in: honest.block.header, under: chain.rules)
        }
        for others in mayDisplaceOthers ? [all, own] : [all] {
            for added in variants {
                var request: BuildRequest = request
                request.gasBudget = nil
                (request.candidates, request.timeMax) = (others + [SentTransaction(added, from: sponsor.address)], nil)
                let built: ValidatedBlock = try RuleExecutor().build(
                    request, reading: ledger, on: chain, elapsed: elapsed)
                if built.block.transactions.last == added { return built }
            }
        }
        throw BuildFailure(
            "the block has no room for a blob, or the development account \(sponsor.address) cannot send one")
    }

    private func transaction(nonce: UInt64, margin: UInt256, in header: Header, under rules: ChainRules) -> Transaction
    {
        var content: Transaction.Content = .init(
            chainID: rules.chainID, nonce: nonce, maxPriorityFeePerGas: 0, maxFeePerGas: header.baseFeePerGas &+ margin,
            to: Address(lastBytesOf: versionedHashes[0]), maxFeePerBlobGas: rules.blobBaseFee(of: header) &+ margin,
            blobVersionedHashes: versionedHashes)
        content.kind = .blob
        return .signed(content, by: sponsor)
    }
}
