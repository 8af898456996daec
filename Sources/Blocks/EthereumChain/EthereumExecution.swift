public import Chain
import Crypto
public import EVM
public import Primitives
public import Validation

/// What executing a block led to.
public struct EthereumBlockResult: Sendable {
    public let changes: StateChanges
    /// The tries after it.
    public let settlement: Settlement
    public let receipts: [Receipt]
    /// In the order of the transactions.
    public let senders: [Address]
    public let gasUsed: Gas
    let blobGasUsed: Gas
    /// Nil before Prague (EIP-7685).
    let requestsHash: Hash32?
    /// Nil before Amsterdam (EIP-7928).
    public internal(set) var accessList: BlockAccessList?

    /// Compares it with what the header says came of the block.
    ///
    /// - Throws: The first field that says something else.
    public func check(_ header: EthereumHeader) throws(EthereumFault) {
        try require(.gasUsed, header.gasUsed, is: gasUsed)
        try require(.blobGasUsed, header.blobGasUsed ?? 0, is: blobGasUsed)
        try require(.receiptsRoot, header.receiptsRoot, is: Receipt.root(of: receipts))
        let bloom = Receipt.bloom(of: receipts)
        try require(
            .logsBloom, header.logsBloom == bloom, expected: bloom.bytes.hex, found: header.logsBloom.bytes.hex)
        if let requestsHash { try require(.requestsHash, header.requestsHash ?? .zero, is: requestsHash) }
        try require(.stateRoot, header.stateRoot, is: settlement.stateRoot)
        guard let accessList else { return }
        try require(.blockAccessListHash, header.blockAccessListHash ?? .zero, is: accessList.ethereumHash)
    }
}

/// Checks `block` in full: its header against `parent`, its body against its header, and what executing it gives
/// against what the header says of it. What the beacon chain alone knows is not checked.
///
/// - Parameter ledger: The state after `parent`; it knows the hashes of the last 256 blocks (BLOCKHASH).
/// - Throws: `.invalid` names the first rule that the block breaks.
public func validate<Ledger: LedgerReader>(
    _ block: EthereumBlock, after parent: EthereumHeader, reading ledger: Ledger, under rules: EthereumRules,
    machine: Machine = Machine()
) throws(EthereumFailure<Ledger.Failure>) -> EthereumBlockResult {
    do throws(EthereumFault) {
        try checkHeader(block.header, after: parent, under: rules)
        try checkSize(of: block, under: rules)
        try checkContent(of: block)
    } catch {
        throw .invalid(error)
    }
    return try executeAndCheck(block, reading: ledger, under: rules, machine: machine)
}

/// Replays a block that others have sealed, which is taken on trust: header and body must fit together, and executing
/// it must give what the header says.
///
/// - Parameters:
///   - proposer: As in `execute`.
///   - ledger: The state after `parent`; it knows the hashes of the last 256 blocks (BLOCKHASH).
/// - Throws: `.invalid` names the first rule that the block breaks.
public func replay<Ledger: LedgerReader>(
    _ block: EthereumBlock, by proposer: Address? = nil, after parent: EthereumBlock, reading ledger: Ledger,
    under rules: EthereumRules, machine: Machine = Machine()
) throws(EthereumFailure<Ledger.Failure>) -> EthereumBlockResult {
    do throws(EthereumFault) {
        try checkSealed(block, after: parent.header, hash: parent.hash, under: rules)
        try checkContent(of: block)
    } catch {
        throw .invalid(error)
    }
    return try executeAndCheck(block, by: proposer, reading: ledger, under: rules, machine: machine)
}

/// Checks what a sealed header owes to its parent. From Cancun on that is what `validate` checks; of earlier blocks
/// neither seal nor difficulty, nor ommers against the chain.
///
/// - Parameter parentHash: The parent's, as its network computes it.
/// - Throws: The first rule that the block breaks.
public func checkSealed(
    _ block: EthereumBlock, after parent: EthereumHeader, hash parentHash: Hash32, under rules: EthereumRules
) throws(EthereumFault) {
    if rules.permissioned == nil, rules.phase(of: block.header).fork >= .cancun {
        try checkHeader(block.header, after: parent, under: rules)
        try checkSize(of: block, under: rules)
    } else {
        try checkEarlyHeader(block.header, after: parent, hash: parentHash, under: rules)
    }
}

private func executeAndCheck<Ledger: LedgerReader>(
    _ block: EthereumBlock, by proposer: Address? = nil, reading ledger: Ledger, under rules: EthereumRules,
    machine: Machine
) throws(EthereumFailure<Ledger.Failure>) -> EthereumBlockResult {
    let result = try execute(block, by: proposer, reading: ledger, under: rules, machine: machine)
    do throws(EthereumFault) {
        try result.check(block.header)
    } catch {
        throw .invalid(error)
    }
    return result
}

/// Executes a block, whatever its header says came of it.
///
/// - Parameters:
///   - proposer: Who is paid, where the rules of a permissioned network name nobody else; nil for the header's
///     beneficiary.
///   - known: Senders recovered before, in the order of the transactions. They are believed; nil is recovered here.
///   - ledger: The state after the parent; it knows the hashes of the last 256 blocks (BLOCKHASH).
/// - Throws: `.invalid` where a transaction cannot run, or a call fails that must not.
public func execute<Ledger: LedgerReader>(
    _ block: EthereumBlock, by proposer: Address? = nil, from known: [Address?] = [], reading ledger: Ledger,
    under rules: EthereumRules, machine: Machine = Machine()
) throws(EthereumFailure<Ledger.Failure>) -> EthereumBlockResult {
    var execution = EthereumExecution(block.header, by: proposer, under: rules, on: ledger, machine: machine)
    try execution.begin()
    for (index, transaction) in block.transactions.enumerated() {
        try execution.run(transaction, from: index < known.count ? known[index] : nil, at: index)
    }
    return try execution.finish(block)
}

private func checkSize(of block: EthereumBlock, under rules: EthereumRules) throws(EthereumFault) {
    guard rules.phase(of: block.header).fork >= .osaka else { return }
    try require(
        .blockSize, block.encodedBytes <= EthereumRules.blockBytesMax,
        expected: "at most \(EthereumRules.blockBytesMax) bytes", found: "\(block.encodedBytes)")
}

/// Checks that a block's content is what its header commits to. Where it is not, whoever sealed the header has nothing to
/// do with it.
public func checkContent(of block: EthereumBlock) throws(EthereumFault) {
    let header = block.header
    try require(.transactionsRoot, header.transactionsRoot, is: Block.transactionsRoot(of: block.transactions))
    var ommers = RLPEncoder()
    ommers.append(list: block.ommers)
    try require(.ommersHash, header.ommersHash, is: keccak256(ommers.bytes))
    try require(
        .withdrawalsRoot, header.withdrawalsRoot ?? .zero,
        is: block.withdrawals.map { Withdrawal.root(of: $0) } ?? .zero)
}

extension BlockEnvironment {
    /// What code sees in the block of an Ethereum chain that `header` begins. Before the merge PREVRANDAO is DIFFICULTY
    /// (EIP-4399).
    public init(_ header: EthereumHeader, under rules: EthereumRules) {
        let phase = rules.phase(of: header)
        self.init(
            fork: phase.fork, chainID: rules.chainID, number: header.number, timestamp: header.timestamp,
            beneficiary: header.beneficiary, gasLimit: header.gasLimit, baseFeePerGas: header.baseFee,
            prevRandao: phase.fork < .paris ? header.difficulty.hash : header.prevRandao,
            blobBaseFee: EthereumChain.blobBaseFee(excessBlobGas: header.excessBlobGas ?? 0, under: phase.blobs))
        slotNumber = header.slotNumber ?? 0
        guard let permissioned = rules.permissioned?[header] else { return }
        // Besu's larger contracts leave the initcode limit as it is; GoQuorum has none.
        if let longest = permissioned.codeBytesMax {
            (fixedInitCodeBytesMax, codeBytesMax) = (initCodeBytesMax, longest)
        }
        if permissioned.baseFee != .market { blobBaseFee = 0 }
        (feeRecipient, skippedTransfers) = (permissioned.beneficiary, permissioned.skippedTransfers)
        if permissioned.isBeneficiaryCoinbase, let paid = permissioned.beneficiary { beneficiary = paid }
    }
}

/// One block on its way through execution-specs' `apply_body`.
private struct EthereumExecution<Ledger: LedgerReader>: ~Copyable {
    private let header: EthereumHeader
    private let phase: EthereumRules.Phase
    private let rules: EthereumRules
    private let policy: TransactionPolicy
    private let exemptions: Set<BlockRule>
    private let permissioned: PermissionedRules?
    private let environment: BlockEnvironment
    private let machine: Machine
    private var journal: Journal<Ledger>
    private var gas: BlockGas = BlockGas()
    /// Nil before Amsterdam.
    private var accesses: AccessRecorder?
    private var blobGasUsed: Gas = 0
    private var receipts: [Receipt] = []
    private var senders: [Address] = []

    init(
        _ header: EthereumHeader, by proposer: Address?, under rules: EthereumRules, on ledger: Ledger,
        machine: Machine
    ) {
        self.header = header
        self.machine = machine
        phase = rules.phase(of: header)
        self.rules = rules
        permissioned = rules.permissioned?[header]
        var policy = TransactionPolicy.ethereum(phase.fork)
        if let gasMax = permissioned?.transactionGasMax {
            if phase.fork < .amsterdam { policy.gasMax = gasMax } else { policy.executionGasMax = gasMax }
        }
        self.policy = policy
        exemptions = permissioned?.allowsSendersWithCode == true ? [.senderNotEOA] : []
        var proposed = header
        if let proposer { proposed.beneficiary = proposer }
        environment = BlockEnvironment(proposed, under: rules)
        journal = Journal(ledger, fork: phase.fork)
        if phase.fork >= .amsterdam { accesses = AccessRecorder() }
    }

    /// Enters `steps` in the access list, under one index.
    private mutating func note(_ steps: [TransactionEffects], at index: Int) {
        accesses?.note(steps, at: index, in: journal)
    }

    mutating func begin() throws(EthereumFailure<Ledger.Failure>) {
        guard rules.systemCalls.recordsHistory else { return }
        var steps: [TransactionEffects] = []
        do throws(Ledger.Failure) {
            try journal.open(
                environment, parentHash: header.parentHash, beaconRoot: header.parentBeaconBlockRoot ?? .zero,
                on: machine, recording: { steps.append($0) })
        } catch {
            throw .unreadable(error)
        }
        note(steps, at: 0)
    }

    mutating func run(
        _ transaction: Transaction, from known: Address?, at index: Int
    ) throws(EthereumFailure<Ledger.Failure>) {
        if let permissioned, permissioned.hides(transaction) {
            return try runPrivately(transaction, from: known, under: permissioned, at: index)
        }
        let context = TransactionContext(
            in: environment, policy: policy, gasLeft: gas.executionLeft(of: header.gasLimit),
            stateGasLeft: gas.stateLeft(of: header.gasLimit),
            blobGasLeft: phase.blobs.max * GasSchedule.blob - blobGasUsed, index: index, exemptions: exemptions)
        let sender: Address
        let outcome: TransactionOutcome
        do throws(ValidationFailure<Ledger.Failure>) {
            (sender, outcome) = try journal.run(transaction, from: known, in: context, on: machine)
        } catch {
            throw EthereumFailure(error, at: index)
        }
        gas.add(outcome)
        note([outcome.effects], at: index + 1)
        blobGasUsed += outcome.blobGasUsed
        let logs = outcome.effects.logs.map { Log(address: $0.address, topics: $0.topics, data: $0.data) }
        try keep(transaction, from: sender, succeeded: outcome.succeeded, logs)
    }

    /// What everybody sees of a private transaction: its sender's nonce rises, and it may pay for its intrinsic gas.
    private mutating func runPrivately(
        _ transaction: Transaction, from known: Address?, under rules: PermissionedRules, at index: Int
    ) throws(EthereumFailure<Ledger.Failure>) {
        let sender: Address
        do throws(TransactionError) {
            if let known { sender = known } else { sender = try rules.sender(of: transaction) }
        } catch {
            throw .invalid(
                EthereumFault(.transaction, expected: "a signature", found: "\(error)", transactionIndex: index))
        }
        var account: Account
        do throws(Ledger.Failure) {
            account = try journal.peek(sender) ?? Account()
        } catch {
            throw .unreadable(error)
        }
        guard account.nonce == transaction.nonce, account.nonce < .max else {
            throw .invalid(
                EthereumFault(
                    .transaction, expected: "nonce: \(account.nonce)", found: "\(transaction.nonce)",
                    transactionIndex: index))
        }
        let price = rules.chargesPrivateTransactions ? transaction.maxFeePerGas : 0
        let fee = price.saturatingTimes(transaction.intrinsicGas(at: phase.fork, from: sender))
        guard fee <= account.balance else {
            throw .invalid(
                EthereumFault(
                    .transaction, expected: "balance: at least \(fee) wei", found: "\(account.balance) wei",
                    transactionIndex: index))
        }
        account.nonce += 1
        account.balance = account.balance - fee
        do throws(Ledger.Failure) {
            try journal.setAccount(sender, to: account)
            if !fee.isZero { try journal.credit(payee, fee) }
        } catch {
            throw .unreadable(error)
        }
        note([journal.closeTransaction()], at: index + 1)
        try keep(transaction, from: sender, succeeded: true, [])
    }

    private mutating func keep(
        _ transaction: Transaction, from sender: Address, succeeded: Bool, _ logs: [Log]
    ) throws(EthereumFailure<Ledger.Failure>) {
        senders.append(sender)
        receipts.append(
            Receipt(
                kind: transaction.kind, succeeded: succeeded, cumulativeGasUsed: gas.paid, logs: logs,
                stateRoot: try intermediateRoot()))
    }

    /// What a receipt from before Byzantium commits to in place of the status (EIP-658).
    private func intermediateRoot() throws(EthereumFailure<Ledger.Failure>) -> Hash32? {
        guard phase.fork < .byzantium else { return nil }
        return try settled().settlement.stateRoot
    }

    private func settled() throws(EthereumFailure<Ledger.Failure>) -> (changes: StateChanges, settlement: Settlement) {
        do throws(Ledger.Failure) {
            return try settleBlock(journal.changes(), on: journal.state)
        } catch {
            throw .unreadable(error)
        }
    }

    mutating func finish(_ block: EthereumBlock) throws(EthereumFailure<Ledger.Failure>) -> EthereumBlockResult {
        var steps: [TransactionEffects] = []
        let requestsHash = try journal.close(
            block, in: environment, after: receipts, under: rules,
            rewards: permissioned.flatMap { BlockReward.agreed($0, to: payee) }, on: machine,
            recording: { steps.append($0) })
        note(steps, at: receipts.count + 1)
        let accessList: BlockAccessList? = accesses?.list
        let itemsMax: Gas = header.gasLimit / BlockAccessList.gasPerItem
        if let count = accessList?.itemCount, count > itemsMax {
            throw .invalid(
                EthereumFault(
                    .blockAccessListSize, expected: "at most \(itemsMax) accounts and slots", found: "\(count)"))
        }
        // A client that collects no requests may leave their hash out of the header.
        let hasRequests = rules.systemCalls.collectsRequests || header.requestsHash != nil
        let (changes, settlement) = try settled()
        return EthereumBlockResult(
            changes: changes, settlement: settlement, receipts: receipts, senders: senders, gasUsed: gas.used,
            blobGasUsed: blobGasUsed, requestsHash: hasRequests ? requestsHash : nil, accessList: accessList)
    }

    /// Who receives fees and reward.
    private var payee: Address { environment.feeRecipient ?? environment.beneficiary }
}

extension EthereumFailure {
    /// What running the transaction at `index` failed for.
    fileprivate init(_ failure: ValidationFailure<Unreadable>, at index: Int) {
        switch failure {
        case .invalid(let fault):
            self = .invalid(
                EthereumFault(
                    .transaction, expected: "\(fault.rule.rawValue): \(fault.expected)", found: fault.found,
                    transactionIndex: index))
        case .unreadable(let failure): self = .unreadable(failure)
        }
    }
}
