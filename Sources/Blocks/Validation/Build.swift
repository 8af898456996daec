public import Chain
public import EVM
public import Primitives

/// What a proposer builds a block from.
public struct BuildRequest: Sendable {
    public var ancestry: Ancestry
    /// The reward address of the proposer.
    public var beneficiary: Address
    /// Milliseconds since 1970. Raised to one above the parent's where it is not above it.
    public var timestampMilliseconds: UInt64
    /// In the order in which they should come; those of one sender by nonce.
    public var candidates: [SentTransaction]
    /// When to stop adding transactions, so that the block fits into a round. The first one is always tried: a block
    /// may take longer by that one. nil: only gas and bytes bound the block.
    public var timeMax: Duration?
    /// No transaction is added once the block has used this much gas.
    public var gasBudget: Gas?
    /// The version of the rules that the council takes up with this block; nil: all stays as it is.
    public var rulesVersion: UInt64?
    /// They must be within the chain's limits for one block.
    public var overrides: [Override] = []
    /// `BlockCheats.clockOffset`.
    public var clockOffset: Int64 = 0
    /// A candidate that calls one of these accounts is left out while the account has no code.
    public var requiredCode: Set<Address> = []
    /// Whether every candidate is tried, and `ValidatedBlock.omissions` has the reasons of those that fail.
    public var explainsOmissions: Bool = false

    public init(
        ancestry: Ancestry, beneficiary: Address, timestampMilliseconds: UInt64, candidates: [SentTransaction] = [],
        timeMax: Duration? = nil, rulesVersion: UInt64? = nil
    ) {
        self.ancestry = ancestry
        self.beneficiary = beneficiary
        self.timestampMilliseconds = timestampMilliseconds
        self.candidates = candidates
        self.timeMax = timeMax
        self.rulesVersion = rulesVersion
    }
}

/// Builds the block that comes next, out of the candidates that apply. Others are left out: for them this is no error.
///
/// - Parameter elapsed: How long this block has taken by now, for `timeMax`: by a clock, or reckoned from the gas used.
public func build<Ledger: LedgerReader>(
    _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec,
    elapsed: (_ gasUsed: Gas) -> Duration = { _ in .zero }
) throws(Ledger.Failure) -> ValidatedBlock {
    chain.rules.hasBoundedBlocks
        ? try buildWithinBounds(request, reading: ledger, on: chain, elapsed: elapsed)
        : try fillBlock(request, reading: ledger, on: chain, elapsed: elapsed)
}

/// The same without regard to the size of the witness.
func fillBlock<Ledger: LedgerReader>(
    _ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec, elapsed: (_ gasUsed: Gas) -> Duration
) throws(Ledger.Failure) -> ValidatedBlock {
    var (request, restarts): (BuildRequest, Int) = (request, 0)
    attempts: while true {
        var draft = try BlockDraft(request, reading: ledger, on: chain)
        for (position, candidate) in request.candidates.enumerated() {
            guard !draft.isFull else { break }
            guard draft.hasTime(for: candidate, after: elapsed(draft.gasUsed)) else { continue }
            do throws(Ledger.Failure) { try draft.appendIfPossible(candidate) } catch {
                guard error.isOfOrigin else { throw error }
                // It waits for a fork's origin, and must not hold up others. The draft ends within a transaction.
                restarts += 1
                let others: [SentTransaction] = request.candidates[position...].filter { $0.sender != candidate.sender }
                request.candidates[position...] = restarts < draftRestartsMax ? others[...] : []
                continue attempts
            }
        }
        return try draft.finish(reading: ledger)
    }
}

/// After so many candidates that wait for a fork's origin, a block ends.
private let draftRestartsMax: Int = 16

/// A block that grows by a transaction at a time.
package struct BlockDraft<Ledger: LedgerReader>: ~Copyable {
    package let header: Header
    private let request: BuildRequest
    private let chain: ChainSpec
    private let cheats: BlockCheats
    private let transactionRules: TransactionRules
    package var execution: BlockExecution<BlockState<Ledger>>
    private var transactions: [Transaction] = []
    /// An upper bound of the block's encoding.
    private var encodedBytes: Int
    /// Senders of whom one transaction was left out: what follows it would leave a gap in their nonces.
    private var stopped: Set<Address> = []
    private var omissions: [Hash32: Omission] = [:]

    /// Header, extension and the heads of six lists, with room to spare: a header's fields are bounded by 800 bytes.
    private static var frameBytesMax: Int { 2_048 }
    /// The head of a transaction inside the list.
    private static var itemHeadBytesMax: Int { 9 }

    package init(_ request: BuildRequest, reading ledger: Ledger, on chain: ChainSpec) throws(Ledger.Failure) {
        let parent = request.ancestry.parent
        let chain = chain.inForce(after: request.ancestry.parentExtension)
        let parentExtension = request.ancestry.parentExtension
        let cheats = BlockCheats(request.overrides, after: parentExtension.cheats, clockOffset: request.clockOffset)
        let (before, overridden) = (parentExtension.lastMilliseconds, cheats.settings)
        var request = request
        request.timestampMilliseconds =
            parentExtension.clock.due(after: before) ?? cheats.dueMilliseconds(after: before, under: chain.rules)
            ?? max(request.timestampMilliseconds, before == .max ? .max : before + 1)
        (self.request, self.chain, self.cheats) = (request, chain, cheats)
        header = Header(
            parentHash: request.ancestry.parentHash, beneficiary: request.beneficiary, number: request.ancestry.height,
            gasLimit: overridden.gasLimit ?? chain.gasLimit(after: parent.gasLimit),
            timestamp: request.timestampMilliseconds / 1_000, extraData: [],
            prevRandao: overridden.prevRandao
                ?? prevRandao(parentHash: request.ancestry.parentHash, number: request.ancestry.height),
            baseFeePerGas: overridden.baseFee ?? chain.baseFee(after: parent),
            excessBlobGas: chain.rules.excessBlobGas(after: parent, runLength: parentExtension.runLength),
            parentBeaconBlockRoot: overridden.beaconRoot ?? .zero
        ).conforming(to: chain.rules)
        transactionRules = TransactionRules(header, under: chain.rules)
        execution = try BlockExecution(header, cheats, on: chain, reading: ledger)
        execution.reserve(transactions: request.candidates.count)
        encodedBytes = cheats.overrides.reduce(Self.frameBytesMax) { $0 + $1.weight }
    }

    var isFull: Bool { execution.isFull || gasUsed >= request.gasBudget ?? .max }

    var gasUsed: Gas { execution.gasUsed }

    /// Whether the candidate is likely to run within the time for this block. If not, it waits for a later block, and
    /// so does what follows it from the same sender.
    ///
    /// Early on everything has a chance: a first cold read says nothing of the gas to come. Later a gas limit counts
    /// as if its gas took as long as the gas so far.
    mutating func hasTime(for candidate: SentTransaction, after elapsed: Duration) -> Bool {
        guard let timeMax = request.timeMax, !transactions.isEmpty, elapsed > timeMax / 4 else { return true }
        // A limit above the block's own, which no candidate can have, must not overflow.
        let gas = Int(min(gasUsed, .max >> 16)), more = Int(min(candidate.transaction.gasLimit, .max >> 16))
        if elapsed * (gas + more) <= timeMax * gas { return true }
        stopped.insert(candidate.sender)
        return false
    }

    /// Appends the candidate, or leaves it and all later ones of its sender out.
    mutating func appendIfPossible(_ candidate: SentTransaction) throws(Ledger.Failure) {
        guard !stopped.contains(candidate.sender) else { return }
        if let callee = candidate.transaction.to, request.requiredCode.contains(callee), try !execution.hasCode(callee)
        {
            return omit(candidate, because: .missingCode(callee))
        }
        do throws(ValidationFailure<Ledger.Failure>) {
            try append(candidate)
        } catch {
            switch error {
            case .unreadable(let failure): throw failure
            case .invalid(let fault): try omit(candidate, after: fault)
            }
        }
    }

    private mutating func omit(_ candidate: SentTransaction, after fault: BlockFault) throws(Ledger.Failure) {
        let nonce: UInt64 = candidate.transaction.nonce
        if nonce < (try execution.nonce(of: candidate.sender)) {
            omit(candidate, because: .usedNonce(nonce, of: candidate.sender))
        } else if !transactions.isEmpty, [.blockGas, .blockSize, .blobs].contains(fault.rule) {
            stopped.insert(candidate.sender)
        } else {
            omit(candidate, because: .invalid(fault))
        }
    }

    private mutating func omit(_ candidate: SentTransaction, because omission: Omission) {
        guard !request.explainsOmissions else { return omissions[candidate.transaction.hash] = omission }
        // If its nonce is used, the sender's next one may still apply.
        if case .usedNonce = omission { return }
        stopped.insert(candidate.sender)
    }

    private mutating func append(_ candidate: SentTransaction) throws(ValidationFailure<Ledger.Failure>) {
        let transaction = candidate.transaction
        do throws(BlockFault) {
            try checkSize(adding: transaction)
            _ = try transactionRules.sender(of: transaction, at: transactions.count, known: candidate.sender)
        } catch {
            throw .invalid(error)
        }
        try execution.apply(transaction, from: candidate.sender)
        take(transaction)
    }

    /// EIP-7934
    package func checkSize(adding transaction: Transaction) throws(BlockFault) {
        let bytes = encodedBytes + transaction.envelope.count + Self.itemHeadBytesMax
        try require(
            .blockSize, bytes <= Block.encodedBytesMax, expected: "at most \(Block.encodedBytesMax.grouped) bytes",
            found: "\(bytes.grouped) bytes", in: transactions.count)
    }

    /// Puts a transaction into the body that was executed already.
    package mutating func take(_ transaction: Transaction) {
        transactions.append(transaction)
        encodedBytes += transaction.envelope.count + Self.itemHeadBytesMax
    }

    /// Fills in what came of it.
    package mutating func finish(reading ledger: Ledger) throws(Ledger.Failure) -> ValidatedBlock {
        let outlook = try execution.close(header, on: chain)
        let effects = execution.finish()
        var built = block(with: try BlockOutcome(effects, on: ledger, of: chain.fork), before: outlook)
        built.omissions = omissions
        return built
    }

    /// The block that says what came of it.
    ///
    /// - Parameter outlook: What holds from the next height on.
    package func block(with outcome: BlockOutcome, before outlook: Outlook) -> ValidatedBlock {
        let (council, parent) = (request.ancestry.council, request.ancestry.parentExtension)
        let blockExtension = BlockExtension(
            of: council, before: outlook.succession.council ?? council,
            amendments: Amendments(
                rulesVersion: request.rulesVersion ?? parent.rulesVersion, gas: outlook.succession.gas ?? parent.gas),
            clock: outlook.clock, cheats: cheats, accessListRoot: outcome.accessList.root,
            timestampMilliseconds: request.timestampMilliseconds)
        var header = header
        header.stateRoot = outcome.stateRoot
        header.transactionsRoot = Block.transactionsRoot(of: transactions)
        header.receiptsRoot = Receipt.root(of: outcome.receipts)
        header.logsBloom = Receipt.bloom(of: outcome.receipts)
        header.gasUsed = outcome.gasUsed
        if chain.rules.blobs != nil { header.blobGasUsed = Block.blobGas(of: transactions) }
        if header.blockAccessListHash != nil { header.blockAccessListHash = outcome.accessList.ethereumHash }
        header.extraData = blockExtension.hash.bytes
        let block = Block(header: header, transactions: transactions, extension: blockExtension)
        return ValidatedBlock(block: block, outcome: outcome)
    }
}
