import Chain
package import EVM
package import Primitives
package import Validation

/// Runs the calls of one delivery of cross-chain messages, for child chains and shards alike.
///
/// With the `isolatedMessages` amendment, each is an inner transaction. Without it, they share that of the delivery.
package final class MessageRunner {
    package typealias Result = (succeeded: Bool, output: Bytes)

    private let rules: ReadRules?
    private let machine: Machine = Machine()
    private var weight: Int = 0
    /// The code of the recipients so far.
    private var codes: Set<Hash32> = []

    package init(_ rules: ReadRules?) { self.rules = rules }

    /// Counts the next message. False if the block's witness may have no room for it, so that it must wait.
    package func admitsMessage() -> Bool {
        defer { weight += ReadLog.accountWeight }
        return rules?.endsDelivery(afterReading: weight) != true
    }

    /// Charges the gas that the call uses.
    ///
    /// - Returns: Whether it succeeded, and what it returned or reverted with.
    package func run<State: StateReader>(
        _ message: CallMessage, _ call: inout SystemCall<State>, adjust: (inout Environment) -> Void = { _ in }
    ) throws(NativeFailure<State.Failure>) -> Result {
        try call.charge(message.gas)
        var environment: Environment = call.environment
        adjust(&environment)
        let outcome: Outcome? = try call.amend { (journal) throws(State.Failure) in
            try execute(message, in: environment, &journal)
        }
        guard let outcome else {
            throw call.reverted("messages cannot be delivered by a message, or after a SELFDESTRUCT")
        }
        call.gas.restore(outcome.gasLeft)
        if case .halted(let halt) = outcome.status { return (false, RevertReason.message(halt.rawValue).output) }
        return (outcome.succeeded, machine.output)
    }

    private func execute<State: StateReader>(
        _ message: CallMessage, in environment: Environment, _ journal: inout Journal<State>
    ) throws(State.Failure) -> Outcome? {
        guard let rules else { return try journal.run(message, in: environment, on: machine) }
        guard let outer = journal.beginInnerTransaction() else { return nil }
        // EIP-2929, EIP-3651
        for account in [message.caller, environment.origin, environment.block.beneficiary] { journal.warm(account) }
        let (outcome, read): (Outcome, Int) = try rules.enforce(on: &journal, machine: machine) {
            (journal) throws(State.Failure) in
            if case .call(let target) = message.target, let account = try journal.peek(target), account.hasCode,
                codes.insert(account.codeHash).inserted
            {
                weight += try journal.code(of: account).count
            }
            return try journal.run(message, in: environment, on: machine)
        }
        weight += read
        journal.endInnerTransaction(
            resuming: outer, refundMax: (message.gas - outcome.gasLeft) / environment.block.fork.refundQuotient)
        return outcome
    }
}
