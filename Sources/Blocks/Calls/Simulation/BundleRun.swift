public import Chain
import EVM
import EthereumChain
public import Primitives
import Validation

/// The result of one call or transaction of a bundle.
public struct BundleStep: Sendable {
    /// The return data, or the revert data.
    public let output: Bytes
    public let failure: CallFailure?
    public let gasUsed: Gas
    /// The price per gas above the base fee.
    public let tip: UInt256
}

/// Runs calls or signed transactions one after another, each on the state that the previous one left. Unlike
/// `BlockSimulation` it builds no blocks, so there are no system calls, and numbers and times may have any order.
public struct BundleRun {
    private let state: CallState
    private let profile: ChainProfile
    private let natives: NativeContracts
    private let moves: PrecompileMoves
    private let gasMax: Gas
    private let machine = Machine()
    private var header: EthereumHeader
    private var blobBaseFee: UInt256?

    /// - Parameters:
    ///   - height: The block whose header and final state the first step sees.
    ///   - limit: The time for all steps together.
    ///   - gasMax: The gas limit of each step.
    ///   - earlier: The state inside that block, in place of its final state.
    public init(
        at height: Height, supposing overrides: StateOverrides, on chain: any StateHistory, under profile: ChainProfile,
        within limit: TimeLimit, gasMax: Gas, continuing earlier: CallState? = nil
    ) throws(CallError) {
        state = earlier ?? CallState(chain, at: height, within: limit)
        header = try chain.existingHeader(at: height)
        var natives: NativeContracts = profile.natives
        moves = try overrides.apply(to: state, at: profile.fork(of: header), natives: &natives)
        (self.profile, self.natives, self.gasMax) = (profile, natives, gasMax)
    }

    /// Changes the block for all later steps.
    public mutating func apply(_ overrides: BlockOverrides) {
        header = overrides.applied(to: header)
        blobBaseFee = overrides.blobBaseFee ?? blobBaseFee
        state.blockHashOverrides.merge(overrides.blockHashes) { $1 }
    }

    /// Moves to the next block number. The number and the time stop at their maximum.
    public mutating func advance(seconds: UInt64) {
        header.number += min(1, .max - header.number)
        header.timestamp += min(seconds, .max - header.timestamp)
    }

    public func coinbaseBalance() throws(CallError) -> UInt256 { try account(header.beneficiary)?.balance ?? 0 }

    /// Runs an unsigned call with its sender's current nonce. If it names no price, the base fee is zero.
    public func run(_ call: CallRequest) throws(CallError) -> BundleStep {
        var content: Transaction.Content = try call.derivingFeeCap(from: header.baseFee).content(
            on: profile.chainID, takingBlobs: profile.blobGasMax(at: header.timestamp) > 0)
        let sender: Account = try account(call.from) ?? Account()
        var context: TransactionContext = context()
        content.nonce = sender.nonce
        let gas: Gas = call.gas ?? content.limiting(header.gasLimit, toBalance: sender.balance, at: context.block.fork)
        content.gasLimit = min(gas, gasMax)
        if content.isUnpriced { context.block.baseFeePerGas = 0 }
        if content.kind == .blob, content.maxFeePerBlobGas.isZero { context.block.blobBaseFee = 0 }
        (context.exemptions, context.supposedFeePayer) = ([.senderNotEOA, .senderKey, .senderShard], call.feePayer)
        context.policy.executionGasMax = nil
        try check(content, from: call.from, in: context, isValidated: false)
        return try execute(Transaction(content, signature: .nobodys), from: call.from, in: context)
    }

    /// Runs a signed transaction, which must be valid in the current block.
    public func run(_ transaction: Transaction, from sender: Address) throws(CallError) -> BundleStep {
        var context: TransactionContext = context()
        context.gasLeft = min(header.gasLimit, gasMax)
        context.stateGasLeft = context.gasLeft
        // Execution checks the balances of a sender and its fee payer.
        if transaction.feePayer == nil || transaction.maxFeePerGas < header.baseFee {
            try check(transaction.content, from: sender, in: context, isValidated: true)
        }
        return try execute(transaction, from: sender, in: context)
    }

    private func context() -> TransactionContext {
        var block: BlockEnvironment = profile.environment(of: header)
        if let blobBaseFee { block.blobBaseFee = blobBaseFee }
        return TransactionContext(
            in: block, policy: profile.policy(of: header), natives: natives, gasLeft: .max,
            blobGasLeft: profile.blobGasMax(at: header.timestamp), precompileMoves: moves)
    }

    private func account(_ address: Address) throws(CallError) -> Account? {
        try reading { () throws(CallState.Failure) in try state.account(address) }
    }

    private func check(
        _ content: Transaction.Content, from sender: Address, in context: TransactionContext, isValidated: Bool
    ) throws(CallError) {
        let obstacle: CallObstacle? = content.obstacle(
            from: sender, try account(sender), in: context.block, under: context.policy, isValidated: isValidated)
        if let obstacle { throw .obstacle(obstacle, gas: content.gasLimit) }
    }

    private func execute(
        _ transaction: Transaction, from sender: Address, in context: TransactionContext
    ) throws(CallError) -> BundleStep {
        try reading { () throws(CallState.Failure) in try state.checkTime() }
        var journal = Journal(state, fork: context.block.fork)
        let outcome: TransactionOutcome
        do throws(ValidationFailure<CallState.Failure>) {
            outcome = try runTransaction(transaction, from: sender, in: context, journal: &journal, machine: machine)
        } catch {
            throw CallError(error)
        }
        state.suppose(journal.changes())
        return BundleStep(
            output: machine.output, failure: CallFailure(outcome.status, output: machine.output, at: nil),
            gasUsed: outcome.gasUsed,
            tip: context.policy.waivesTips ? 0 : transaction.tip(baseFee: context.block.baseFeePerGas))
    }
}
