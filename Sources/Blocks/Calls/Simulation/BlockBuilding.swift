public import Chain
import EVM
public import EthereumChain
public import Primitives
import Validation

/// A block that was built, and what it is worth to whom it pays.
public struct BuiltBlock: Sendable {
    public let block: EthereumBlock
    /// Wei, in tips.
    public let value: UInt256
    public let requests: [Bytes]
    /// Nil before Amsterdam.
    public let accessList: BlockAccessList?
}

/// Why a transaction cannot be in a block that is built.
public enum BuildingObstacle: Error, Equatable, Sendable {
    case malformed(TransactionError)
    /// The payload would have to bring its blobs along, which are not kept.
    case blobs
    /// The rules of blocks refuse it, with both values.
    case invalid(expected: String, found: String)
}

/// An Ethereum block on its way.
public struct BlockBuilding {
    private var header: EthereumHeader
    private let state: CallState
    private let rules: EthereumRules
    private let machine = Machine()
    private var transactions: [Transaction] = []
    private var receipts: [Receipt] = []
    private var value: UInt256 = 0
    private var gas: BlockGas = BlockGas()
    /// Nil before Amsterdam.
    private var accesses: AccessRecorder?

    /// - Parameter header: As far as it is known before the block runs.
    public init(_ header: EthereumHeader, on state: CallState, under rules: EthereumRules) {
        (self.header, self.state, self.rules) = (header, state, rules)
    }

    /// - Parameters:
    ///   - envelopes: All of them, or there is no block.
    ///   - waiting: What the block is made of where none are given: the transactions of each sender, by nonce.
    public mutating func run(
        _ envelopes: [Bytes]?, orBest waiting: [[Transaction]], withdrawals: [Withdrawal]?
    ) throws(CallError) -> BuiltBlock {
        let block = BlockEnvironment(header, under: rules)
        var journal = Journal(state, fork: block.fork)
        let (parentHash, beaconRoot) = (header.parentHash, header.parentBeaconBlockRoot ?? .zero)
        if block.fork >= .amsterdam { accesses = AccessRecorder() }
        var opening: [TransactionEffects] = []
        try reading { () throws(CallState.Failure) in
            try journal.open(block, parentHash: parentHash, beaconRoot: beaconRoot, on: machine) { opening.append($0) }
        }
        accesses?.note(opening, at: 0, in: journal)
        if let envelopes {
            try run(all: envelopes, in: block, on: &journal)
        } else {
            try run(best: waiting, in: block, on: &journal)
        }
        let requests: [Bytes]
        var closing: [TransactionEffects] = []
        do throws(EthereumFailure<CallState.Failure>) {
            let body = EthereumBlock(header: header, transactions: [], withdrawals: withdrawals ?? [])
            requests = try journal.finish(
                body, in: block, after: receipts, under: rules, on: machine, recording: { closing.append($0) })
        } catch {
            switch error {
            case .invalid(let fault): throw .invalid(expected: fault.expected, found: fault.found)
            case .unreadable(let failure): throw CallError(failure)
            }
        }
        accesses?.note(closing, at: transactions.count + 1, in: journal)
        let accessList: BlockAccessList? = accesses?.list
        header.blockAccessListHash = accessList?.ethereumHash
        header.gasUsed = gas.used
        state.suppose(journal.changes())
        header.stateRoot = try reading { () throws(CallState.Failure) in try state.stateRoot() }
        header.transactionsRoot = Block.transactionsRoot(of: transactions)
        header.receiptsRoot = Receipt.root(of: receipts)
        header.logsBloom = Receipt.bloom(of: receipts)
        header.withdrawalsRoot = Withdrawal.root(of: withdrawals ?? [])
        if header.requestsHash != nil { header.requestsHash = executionRequestsHash(of: requests) }
        return BuiltBlock(
            block: EthereumBlock(header: header, transactions: transactions, withdrawals: withdrawals ?? []),
            value: value, requests: requests, accessList: accessList)
    }

    /// All or none.
    private mutating func run(
        all envelopes: [Bytes], in block: BlockEnvironment, on journal: inout Journal<CallState>
    ) throws(CallError) {
        for (index, envelope) in envelopes.enumerated() {
            let transaction: Transaction
            do throws(TransactionError) {
                transaction = try Transaction(pooled: envelope)
            } catch {
                throw .unbuildable(index: index, .malformed(error))
            }
            if let obstacle = try run(transaction, in: block, on: &journal) {
                throw .unbuildable(index: index, obstacle)
            }
        }
    }

    /// What pays most comes first; what cannot run leaves out what follows it of its sender.
    ///
    /// - Parameter senders: The transactions of each, by nonce.
    private mutating func run(
        best senders: [[Transaction]], in block: BlockEnvironment, on journal: inout Journal<CallState>
    ) throws(CallError) {
        var queues = senders.map { $0[...] }.filter { !$0.isEmpty }
        func tip(_ queue: ArraySlice<Transaction>) -> UInt256 { queue.first?.tip(baseFee: block.baseFeePerGas) ?? 0 }
        while let best = queues.indices.max(by: { tip(queues[$0]) < tip(queues[$1]) }) {
            let transaction = queues[best].removeFirst()
            let obstacle = try run(transaction, in: block, on: &journal)
            if obstacle != nil || queues[best].isEmpty { queues.remove(at: best) }
        }
    }

    /// - Returns: Why the transaction cannot be in the block here; nothing has come of it then.
    private mutating func run(
        _ transaction: Transaction, in block: BlockEnvironment, on journal: inout Journal<CallState>
    ) throws(CallError) -> BuildingObstacle? {
        guard transaction.kind != .blob else { return .blobs }
        let blobGasLimit = rules.phase(of: header).blobs.max * GasSchedule.blob
        let context = TransactionContext(
            in: block, policy: .ethereum(block.fork), gasLeft: gas.executionLeft(of: header.gasLimit),
            stateGasLeft: gas.stateLeft(of: header.gasLimit),
            blobGasLeft: blobGasLimit - (header.blobGasUsed ?? 0), index: transactions.count)
        let outcome: TransactionOutcome
        do throws(ValidationFailure<CallState.Failure>) {
            outcome = try journal.run(transaction, in: context, on: machine).outcome
        } catch {
            switch error {
            case .invalid(let fault): return .invalid(expected: fault.expected, found: fault.found)
            case .unreadable(let failure): throw CallError(failure)
            }
        }
        gas.add(outcome)
        accesses?.note([outcome.effects], at: transactions.count + 1, in: journal)
        header.blobGasUsed = (header.blobGasUsed ?? 0) + outcome.blobGasUsed
        value = value &+ transaction.tip(baseFee: header.baseFee) &* UInt256(outcome.gasUsed)
        transactions.append(transaction)
        receipts.append(
            Receipt(
                kind: transaction.kind, succeeded: outcome.succeeded, cumulativeGasUsed: gas.paid,
                logs: outcome.effects.logs.map { Log($0) }))
        return nil
    }
}
