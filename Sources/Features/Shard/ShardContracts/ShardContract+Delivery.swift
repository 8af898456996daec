import ABI
import Chain
import ChildChainContracts
import EVM
import NativeCalls
import Primitives
import Validation

// Messages from other shards. No message can make a delivery fail, because that would block its lane for ever.
extension ShardContract {
    private typealias Result = MessageRunner.Result

    /// Of the reason for a failure, this much is kept.
    private static let reasonBytesMax: Int = 512

    func deliver<State: StateReader>(
        _ call: inout SystemCall<State>, _ source: UInt8, _ first: UInt64, _ header: Bytes, _ council: Bytes,
        _ witness: [Bytes], _ encoded: [Bytes]
    ) throws(NativeFailure<State.Failure>) {
        try call.require(call.caller == call.origin, "a contract cannot deliver messages")
        try call.require(shard.rules.numbers.contains(source), "there is no shard \(source)")
        let (batch, proven) = try lanes.receive(
            encoded, from: shard.rules.chainID(ofShard: source), first: first, header: header, council: council,
            witness: witness, &call)
        let root: RootInstant = try follow(proven, witness, &call)
        try batch.open(under: ReadRules(shard), &call) {
            (letter, _, runner, call) throws(NativeFailure<State.Failure>) in
            guard let message = try? ShardMessage(letter) else { throw call.reverted("this is no message of a shard") }
            // Charged in full, so that a relayer with too little gas cannot make a message fail.
            try call.charge(ShardMessage.frameGas + letter.gas(inBlocksOf: call.block.gasLimit))
            try call.unmetered { (call) throws(NativeFailure<State.Failure>) in
                let result: Result? = try open(message, root: root, on: runner, &call)
                if result == nil { try route(message, &call) }
                try call.emit(
                    ShardABI.received, message.transaction, result == nil ? 0 : message.kind.rawValue,
                    result?.succeeded ?? true, result?.output ?? [])
            }
        }
    }

    /// - Returns: Nil if the recipient has left or is leaving, so that the message must follow it.
    private func open<State: StateReader>(
        _ message: ShardMessage, root: RootInstant, on runner: MessageRunner, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Result? {
        switch message.kind {
        case .placement, .code, .storage, .arrival:
            try apply(message, &call)
        case .payment:
            guard try entry(of: message.to, &call).home == shard.number else { return nil }
            try call.mint(message.value, to: message.to)
        case .transaction, .call:
            guard try entry(of: message.to, &call).isActive(on: shard.number) else { return nil }
            return try execute(message, root: root, on: runner, &call)
        case .success, .failure:
            guard try entry(of: message.to, &call).isActive(on: shard.number) else { return nil }
            try answer(with: message, root: root, on: runner, &call)
        }
        return (true, [])
    }

    private func execute<State: StateReader>(
        _ message: ShardMessage, root: RootInstant, on runner: MessageRunner, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Result {
        var (succeeded, output) = try run(message, root: root, on: runner, &call)
        output = Bytes(output.prefix(succeeded ? ShardMessage.payloadMax : Self.reasonBytesMax))
        if message.kind == .call, !succeeded || message.answerGas > 0 {
            let answer = ShardMessage(
                kind: succeeded ? .success : .failure, transaction: message.transaction, to: message.from,
                value: succeeded ? 0 : message.value, gas: message.answerGas, payload: output, id: message.id)
            try route(answer, &call)
        } else if !succeeded, !message.value.isZero {
            let refund = ShardMessage(
                kind: .payment, transaction: message.transaction, to: message.from, value: message.value)
            try route(refund, &call)
        }
        return (succeeded, succeeded ? [] : output)
    }

    /// The caller gets its refund whether or not it has `onAnswer`.
    private func answer<State: StateReader>(
        with result: ShardMessage, root: RootInstant, on runner: MessageRunner, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.mint(result.value, to: result.to)
        if result.kind == .failure {
            try call.emit(ShardABI.refunded, result.to, result.id, result.value, result.payload)
        }
        guard result.gas > 0 else { return }
        let callback = ShardMessage(
            kind: .call, transaction: result.transaction, from: Self.address, to: result.to, gas: result.gas,
            payload: ShardABI.onAnswer.data((result.id, result.kind == .success, result.payload)))
        _ = try run(callback, root: root, on: runner, &call)
    }

    /// Calls `message.to` in the name of `message.from`. After a failure the state is as before, and the value was not
    /// minted.
    private func run<State: StateReader>(
        _ message: ShardMessage, root: RootInstant, on runner: MessageRunner, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Result {
        guard try call.hasCode(message.to) else {
            try call.mint(message.value, to: message.to)
            return (true, [])
        }
        // A wallet's gas limit is only an upper bound, but a contract may count on the gas that it has named.
        let isSigned: Bool = shard.hasIsolatedMessages && message.kind == .transaction
        guard isSigned || message.gas <= call.block.gasLimit / 2 else {
            return (false, RevertReason.message("Shard: \(message.gas) gas is more than half a block has").output)
        }
        let (checkpoint, nonce): (Checkpoint, UInt64?) = try call.amend { (journal) throws(State.Failure) in
            journal.clearTransientStorage()
            let checkpoint: Checkpoint = journal.checkpoint()
            try journal.credit(message.from, message.value)
            // The sender of a transaction exists, which EXTCODEHASH shows.
            return (checkpoint, isSigned ? try journal.replaceNonce(of: message.from, with: 1) : nil)
        }
        let invocation = CallMessage(
            caller: message.from, target: .call(message.to), value: message.value, input: message.payload,
            gas: min(message.gas, call.block.gasLimit / 2))
        var result: Result = try runner.run(invocation, &call) { environment in
            // Only the signer of a transaction is its origin, so `msg.sender == tx.origin` still excludes contracts.
            environment.origin = message.kind == .transaction ? message.from : SystemAddress.caller
            environment.shardTransaction = message.transaction
            (environment.block.number, environment.block.timestamp) = root
        }
        let activity: AccountActivity = try call.amend { (journal) throws(State.Failure) in
            if let nonce { _ = try journal.replaceNonce(of: message.from, with: nonce) }
            return journal.activity(since: checkpoint, isComplete: shard.hasIsolatedMessages)
        }
        if result.succeeded, let reason = try shard.objection(to: activity, &call) { result = (false, reason) }
        if result.succeeded {
            try settle(activity, causedBy: message.transaction, &call)
        } else {
            try call.amend { $0.revert(to: checkpoint) }
        }
        return result
    }
}

extension Journal {
    /// Returns the nonce that the account had.
    fileprivate mutating func replaceNonce(of address: Address, with nonce: UInt64) throws(State.Failure) -> UInt64 {
        var account: Account = try account(address) ?? Account()
        let before: UInt64 = account.nonce
        account.nonce = nonce
        try setAccount(address, to: account)
        return before
    }
}
