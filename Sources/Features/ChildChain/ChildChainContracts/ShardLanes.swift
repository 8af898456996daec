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
    ) throws(NativeFailure<State.Failure>) -> (messages: [Letter], rootHeight: Height) {
        try call.inside(Mailbox.self) { (call) throws(NativeFailure<State.Failure>) in
            var rootHeight: Height = 0
            let messages: [Letter] = try mailbox.receive(encoded, from: chain, first: first, witness, &call) {
                (known, call) throws(NativeFailure<State.Failure>) in
                let (top, bottom) = try mailbox.headers(in: header, down: [chain], council, known, &call)
                rootHeight = top.number
                return bottom.stateRoot
            }
            return (messages, rootHeight)
        }
    }

    /// The height of a sealed header of the root.
    package func height<State: StateReader>(
        ofRootHeader header: Bytes, council: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Height {
        try call.inside(Mailbox.self) { (call) throws(NativeFailure<State.Failure>) in
            try mailbox.top(&call).check(header, by: council, &call).header.number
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
            return RevertReason.message(
                "Shard: the balance of \(account) is on shard \(home). Pass it as an argument, or move the account "
                    + "to shard \(number) with `firetower shards move`"
            ).output
        }
        return nil
    }
}

extension Mailbox {
    /// Runs a letter's call. On a shard, it fails if it has read the balance of an account that lives elsewhere.
    func run<State: StateReader>(
        _ target: Address, value: UInt256, _ input: Bytes, gas: Gas, on machine: Machine,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (succeeded: Bool, output: Bytes) {
        guard shards != nil, let shard = rules.shard else {
            return try call.run(target, value: value, input, gas: gas, on: machine)
        }
        let checkpoint: Checkpoint = try call.amend { $0.checkpoint() }
        let result = try call.run(target, value: value, input, gas: gas, on: machine)
        return try call.unmetered { (call) throws(NativeFailure<State.Failure>) in
            let activity: AccountActivity = try call.amend { $0.activity(since: checkpoint) }
            guard let reason = try shard.objection(to: activity, &call) else { return result }
            try call.amend { $0.revert(to: checkpoint) }
            return (false, reason)
        }
    }
}
