import Chain
import Crypto
public import EVM
public import EthereumChain
public import Primitives
import Validation

/// What came of a call.
struct CallResult {
    let outcome: TransactionOutcome
    /// What it returned, reverted with, or created.
    let output: Bytes
}

/// A transaction that nobody signed, on the state of a block: run once to see what comes of it, several times
/// to find its gas limit or its access list. It leaves nothing behind.
///
/// It runs as in that block, with the state that the block left, but for what the caller wants supposed instead.
/// Where no price is named the base fee is zero for it too, so that nobody has to own anything to ask.
public struct CallRun {
    public private(set) var request: CallRequest
    public let state: CallState
    /// The header of the block, with what is supposed of it.
    public let header: EthereumHeader
    /// What runs, but for its gas limit.
    private(set) var content: Transaction.Content
    private var context: TransactionContext
    /// What a transaction could spend on execution, from Amsterdam on. A call is not bound by it.
    private let executionGasMax: Gas?
    private let machine = Machine()

    /// - Parameters:
    ///   - height: Of the block in which it runs.
    ///   - limit: For all runs together.
    ///   - earlier: The state that earlier messages have left, in place of the state after the block.
    public init(
        _ request: CallRequest, at height: Height, supposing overrides: StateOverrides = .none,
        block blockOverrides: BlockOverrides = .none, on chain: any StateHistory, under profile: ChainProfile,
        within limit: TimeLimit, continuing earlier: CallState? = nil
    ) throws(CallError) {
        self.request = request
        let state = earlier ?? CallState(chain, at: height, within: limit)
        self.state = state
        state.blockHashOverrides = blockOverrides.blockHashes
        let header = blockOverrides.applied(to: try chain.existingHeader(at: height))
        self.header = header
        var content = try request.content(
            on: profile.chainID, takingBlobs: profile.blobGasMax(at: header.timestamp) > 0)
        var block = profile.environment(of: header)
        if let blobBaseFee = blockOverrides.blobBaseFee { block.blobBaseFee = blobBaseFee }
        if content.isUnpriced { block.baseFeePerGas = 0 }
        if content.maxFeePerBlobGas.isZero { block.blobBaseFee = content.kind == .blob ? 0 : block.blobBaseFee }
        var natives = profile.natives
        let moves = try overrides.apply(to: state, at: block.fork, natives: &natives)
        // A call may come from any account at any time: its nonce is whatever the account's is.
        content.nonce = try reading { () throws(CallState.Failure) in try state.account(request.from) }?.nonce ?? 0
        self.content = content
        var context = TransactionContext(
            in: block, policy: profile.policy(of: header), natives: natives, gasLeft: .max, blobGasLeft: .max,
            // Also a contract, and an account with any key, may be asked what it would do.
            precompileMoves: moves, exemptions: [.senderNotEOA, .senderKey, .senderShard])
        context.supposedFeePayer = request.feePayer
        executionGasMax = context.policy.executionGasMax
        context.policy.executionGasMax = nil
        self.context = context
    }

    /// The same call with the execution gas of a transaction: the rest of its limit pays only for new state (EIP-8037).
    package var asTransaction: CallRun {
        var run: CallRun = self
        run.context.policy.executionGasMax = executionGasMax
        return run
    }

    /// The same call with another access list.
    init(_ other: CallRun, accessList: [AccessListEntry]) {
        var content = other.content
        content.accessList = accessList
        (request, state, header, self.content) = (other.request, other.state, other.header, content)
        context = other.context
        executionGasMax = other.executionGasMax
    }

    /// Gives a call that names only a tip a fee cap of that tip plus this many base fees.
    public mutating func deriveFeeCap(baseFees: UInt64) {
        request = request.derivingFeeCap(from: header.baseFee, times: baseFees)
        content.maxFeePerGas = request.content.maxFeePerGas
    }

    /// Lowers `gas` to what the sender can pay for.
    public func limitedToBalance(_ gas: Gas) throws(CallError) -> Gas {
        content.maxFeePerGas.isZero ? gas : content.limiting(gas, toBalance: try balance(), at: fork)
    }

    /// Adds the fee for `gas` to the sender's balance, as Kaia does for calls. Buying the gas takes it away again, so
    /// contracts see the balance that the sender really has.
    public mutating func lendFee(for gas: Gas) throws(CallError) {
        let (cap, tip, baseFee) = (content.maxFeePerGas, content.maxPriorityFeePerGas, context.block.baseFeePerGas)
        // Fees that are not valid remain an obstacle.
        guard !content.isUnpriced, cap >= tip, cap >= baseFee else { return }
        // The balance must cover the cap, so the cap is lowered to the price that is paid.
        content.maxFeePerGas = baseFee + min(tip, cap - baseFee)
        let fee = content.maxFeePerGas.multipliedReportingOverflow(by: UInt256(gas))
        try lend(fee.overflow ? .max : fee.partialValue)
    }

    /// The same, and the call's value too: for a call that names no sender.
    public mutating func lendValue(andFeeFor gas: Gas) throws(CallError) {
        try lendFee(for: gas)
        if !content.value.isZero { try lend(content.value) }
    }

    private func lend(_ amount: UInt256) throws(CallError) {
        var account: Account = try sender() ?? Account()
        let sum = account.balance.addingReportingOverflow(amount)
        account.balance = sum.overflow ? .max : sum.partialValue
        state.suppose(account, at: request.from)
    }

    /// The rules that it runs by.
    public var fork: Fork { context.block.fork }

    /// Why the call cannot begin with `gas`; nil where it can.
    public func obstacle(gas: Gas) throws(CallError) -> CallObstacle? {
        var content = content
        content.gasLimit = gas
        return content.obstacle(
            from: request.from, try sender(), in: context.block, under: context.policy, isValidated: false)
    }

    private func sender() throws(CallError) -> Account? {
        try reading { () throws(CallState.Failure) in try state.account(request.from) }
    }

    func balance() throws(CallError) -> UInt256 { try sender()?.balance ?? 0 }

    /// Whether it moves value to an account that runs nothing, and no more.
    func isPlainTransfer() throws(CallError) -> Bool {
        guard let to = content.to, content.data.isEmpty else { return false }
        return try reading { () throws(CallState.Failure) in try state.account(to) }?.hasCode != true
    }

    /// What the call returns where it has `gas`.
    ///
    /// - Throws: `.obstacle` where it cannot begin, `.failed` where it does not succeed.
    public func answer(gas: Gas) throws(CallError) -> Bytes {
        if let obstacle = try obstacle(gas: gas) { throw .obstacle(obstacle, gas: gas) }
        let result = try run(gas: gas)
        if let failure = try failure(of: result, gas: gas) { throw .failed(failure) }
        return result.output
    }

    /// Runs the call with `gas`, which `obstacle(gas:)` has nothing against.
    func run(gas: Gas) throws(CallError) -> CallResult {
        try carryOut(gas: gas) { (transaction, journal) throws(ValidationFailure<CallState.Failure>) in
            try runTransaction(
                transaction, from: request.from, in: context, journal: &journal, machine: machine)
        }
    }

    /// The same under the eyes of `tracer`.
    func run(gas: Gas, tracer: inout some Tracer) throws(CallError) -> CallResult {
        try carryOut(gas: gas) { (transaction, journal) throws(ValidationFailure<CallState.Failure>) in
            try runTransaction(
                transaction, from: request.from, in: context, journal: &journal, machine: machine, tracer: &tracer)
        }
    }

    /// The call with `gas`, for whoever runs it elsewhere.
    public func message(gas: Gas) -> TracedMessage {
        var content = content
        content.gasLimit = gas
        return TracedMessage(
            transaction: Transaction(content, signature: .nobodys), sender: request.from, context: context)
    }

    private func carryOut(
        gas: Gas,
        _ run: (Transaction, inout Journal<CallState>) throws(ValidationFailure<CallState.Failure>) ->
            TransactionOutcome
    ) throws(CallError) -> CallResult {
        var content = content
        content.gasLimit = gas
        let transaction = Transaction(content, signature: .nobodys)
        var journal = Journal(state, fork: context.block.fork)
        do throws(ValidationFailure<CallState.Failure>) {
            return CallResult(outcome: try run(transaction, &journal), output: machine.output)
        } catch {
            throw CallError(error)
        }
    }
}

extension AccountSignature {
    /// The sender of a call is named, and a signature is not looked at.
    static let nobodys = AccountSignature(r: 0, s: 0, yParity: false)
}

extension StateHistory {
    func existingHeader(at height: Height) throws(CallError) -> EthereumHeader {
        let found: EthereumHeader?
        do {
            found = try header(at: height)
        } catch {
            throw .chain(error)
        }
        guard let found else { throw .noBlock(height) }
        return found
    }
}
