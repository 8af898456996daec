import ABI
package import Chain
import Crypto
package import EVM
import Primitives

/// What a message, or a transaction on a shard, may read under the `isolatedMessages` amendment.
package struct ReadRules: Sendable {
    private let shard: ShardIdentity?
    private let isBounded: Bool

    /// For one message. Together with `deliveryWeightMax` it leaves an eighth of `BlockBounds.weightMax` unused.
    package static let weightMax: Int = 4 << 20
    /// A delivery begins no further message after its messages have read this much.
    private static let deliveryWeightMax: Int = 3 << 20
    private static let stubHash: Hash32 = keccak256(ShardRules.stubCode)

    /// Nil without the amendment.
    package init?(_ rules: ChainRules) {
        guard rules.hasIsolatedMessages else { return nil }
        (shard, isBounded) = (rules.shard, rules.hasBoundedBlocks || rules.shard != nil)
    }

    package init?(_ shard: ShardIdentity) {
        guard shard.hasIsolatedMessages else { return nil }
        (self.shard, isBounded) = (shard, true)
    }

    package func endsDelivery(afterReading weight: Int) -> Bool { isBounded && weight > Self.deliveryWeightMax }

    /// Runs `body`, and reverts it if it has read too much, or something that this shard does not know. Code cannot catch
    /// that failure, so it never continues with a wrong value.
    package func enforce<State: StateReader>(
        on journal: inout Journal<State>, machine: Machine,
        _ body: (inout Journal<State>) throws(State.Failure) -> Outcome
    ) throws(State.Failure) -> (outcome: Outcome, weight: Int) {
        let checkpoint: Checkpoint = journal.checkpoint()
        let outer: ReadLog? = journal.replaceReadLog(with: ReadLog(weightMax: isBounded ? Self.weightMax : .max))
        let outcome: Outcome = try body(&journal)
        guard let reads = journal.replaceReadLog(with: outer) else { preconditionFailure("read logs are nested") }
        if let reason = try objection(to: reads, in: &journal) {
            journal.revert(to: checkpoint)
            machine.replaceOutput(with: RevertReason.message(reason).output)
            return (Outcome(status: .reverted, gasLeft: outcome.gasLeft, created: nil), reads.weight)
        }
        if shard != nil, outcome.succeeded, case let named = reads.accounts.filter({ !ShardRules.isOnEveryShard($0) }),
            !named.isEmpty
        {
            let (topics, data): ([Hash32], Bytes) = ShardHooks.accessed.declaration.log(of: [named.abiValue])
            journal.log(LogRecord(address: SystemAddress.shards, topics: topics, data: data))
        }
        return (outcome, reads.weight)
    }

    private func objection<State: StateReader>(to reads: ReadLog, in journal: inout Journal<State>) throws(State
        .Failure) -> String?
    {
        if reads.isExhausted {
            return "the call reads more than \(Self.weightMax >> 20) MiB of code and state. Split it into several"
        }
        guard let shard else { return nil }
        for account in reads.accounts {
            if account == SystemAddress.history {
                return "Shard: the history contract has this shard's own blocks. Use blockhash()"
            }
            guard try journal.peek(account)?.codeHash == Self.stubHash,
                try !shard.entry(of: account, in: &journal).isActive(on: shard.number)
            else { continue }
            return
                "Shard: this contract is on another shard: \(account). Call it with send() of 0x040a, or bring the two "
                + "together with `firetower shards move`"
        }
        for account in reads.balances where !ShardRules.isOnEveryShard(account) {
            guard case let home = try shard.entry(of: account, in: &journal).home, home != shard.number else {
                continue
            }
            return shard.refusal(ofBalanceOf: account, on: home)
        }
        return reads.unknownBlock.map { "Shard: the hash of block \($0) has not reached this shard yet. Try again" }
    }
}
