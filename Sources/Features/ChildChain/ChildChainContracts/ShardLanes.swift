package import Chain
package import EVM
package import NativeCalls
package import Primitives
import Validation

/// The mailbox's lanes as the contracts of a sharded network use them. Between two shards, the mailbox orders and
/// proves the messages, and the caller decides what they mean.
package struct ShardLanes: Sendable {
    private let mailbox: Mailbox

    package init(_ chain: ChainContext) { mailbox = Mailbox(chain.rules, verifying: chain.scheme) }

    /// The caller has burned the message's value.
    package func post<State: StateReader>(
        _ message: Letter, to chain: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        _ = try call.inside(Mailbox.self) { (call) throws(NativeFailure<State.Failure>) in
            try mailbox.post(message, on: Lane(to: chain), &call)
        }
    }

    /// Checks the next messages from another shard, and counts them as received.
    ///
    /// - Parameter header: A `HeaderLine` from the root to that shard.
    package func receive<State: StateReader>(
        _ encoded: [Bytes], from chain: UInt64, first: UInt64, header: Bytes, council: Bytes, witness: [Bytes],
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (batch: ReceivedBatch, root: Header) {
        try call.inside(Mailbox.self) { (call) throws(NativeFailure<State.Failure>) in
            var root: Header?
            let batch: ReceivedBatch = try mailbox.receive(encoded, from: chain, first: first, witness, &call) {
                (known, call) throws(NativeFailure<State.Failure>) in
                let (top, bottom) = try mailbox.headers(in: header, down: [chain], council, known, &call)
                root = top
                return bottom.stateRoot
            }
            guard let root else { preconditionFailure("the mailbox has asked for the proven root") }
            return (batch, root)
        }
    }

    /// Checks a sealed header of the root.
    package func rootHeader<State: StateReader>(
        _ header: Bytes, council: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Header {
        try call.inside(Mailbox.self) { (call) throws(NativeFailure<State.Failure>) in
            try mailbox.top(&call).check(header, by: council, &call).header
        }
    }

    /// Whether the mailbox is the caller, with a message from `account` on the root.
    package func isCalled<State: StateReader>(
        by account: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        guard call.caller == Mailbox.address, let root = mailbox.rules.parent?.chainID else { return false }
        return try call.storage(Mailbox.senderSlot, of: Mailbox.address) == UInt256(root) << 160 | UInt256(account)
    }
}

extension ShardIdentity {
    package func entry<State: StateReader>(
        of account: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> DirectoryEntry {
        let word: UInt256 = try call.storage(DirectoryEntry.slot(of: account), of: SystemAddress.shards)
        var entry = DirectoryEntry(word: word, of: account, under: rules)
        if ShardRules.isOnEveryShard(account) { entry.home = number }
        return entry
    }

    /// Revert data if the code has read a balance that this shard does not know, and has taken it for zero.
    package func objection<State: StateReader>(
        to activity: AccountActivity, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bytes? {
        for account in activity.balancesRead where !activity.created.contains(account) {
            guard case let home = try entry(of: account, &call).home, home != number else { continue }
            return RevertReason.message(refusal(ofBalanceOf: account, on: home)).output
        }
        return nil
    }
}
