import Chain
package import EVM
package import NativeCalls
import Primitives
package import Validation

/// Consecutive messages that the mailbox has verified and counted as received.
package struct ReceivedBatch {
    let lane: Lane
    let first: UInt64
    /// The hash of the messages before them.
    let previous: Hash32
    let messages: [Letter]

    /// Passes each message and its number to `body`. Those for which the block has no room go back into the lane.
    package func open<State: StateReader>(
        under rules: ReadRules?, _ call: inout SystemCall<State>,
        _ body: (Letter, UInt64, MessageRunner, inout SystemCall<State>) throws(NativeFailure<State.Failure>) -> Void
    ) throws(NativeFailure<State.Failure>) {
        let runner: MessageRunner = MessageRunner(rules)
        for (index, message) in messages.enumerated() {
            guard runner.admitsMessage() else {
                let hash: Hash32 = messages[..<index].reduce(previous) { $1.hash(after: $0) }
                return try call.amend { (journal) throws(State.Failure) in
                    try journal.setStorage(Mailbox.address, lane.receivedSlot, to: UInt256(first + UInt64(index) - 1))
                    try journal.setStorage(Mailbox.address, lane.receivedHashSlot, to: UInt256(hash))
                }
            }
            try body(message, first + UInt64(index), runner, &call)
        }
    }
}

extension Mailbox {
    /// Calls the recipient of `letter`. On a shard, that fails if it has read the balance of an account that lives elsewhere.
    func run<State: StateReader>(
        _ letter: Letter, input: Bytes, on runner: MessageRunner, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> MessageRunner.Result {
        let checkpoint: Checkpoint = try call.amend { $0.checkpoint() }
        let result: MessageRunner.Result = try runner.run(
            CallMessage(
                caller: Self.address, target: .call(letter.to), value: letter.value, input: input, gas: letter.gas),
            &call)
        if policy.namesBeneficiaries {
            // Otherwise it would be the relayer. A refund is from the mailbox, which stands for no payee.
            try call.amend { (journal) throws(State.Failure) in
                try journal.nameBeneficiary(letter.from, ofContractsSince: checkpoint)
            }
        }
        guard let shard = policy.shard else { return result }
        return try call.unmetered { (call) throws(NativeFailure<State.Failure>) in
            let activity: AccountActivity = try call.amend { $0.activity(since: checkpoint) }
            guard let reason = try shard.objection(to: activity, &call) else { return result }
            try call.amend { $0.revert(to: checkpoint) }
            return (false, reason)
        }
    }
}
