public import Chain
public import EVM
public import Primitives

/// Runs a block step by step: the chain's own calls, the transactions in their order, and what closes the block.
/// Proposer and validator run this same code; which steps a block has is up to the rule set above.
///
/// Every step goes into the block's access list under its index (EIP-7928): 0 for `open`, i + 1 for transaction i,
/// and n + 1 for all that follows the last of n.
public struct BlockExecution<State: StateReader>: ~Copyable {
    public let block: BlockEnvironment
    private let policy: TransactionPolicy
    private let natives: NativeContracts
    private let blobGasLimit: Gas
    private let machine = Machine()
    private var journal: Journal<State>
    /// What the transactions may use together: the block's gas limit, unless `BlockBounds` allow less.
    var gasCapacity: Gas
    /// How many empty blocks are derived from this one.
    var runLength: UInt64 = 0
    private var gas: BlockGas = BlockGas()
    public private(set) var blobGasUsed: Gas = 0
    public private(set) var receipts: [Receipt] = []
    /// Peb that transactions have taken out of the world: penalties, blob fees, and what contracts destroyed with themselves.
    /// Counted where there is an economy; below zero, in two's complement, where orders to a chain for development have
    /// made more.
    public private(set) var destroyed: UInt256 = 0
    private var senders: [Address] = []
    private var accesses: AccessRecorder = AccessRecorder()

    /// - Parameter blobGasLimit: EIP-4844; zero where there are no blobs.
    public init(
        in block: BlockEnvironment, policy: TransactionPolicy, natives: NativeContracts = .none,
        blobGasLimit: Gas = 0, on state: State
    ) {
        self.block = block
        self.policy = policy
        self.natives = natives
        self.blobGasLimit = blobGasLimit
        gasCapacity = block.gasLimit
        journal = Journal(state)
    }

    /// Makes room for so many transfers at once: megabytes that grow step by step are copied into fresh pages each time.
    mutating func reserve(transactions count: Int) {
        receipts.reserveCapacity(count)
        senders.reserveCapacity(count)
        accesses.reserve(entries: 5 * count)
    }

    public var gasUsed: Gas { gas.used }

    /// Gas that is left for transactions.
    public var gasLeft: Gas { gasCapacity > gasUsed ? gasCapacity - gasUsed : 0 }

    /// Whether not even the cheapest transaction fits.
    public var isFull: Bool { gasLeft < block.fork.transactionGasMin }

    public mutating func nonce(of sender: Address) throws(State.Failure) -> UInt64 {
        try journal.peek(sender)?.nonce ?? 0
    }

    mutating func hasCode(_ account: Address) throws(State.Failure) -> Bool {
        try journal.peek(account)?.hasCode == true
    }

    // MARK: Steps of the chain

    /// What Osaka does before the first transaction: tells the beacon roots contract its root (EIP-4788), and from
    /// Prague on the history contract the parent's hash (EIP-2935).
    public mutating func open(parentHash: Hash32, beaconRoot: Hash32) throws(State.Failure) {
        let beacon = CallMessage.bySystem(to: SystemAddress.beaconRoots, beaconRoot.bytes)
        let history = CallMessage.bySystem(to: SystemAddress.history, parentHash.bytes)
        try open(with: block.fork >= .prague ? [beacon, history] : [beacon])
    }

    /// Makes the calls that begin a block.
    public mutating func open(with calls: [CallMessage]) throws(State.Failure) {
        for message in calls { try call(message) }
        note(at: 0)
    }

    /// A call by the chain itself (`CallMessage.bySystem`).
    ///
    /// - Returns: Nil where there is no contract at its target, so nothing was done.
    @discardableResult
    public mutating func call(_ message: CallMessage) throws(State.Failure) -> SystemCallResult? {
        guard case .call(let target) = message.target else { return nil }
        if natives[target] == nil {
            guard let account = try journal.peek(target), account.hasCode else { return nil }
        }
        let environment = Environment(
            block: block, origin: message.caller, gasPrice: block.baseFeePerGas, natives: natives)
        var message: CallMessage = message
        journal.prepare(systemCall: &message, in: block)
        let outcome = try journal.run(message, in: environment, on: machine)
        let effects = journal.closeTransaction()
        accesses.add(effects)
        return SystemCallResult(status: outcome.status, output: machine.output, logs: effects.logs)
    }

    // MARK: Transactions

    /// Runs one transaction that has passed `TransactionRules`.
    ///
    /// - Throws: `.invalid` before anything has changed, so that a proposer can leave the transaction out.
    @discardableResult
    public mutating func apply(
        _ transaction: Transaction, from sender: Address
    ) throws(ValidationFailure<State.Failure>) -> TransactionOutcome {
        let outcome = try run(transaction, from: sender)
        note(at: BlockAccessIndex(receipts.count))
        return outcome
    }

    /// The same, but for noting it in the access list.
    ///
    /// - Parameter alter: Changes what the block records of the transaction. Only an injected fault has one.
    package mutating func run(
        _ transaction: Transaction, from sender: Address, exempting exemptions: Set<BlockRule> = [],
        altering alter: ((inout TransactionOutcome) -> Void)? = nil
    ) throws(ValidationFailure<State.Failure>) -> TransactionOutcome {
        let context = TransactionContext(
            in: block, policy: policy, natives: natives, gasLeft: gas.executionLeft(of: gasCapacity),
            stateGasLeft: gas.stateLeft(of: gasCapacity),
            blobGasLeft: blobGasLimit > blobGasUsed ? blobGasLimit - blobGasUsed : 0, index: receipts.count,
            exemptions: exemptions)
        var outcome = try runTransaction(transaction, from: sender, in: context, journal: &journal, machine: machine)
        alter?(&outcome)
        accesses.add(outcome.effects)
        if policy.economy != nil { destroyed = destroyed &+ outcome.effects.loss(mayGain: policy.takesClaims) }
        gas.add(outcome)
        blobGasUsed = blobGasUsed.addingSaturating(outcome.blobGasUsed)
        senders.append(sender)
        receipts.append(
            Receipt(
                kind: transaction.kind, succeeded: outcome.succeeded, cumulativeGasUsed: gas.paid, logs: outcome.logs))
        if block.fork >= .amsterdam { accesses.add(.result(index: BlockAccessIndex(receipts.count), outcome.result)) }
        return outcome
    }

    /// Changes the state by no transaction and no call, as part of the step that is noted next.
    ///
    /// - Returns: What `change` did.
    package mutating func amend(
        _ change: (inout Journal<State>) throws(State.Failure) -> Void
    ) throws(State.Failure) -> TransactionEffects {
        try change(&journal)
        let effects = journal.closeTransaction()
        accesses.add(effects)
        return effects
    }

    /// Applies a block's overrides, as part of its opening.
    mutating func apply(_ cheats: BlockCheats, of header: Header) throws(State.Failure) {
        guard !cheats.overrides.isEmpty || cheats.parentRun > 0 else { return }
        let effects = try amend { (journal) throws(State.Failure) in try journal.apply(cheats, of: header) }
        if policy.economy != nil { destroyed = destroyed &+ effects.loss(mayGain: true) }
    }

    // MARK: The end

    /// Ends the block, and says what it did. No step may follow.
    public mutating func finish() -> BlockEffects {
        note(at: BlockAccessIndex(receipts.count + 1))
        return effects()
    }

    /// What was done up to now; of the access list, what was noted.
    package func effects() -> BlockEffects {
        BlockEffects(
            gasUsed: gasUsed, blobGasUsed: blobGasUsed, receipts: receipts, senders: senders,
            changes: journal.changes(), accessList: accesses.list, remarks: journal.remarks)
    }

    /// Notes in the access list what was done since the last note.
    package mutating func note(at index: BlockAccessIndex) {
        accesses.note(at: index) { journal.addedCode($0) }
    }
}

/// What a call by the chain itself led to.
public struct SystemCallResult: Sendable {
    public let status: Outcome.Status
    /// What it returned or reverted with.
    public let output: Bytes
    public let logs: [LogRecord]

    public var succeeded: Bool { status == .success }
}

/// What executing a block did, before the new state is summed up in a root.
public struct BlockEffects: Sendable {
    public let gasUsed: Gas
    public let blobGasUsed: Gas
    /// One a transaction.
    public let receipts: [Receipt]
    /// The sender of each transaction.
    public let senders: [Address]
    public let changes: StateChanges
    public let accessList: BlockAccessList
    public let remarks: [ContractRemark]
}
