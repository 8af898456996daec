public import Chain
public import EVM
import EthereumChain
import Primitives
import Trie
import Validation

/// One block of a simulation on its way: the chain's own calls, the caller's, and what closes a block.
struct SimulatedBlockRun: ~Copyable {
    /// What anvil gives all calls together. A call that names its gas may still have up to `gasMax`.
    private static let anvilGasBudget: Gas = 50_000_000

    private var header: EthereumHeader
    private let request: SimulationRequest.BlockRequest
    private let simulation: SimulationRequest
    private let profile: ChainProfile
    /// For all calls of the simulation together.
    private let gasMax: Gas
    private let state: CallState
    private let machine = Machine()
    private var block: BlockEnvironment
    /// What all calls of the simulation together may still use.
    private(set) var gasLeft: Gas
    /// Without those whose code the caller has replaced.
    private(set) var natives: NativeContracts
    private var gas: BlockGas = BlockGas()
    /// Nil before Amsterdam.
    private var accesses: AccessRecorder?
    private var blobGasUsed: Gas = 0
    private var receipts: [Receipt] = []
    private var calls: [SimulatedCall] = []

    private var followsAnvil: Bool { simulation.conventions == .anvil }
    /// From Amsterdam on, transfers have real logs (EIP-7708).
    private var tracesTransfers: Bool { simulation.tracesTransfers && block.fork < .amsterdam }

    private var policy: TransactionPolicy {
        var policy: TransactionPolicy = profile.policy(of: header)
        if !simulation.isValidated, !followsAnvil { policy.executionGasMax = nil }
        return policy
    }

    init(
        _ header: EthereumHeader, _ request: SimulationRequest.BlockRequest, _ simulation: SimulationRequest,
        on state: CallState, under profile: ChainProfile, natives: NativeContracts, gasLeft: Gas, gasMax: Gas
    ) {
        (self.header, self.request, self.simulation, self.state) = (header, request, simulation, state)
        (self.profile, self.natives, self.gasLeft, self.gasMax) = (profile, natives, gasLeft, gasMax)
        block = profile.environment(of: header)
        if block.fork >= .amsterdam { accesses = AccessRecorder() }
        if let blobBaseFee = request.overrides.blobBaseFee { block.blobBaseFee = blobBaseFee }
        // Before the merge, the opcode of PREVRANDAO is DIFFICULTY (EIP-4399).
        if case .own = profile.rules, block.fork < .paris { block.prevRandao = header.difficulty.hash }
    }

    mutating func run() throws(CallError) -> SimulatedBlock {
        let overrides: StateOverrides = request.stateOverrides.following(simulation.conventions)
        let moves: PrecompileMoves = try overrides.apply(to: state, at: block.fork, natives: &natives)
        state.blockHashOverrides = request.overrides.blockHashes
        var journal = Journal(state, fork: block.fork)
        note(try open(&journal), at: 0, in: journal)
        for call in request.calls { calls.append(try run(call, on: &journal, moves)) }
        let withdrawals = header.withdrawalsRoot == nil ? nil : request.overrides.withdrawals ?? []
        note(try close(&journal, paying: withdrawals ?? []), at: calls.count + 1, in: journal)
        header.blockAccessListHash = accesses?.list.ethereumHash
        state.suppose(journal.changes())
        header.stateRoot = try reading { () throws(CallState.Failure) in try state.stateRoot() }
        header.gasUsed = gas.used
        if header.blobGasUsed != nil { header.blobGasUsed = blobGasUsed }
        header.transactionsRoot = MerkleTrie.orderedRoot(calls.map(\.transaction.envelope))
        header.receiptsRoot = Receipt.root(of: receipts)
        header.logsBloom = Receipt.bloom(of: receipts)
        if let withdrawals { header.withdrawalsRoot = Withdrawal.root(of: withdrawals) }
        return SimulatedBlock(
            header: header, calls: calls, withdrawals: withdrawals, blobBaseFee: block.blobBaseFee)
    }

    private mutating func note(_ steps: [TransactionEffects], at index: Int, in journal: borrowing Journal<CallState>) {
        accesses?.note(steps, at: index, in: journal)
    }

    // MARK: What a block does by itself

    /// - Returns: What each step has read and written.
    private func open(_ journal: inout Journal<CallState>) throws(CallError) -> [TransactionEffects] {
        var steps: [TransactionEffects] = []
        try reading { () throws(CallState.Failure) in
            try state.checkTime()
            try journal.open(
                block, parentHash: header.parentHash, beaconRoot: header.parentBeaconBlockRoot ?? .zero, on: machine,
                recording: { steps.append($0) })
            // A council stores block hashes before Prague too. Without a reward, nothing else sets the roots apart.
            // Before Cancun, an empty simulated block keeps its parent's root instead, as in anvil.
            guard followsAnvil, block.fork == .cancun, case .own(let chain) = profile.rules,
                chain.rules.blockReward.isZero
            else { return }
            let environment = Environment(block: block, origin: SystemAddress.caller, gasPrice: 0, natives: natives)
            _ = try journal.run(
                .bySystem(to: SystemAddress.history, header.parentHash.bytes), in: environment, on: machine)
            _ = journal.closeTransaction()
        }
        return steps
    }

    /// - Returns: What each step has read and written.
    private mutating func close(
        _ journal: inout Journal<CallState>, paying withdrawals: [Withdrawal]
    ) throws(CallError) -> [TransactionEffects] {
        var steps: [TransactionEffects] = []
        try reading { () throws(CallState.Failure) in try state.checkTime() }
        switch profile.rules {
        case .ethereum(let rules):
            do throws(EthereumFailure<CallState.Failure>) {
                let body = EthereumBlock(header: header, transactions: [], withdrawals: withdrawals)
                header.requestsHash = try journal.close(
                    body, in: block, after: receipts, under: rules, on: machine, recording: { steps.append($0) })
            } catch {
                switch error {
                case .invalid(let fault): throw .invalid(expected: fault.expected, found: fault.found)
                case .unreadable(let failure): throw CallError(failure)
                }
            }
        case .own(let chain):
            // A fork would have to fetch the request contracts, which fails offline.
            if followsAnvil, block.fork >= .prague, chain.fork == nil {
                header.requestsHash = executionRequestsHash(of: try requests(on: &journal, recording: &steps))
            }
            // This chain has calls of its own, such as to divide the reward.
            // anvil has no block reward. An economy still needs that call, because it pays out the fees.
            let paysReward: Bool = !followsAnvil || chain.rules.economy != nil
            try reading { () throws(CallState.Failure) in
                for withdrawal in withdrawals { try journal.credit(withdrawal.address, withdrawal.amountInWei) }
                steps.append(journal.closeTransaction())
                for message in chain.closing(block, 0)
                where paysReward || message.target != .call(SystemAddress.rewards) {
                    let environment = Environment(
                        block: block, origin: message.caller, gasPrice: block.baseFeePerGas, natives: natives)
                    _ = try journal.run(message, in: environment, on: machine)
                    steps.append(journal.closeTransaction())
                }
            }
        }
        return steps
    }

    /// The block's deposits and the requests of its contracts (EIP-7685), each after its type.
    private func requests(
        on journal: inout Journal<CallState>, recording steps: inout [TransactionEffects]
    ) throws(CallError) -> [Bytes] {
        var byType: [Bytes]
        do { byType = [try ExecutionRequests.deposits(in: receipts, to: ExecutionRequests.depositContract)] } catch {
            throw .invalid(expected: error.expected, found: error.found)
        }
        let environment = Environment(block: block, origin: SystemAddress.caller, gasPrice: 0, natives: natives)
        for (_, contract) in SystemCallRules().requestContracts(at: block.fork) {
            let outcome: Outcome = try reading { () throws(CallState.Failure) in
                try journal.run(.bySystem(to: contract, []), in: environment, on: machine)
            }
            steps.append(journal.closeTransaction())
            if let failure = CallFailure(outcome.status, output: machine.output, at: nil) {
                throw .simulation(.requestContractFailed(contract, failure))
            }
            byType.append(machine.output)
        }
        return byType.enumerated().filter { !$0.element.isEmpty }.map { [UInt8($0.offset)] + $0.element }
    }

    // MARK: Calls

    private mutating func run(
        _ call: CallRequest, on journal: inout Journal<CallState>, _ moves: PrecompileMoves
    ) throws(CallError) -> SimulatedCall {
        let sender = call.from
        let account = try reading { () throws(CallState.Failure) in
            try state.checkTime()
            return try journal.peek(sender)
        }
        let content = try content(of: call, from: account)
        // A nonce never wraps (EIP-2681). With validation, `obstacle` reports a wrong nonce first.
        guard simulation.isValidated || account?.nonce != .max else {
            throw .simulation(.obstacle(CallObstacle(sender: sender, reason: .nonceMax), gas: content.gasLimit))
        }
        var (checked, block) = (block, block)
        if followsAnvil, !simulation.isValidated {
            // Any gas price is accepted, and blobs without a price are free.
            checked.baseFeePerGas = 0
            if content.kind == .blob, content.maxFeePerBlobGas.isZero { block.blobBaseFee = 0 }
        }
        let obstacle = content.obstacle(
            from: sender, account, in: checked, under: policy, isValidated: simulation.isValidated)
        if let obstacle { throw .simulation(.obstacle(obstacle, gas: content.gasLimit)) }
        // Without validation the sender's nonce counts, whatever the call names.
        var executed = content
        executed.nonce = account?.nonce ?? 0
        var context = TransactionContext(
            in: block, policy: policy, natives: natives, gasLeft: .max, blobGasLeft: .max,
            index: calls.count, precompileMoves: moves, logsTransfers: tracesTransfers,
            exemptions: [.senderNotEOA, .senderKey, .senderShard])
        context.supposedFeePayer = call.feePayer
        var tracer: LastOpcode = LastOpcode()
        let outcome: TransactionOutcome
        do throws(ValidationFailure<CallState.Failure>) {
            outcome = try runTransaction(
                Transaction(executed, signature: .nobodys), from: sender, in: context, journal: &journal,
                machine: machine, tracer: &tracer)
        } catch {
            throw CallError(error)
        }
        gas.add(outcome)
        note([outcome.effects], at: calls.count + 1, in: journal)
        blobGasUsed += outcome.blobGasUsed
        gasLeft -= outcome.gasUsed
        receipts.append(try receipt(of: outcome, content.kind, on: journal))
        return SimulatedCall(
            sender: sender, transaction: UnsignedTransaction(content),
            output: outcome.succeeded ? machine.output : [], logs: outcome.effects.logs, gasUsed: outcome.gasUsed,
            peakGasUsed: outcome.peakGasUsed,
            failure: CallFailure(outcome.status, output: machine.output, at: tracer.point))
    }

    /// The transaction that `call` becomes: with its sender's nonce and all gas that is left, where it names none.
    private func content(of call: CallRequest, from account: Account?) throws(CallError) -> Transaction.Content {
        let call: CallRequest = followsAnvil ? call.derivingFeeCap(from: block.baseFeePerGas) : call
        var content = try call.content(
            on: profile.chainID,
            takingBlobs: followsAnvil ? block.fork >= .cancun : profile.blobGasMax(at: header.timestamp) > 0)
        content.kind = call.kind(unpriced: .dynamicFee)
        content.nonce = call.nonce ?? account?.nonce ?? 0
        let executionLeft: Gas = self.gas.executionLeft(of: header.gasLimit)
        let stateLeft: Gas = self.gas.stateLeft(of: header.gasLimit)
        // What a gas limit has above the cap on execution needs room only among the state gas (EIP-8037).
        let blockGasLeft: Gas =
            executionLeft >= policy.executionGasMax ?? .max ? stateLeft : min(executionLeft, stateLeft)
        let used: Gas = gasMax - gasLeft
        let budget: Gas = followsAnvil && used < Self.anvilGasBudget ? Self.anvilGasBudget - used : .max
        let gas = call.gas ?? min(followsAnvil ? executionLeft : .max, blockGasLeft, budget)
        guard gas <= blockGasLeft else {
            throw .simulation(.blockIsFull(used: self.gas.used, limit: header.gasLimit))
        }
        guard gasLeft > 0 else {
            throw .simulation(.gasIsSpent(limit: gasMax))
        }
        content.gasLimit = min(gas, gasLeft)
        return content
    }

    /// What a receipt tells: transfers are in no real one. Before Byzantium it names the state (EIP-658).
    private func receipt(
        of outcome: TransactionOutcome, _ kind: Transaction.Kind, on journal: borrowing Journal<CallState>
    ) throws(CallError) -> Receipt {
        var stateRoot: Hash32?
        if block.fork < .byzantium {
            state.suppose(journal.changes())
            stateRoot = try reading { () throws(CallState.Failure) in try state.stateRoot() }
        }
        return Receipt(
            kind: kind, succeeded: outcome.succeeded, cumulativeGasUsed: gas.paid,
            logs: outcome.effects.logs.filter { !$0.isTransfer }.map { Log($0) }, stateRoot: stateRoot)
    }
}

extension Log {
    public init(_ record: LogRecord) {
        self.init(address: record.address, topics: record.topics, data: record.data)
    }
}
