public import Chain
public import EVM
import EthereumChain
public import Primitives
public import Validation

/// A transaction, sent or only supposed, that is to run once.
public struct TracedMessage: Sendable {
    public let transaction: Transaction
    public let sender: Address
    public let context: TransactionContext
    /// Of the block that it is in; nil for one that nobody sent.
    public internal(set) var blockHash: Hash32?

    /// Whom it calls, or what it creates.
    var recipient: Address {
        transaction.to ?? createAddress(sender: sender, nonce: transaction.nonce)
    }

    /// The accounts that count although no opcode names them.
    var named: [Address] {
        [sender, transaction.feePayer ?? sender, context.block.beneficiary]
            + transaction.authorizations.compactMap { $0.recoverAuthority() }
    }
}

/// What came of one.
public struct TracedRun: Sendable {
    public let outcome: TransactionOutcome
    public let output: Bytes
}

/// Where messages run one after the other, watched or not.
public struct TraceStage: ~Copyable {
    private let state: CallState
    private var journal: Journal<CallState>
    private let machine = Machine()

    public init(_ state: CallState, fork: Fork) {
        self.state = state
        journal = Journal(state, fork: fork)
    }

    /// What a block does before its first transaction (EIP-4788, EIP-2935).
    mutating func open(_ block: BlockEnvironment, _ header: EthereumHeader, under profile: ChainProfile)
        throws(CallError)
    {
        guard header.parentBeaconBlockRoot != nil || profile.omitsCancunFields else { return }
        let natives: NativeContracts = profile.natives
        try call(SystemAddress.beaconRoots, (header.parentBeaconBlockRoot ?? .zero).bytes, in: block, natives)
        if block.fork >= .prague { try call(SystemAddress.history, header.parentHash.bytes, in: block, natives) }
    }

    private mutating func call(
        _ target: Address, _ input: Bytes, in block: BlockEnvironment, _ natives: NativeContracts
    ) throws(CallError) {
        let message = CallMessage.bySystem(to: target, input)
        let environment = Environment(
            block: block, origin: message.caller, gasPrice: block.baseFeePerGas, natives: natives)
        do throws(CallState.Failure) {
            guard let account = try journal.peek(target), account.hasCode else { return }
            _ = try journal.run(message, in: environment, on: machine)
        } catch {
            throw CallError(error)
        }
        _ = journal.closeTransaction()
    }

    /// The word in a slot as it is now.
    public mutating func word(_ address: Address, _ slot: UInt256) throws(CallError) -> UInt256 {
        do throws(CallState.Failure) {
            guard try journal.peek(address) != nil else { return 0 }
            return try journal.storageAtStart(address, slot)
        } catch {
            throw CallError(error)
        }
    }

    /// An account and its code as they are now. An account that does not exist is empty.
    public mutating func account(_ address: Address) throws(CallError) -> (account: Account, code: Bytes) {
        do throws(CallState.Failure) {
            let account: Account = try journal.peek(address) ?? Account()
            return (account, try journal.code(of: account))
        } catch {
            throw CallError(error)
        }
    }

    /// Writes what the messages have changed into the stage's state, so that a call can continue from there.
    @discardableResult
    public mutating func commit() -> CallState {
        state.suppose(journal.changes())
        journal.reset()
        return state
    }

    /// What the last message has returned or reverted with.
    var output: Bytes { machine.output }

    /// What all messages have changed.
    public func changes() -> StateChanges { journal.changes() }

    /// Runs a message that nobody watches.
    @discardableResult
    public mutating func run(_ message: TracedMessage) throws(CallError) -> TransactionOutcome {
        do throws(ValidationFailure<CallState.Failure>) {
            return try runTransaction(
                message.transaction, from: message.sender, in: message.context, journal: &journal, machine: machine)
        } catch {
            throw CallError(error)
        }
    }

    /// Runs one under the eyes of `tracers`, which say then what they have seen.
    ///
    /// - Throws: `.outOfTime` where the time is over.
    public mutating func run(
        _ message: TracedMessage, watchedBy tracers: inout TracerGroup, within limit: TimeLimit
    ) throws(CallError) -> TracedRun {
        var tracer = TimedTracer(tracers, within: limit)
        let run = try run(message, &tracer)
        tracers = tracer.base
        return run
    }

    /// Runs one and hands on each opcode as soon as its cost is known, so that nothing is kept of it.
    ///
    /// - Parameter take: Is given an opcode and says whether it wants another one.
    /// - Throws: `.outOfTime` where the time is over.
    /// - Returns: Also whether a limit was reached, so that opcodes are missing.
    public mutating func run(
        _ message: TracedMessage, _ options: StructLogger.Options, _ limits: StructLogger.Limits,
        within limit: TimeLimit, handingTo take: @escaping (StructLogger.Entry) -> Bool
    ) throws(CallError) -> (run: TracedRun, isTruncated: Bool) {
        let fork = message.context.block.fork
        var tracer = TimedTracer(OpcodeTracer(options, limits, fork: fork, handingTo: take), within: limit)
        let run = try run(message, &tracer)
        return (run, tracer.base.isTruncated)
    }

    private mutating func run<Base: Tracer>(
        _ message: TracedMessage, _ tracer: inout TimedTracer<Base>
    ) throws(CallError) -> TracedRun {
        let outcome: TransactionOutcome
        do throws(ValidationFailure<CallState.Failure>) {
            outcome = try runTransaction(
                message.transaction, from: message.sender, in: message.context, journal: &journal, machine: machine,
                tracer: &tracer)
        } catch {
            throw CallError(error)
        }
        if tracer.isLate { throw .outOfTime }
        return TracedRun(outcome: outcome, output: machine.output)
    }

    /// What a message looked at that has run under `tracer`.
    public mutating func touched(
        by message: TracedMessage, _ run: TracedRun, _ tracer: PrestateTracer
    ) throws(CallError) -> [TouchedAccount] {
        do throws(CallState.Failure) {
            return try tracer.touched(
                message.named, recipient: message.recipient, run.outcome.effects, in: &journal)
        } catch {
            throw CallError(error)
        }
    }

    /// The sizes in bytes of the code that a message met which has run under `tracer`; see there.
    public mutating func codeSizes(_ run: TracedRun, _ tracer: ERC7562Tracer) throws(CallError) -> [Address: Int] {
        do throws(CallState.Failure) {
            return try tracer.codeSizes(run.outcome.effects, in: &journal)
        } catch {
            throw CallError(error)
        }
    }
}
