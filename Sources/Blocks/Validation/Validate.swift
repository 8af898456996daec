public import Chain
public import EVM
public import Primitives
public import Trie

/// The one test of validity, called by proposer, validator, ranger, sync, replay and fault proofs.
///
/// The order of the rules is fixed, so all who check the same block name the same fault: header, body without state,
/// each transaction against the state, what came of it.
///
/// - Parameters:
///   - ledger: The state after the parent, as it was executed.
///   - round: What is known of the round in which the block was proposed.
///   - senders: Senders recovered before, by transaction hash. They are believed; the others are recovered here.
/// - Throws: `.invalid` names the broken rule with both values. `.unreadable` means that the state could not be read,
///   never that the block is bad.
public func validate<Ledger: LedgerReader>(
    _ block: Block, after ancestry: Ancestry, reading ledger: Ledger, on chain: ChainSpec, round: RoundBound,
    senders: [Hash32: Address] = [:]
) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
    let chain = chain.inForce(after: ancestry.parentExtension)
    let recovered: [Address]
    do throws(BlockFault) {
        try checkHeader(of: block, after: ancestry, on: chain, round: round)
        recovered = try checkBody(block, under: chain.rules, senders: senders)
    } catch {
        throw .invalid(error)
    }
    var suspected: BlockFault?
    do throws(ValidationFailure<Ledger.Failure>) {
        guard chain.rules.boundsWitness(of: block) else {
            return try checkExecution(of: block, from: recovered, after: ancestry, reading: ledger, on: chain)
        }
        let meter = WitnessMeter(ledger)
        let valid = try checkExecution(of: block, from: recovered, after: ancestry, reading: meter, on: chain)
        do throws(Ledger.Failure) {
            if try meter.weight(of: valid).fault == nil { return valid }
        } catch {
            throw .unreadable(error)
        }
    } catch .invalid(let fault) {
        suspected = fault
    }
    // Damage to our own flat values must not look like a fault of the block: the tries have to say the same. They also
    // tell whether the witness exceeds its bound before the other fault shows.
    let tries = RecordingLedger(ledger, for: block, under: chain.rules)
    do throws(ValidationFailure<Ledger.Failure>) {
        _ = try checkExecution(of: block, from: recovered, after: ancestry, reading: tries, on: chain)
    } catch {
        if let overflow = tries.overflow { throw .invalid(overflow) }
        switch error {
        case .invalid(let fault): if fault == suspected { throw error }
        case .unreadable: throw error
        }
    }
    throw .unreadable(.malformedNode(ledger.stateRoot))
}

/// All rules of a header: against its parent, and by itself.
package func checkHeader(
    of block: Block, after ancestry: Ancestry, on chain: ChainSpec, round: RoundBound
) throws(BlockFault) {
    try checkHeader(
        block.header, block.extension, after: ancestry.parent, ancestry.parentExtension,
        parentHash: ancestry.parentHash, on: chain)
    try checkHeader(
        block.header, block.extension, committee: ancestry.committee, council: ancestry.council, round: round,
        on: chain)
}

/// Runs the transactions, and compares what comes of them with what the header and the extension say.
private func checkExecution<Ledger: LedgerReader>(
    of block: Block, from senders: [Address], after ancestry: Ancestry, reading ledger: Ledger, on chain: ChainSpec
) throws(ValidationFailure<Ledger.Failure>) -> ValidatedBlock {
    let (effects, outlook) = try run(block, from: senders, reading: ledger, on: chain)
    do throws(BlockFault) {
        try checkEffects(effects, of: block)
        try checkSupply(effects.changes, under: chain.rules)
        let succession = outlook.succession
        try require(.nextCouncil, block.extension.nextCouncilHash, is: (succession.council ?? ancestry.council).hash)
        let gas = succession.gas ?? ancestry.parentExtension.gas
        try require(
            .gasLimit, block.extension.gas == gas, expected: "gas settings for the next block: \(gas)",
            found: "\(block.extension.gas)")
        try require(
            .timestamp, block.extension.clock == outlook.clock,
            expected: "clock settings for the next block: \(outlook.clock)",
            found: "\(block.extension.clock)")
    } catch {
        throw .invalid(error)
    }
    let outcome: BlockOutcome
    do throws(Ledger.Failure) {
        outcome = try BlockOutcome(effects, on: ledger, of: chain.fork)
    } catch {
        throw .unreadable(error)
    }
    do throws(BlockFault) {
        try require(.stateRoot, block.header.stateRoot, is: outcome.stateRoot)
    } catch {
        throw .invalid(error)
    }
    return ValidatedBlock(block: block, outcome: outcome)
}

/// The rules of a body that need no state: its size, its root, and each transaction by itself.
///
/// - Returns: The sender of each transaction.
@discardableResult
public func checkBody(
    _ block: Block, under rules: ChainRules, senders: [Hash32: Address] = [:]
) throws(BlockFault) -> [Address] {
    try checkBodyAsWhole(block, under: rules)
    return try TransactionRules(block.header, under: rules).checkAll(block.transactions, known: senders)
}

/// Those of them that are about the body as a whole.
///
/// - Throws: `blockSize`, `transactionsRoot`, `fixedFields` or `blobs`.
public func checkBodyAsWhole(_ block: Block, under rules: ChainRules) throws(BlockFault) {
    let size = block.encoding.byteCount
    // EIP-7934
    try require(
        .blockSize, size <= Block.encodedBytesMax, expected: "at most \(Block.encodedBytesMax.grouped) bytes",
        found: "\(size.grouped) bytes")
    try require(.transactionsRoot, block.header.transactionsRoot, is: block.transactionsRoot)
    guard let blobs = rules.blobs else { return }
    let blobGas: Gas = Block.blobGas(of: block.transactions)
    try require(
        .fixedFields, block.header.blobGasUsed == blobGas,
        expected: "the \(blobGas.grouped) blob gas of its transactions",
        found: block.header.blobGasUsed.grouped)
    try require(
        .blobs, blobGas <= blobs.gasMax, expected: "at most \(Int(blobs.schedule.max).counted("blob"))",
        found: (blobGas / GasSchedule.blob).grouped)
}

/// Runs a block whatever its header says came of it: what the header should have said.
///
/// - Parameters:
///   - senders: Who sent its transactions, where the block was checked before: then no transaction is checked by itself
///     again.
///   - chain: What it is above the parent: `ChainSpec.inForce`.
/// - Throws: `.invalid` only where a transaction cannot run.
public func execute<Ledger: LedgerReader>(
    _ block: Block, from senders: [Address]? = nil, reading ledger: Ledger, on chain: ChainSpec
) throws(ValidationFailure<Ledger.Failure>) -> BlockOutcome {
    let effects = try effects(of: block, from: senders, reading: ledger, on: chain)
    do throws(Ledger.Failure) {
        return try BlockOutcome(effects, on: ledger, of: chain.fork)
    } catch {
        throw .unreadable(error)
    }
}

/// Runs a block without asking what root its changes lead to: for that takes more of the state than to run it.
///
/// - Parameters: As for `execute`.
/// - Throws: `.invalid` only where a transaction cannot run.
public func effects<Ledger: LedgerReader>(
    of block: Block, from senders: [Address]? = nil, reading ledger: Ledger, on chain: ChainSpec
) throws(ValidationFailure<Ledger.Failure>) -> BlockEffects {
    if let senders { return try run(block, from: senders, reading: ledger, on: chain).effects }
    let found: [Address]
    do throws(BlockFault) {
        found = try TransactionRules(block.header, under: chain.rules).checkAll(block.transactions)
    } catch {
        throw .invalid(error)
    }
    return try run(block, from: found, reading: ledger, on: chain).effects
}

/// What executing a block leads to: the values that its header and extension must name, and the new state.
public struct BlockOutcome: Sendable {
    public let gasUsed: Gas
    public let receipts: [Receipt]
    public let senders: [Address]
    public let changes: StateChanges
    /// What a ledger stores: `changes`, or on a fork what they do to its overlay.
    public let storedChanges: StateChanges
    public let accessList: BlockAccessList
    public let accountTrie: TrieUpdate
    public let storageTries: [StorageTrieUpdate]
    public let remarks: [ContractRemark]

    public var stateRoot: Hash32 { accountTrie.root }

    /// - Parameter ledger: The state before the block.
    package init<Ledger: LedgerReader>(_ effects: BlockEffects, on ledger: Ledger, of fork: ForkedState?)
        throws(Ledger.Failure)
    {
        let stored: StateChanges? = try fork?.overlayChanges(effects.changes, in: ledger)
        let (settled, settlement) = try settleBlock(stored ?? effects.changes, on: ledger)
        gasUsed = effects.gasUsed
        receipts = effects.receipts
        senders = effects.senders
        (changes, storedChanges) = (fork == nil ? settled : effects.changes, settled)
        accessList = effects.accessList
        remarks = effects.remarks
        accountTrie = settlement.accountTrie
        storageTries = settlement.storageTries
    }
}

/// - Returns: Also what holds from the next height on.
private func run<Ledger: LedgerReader>(
    _ block: Block, from senders: [Address], reading ledger: Ledger, on chain: ChainSpec
) throws(ValidationFailure<Ledger.Failure>) -> (effects: BlockEffects, outlook: Outlook) {
    var execution: BlockExecution<BlockState<Ledger>>
    do throws(Ledger.Failure) {
        execution = try BlockExecution(block.header, block.extension.cheats, on: chain, reading: ledger)
    } catch {
        throw .unreadable(error)
    }
    execution.reserve(transactions: senders.count)
    for (transaction, sender) in zip(block.transactions, senders) {
        try execution.apply(transaction, from: sender)
    }
    do throws(Ledger.Failure) {
        let outlook = try execution.close(block.header, on: chain)
        return (execution.finish(), outlook)
    } catch {
        throw .unreadable(error)
    }
}

/// Compares what came of the transactions with what the header and the extension say.
package func checkEffects(_ effects: BlockEffects, of block: Block) throws(BlockFault) {
    if let hash = block.header.blockAccessListHash {
        // The list has each transaction's gas and logs. It comes first, because its faults have the smallest proofs.
        try require(.accessListRoot, block.extension.accessListRoot, is: effects.accessList.root)
        try require(.blockAccessListHash, hash, is: effects.accessList.ethereumHash)
    }
    try require(.gasUsed, block.header.gasUsed, is: effects.gasUsed)
    let bloom = Receipt.bloom(of: effects.receipts)
    try require(
        .logsBloom, block.header.logsBloom == bloom, expected: bloom.bytes.hex, found: block.header.logsBloom.bytes.hex)
    try require(.receiptsRoot, block.header.receiptsRoot, is: Receipt.root(of: effects.receipts))
    guard block.header.blockAccessListHash == nil else { return }
    try require(.accessListRoot, block.extension.accessListRoot, is: effects.accessList.root)
}
