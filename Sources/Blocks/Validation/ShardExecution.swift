package import ABI
package import Chain
import EVM
package import Primitives

/// The functions of a shard's contract that only the chain calls, in the course of a transaction.
package enum ShardHooks {
    /// Turns a transaction whose recipient is elsewhere into a message.
    package static let forward = ABIMethod<(Address, Address, UInt256, UInt64, Bytes), Void>.nonpayable(
        "forward", "from", "to", "value", "gas", "data")
    /// Takes an `AccountActivity`. If it reverts, the transaction fails with that reason.
    package static let settle = ABIMethod<([Address], [Address], [Address], [Address]), Void>.nonpayable(
        "settle", "credited", "created", "creators", "balancesRead")
    /// The accounts that a transaction or a message has used besides its recipient. The router orders by them.
    package static let accessed: ContractEvent<[Address]> = ContractEvent("Accessed", .plain("accounts"))
}

/// How a transaction runs on a shard (Sources/Features/Shard/README.md). One that concerns only local accounts pays
/// for two reads
/// of the directory, and never reaches the shard's contract.
struct ShardExecution {
    let shard: ShardIdentity
    let transaction: Transaction

    /// The hooks are not paid for: a wallet gives a transfer 21,000 gas, wherever its recipient lives.
    private static let hookGas: Gas = 1 << 40

    /// - Parameter execute: Runs a message on `machine`.
    func run<State: StateReader>(
        _ message: CallMessage, in environment: Environment, on journal: inout Journal<State>, machine: Machine,
        executing execute: (inout Journal<State>, CallMessage, Environment) throws(State.Failure) -> Outcome
    ) throws(State.Failure) -> Outcome {
        var environment: Environment = environment
        (environment.shardTransaction, environment.chargesNewAccounts) = (transaction.hash, !shard.hasIsolatedMessages)
        if let recipient = transaction.to, try !isLocal(recipient, in: &journal) {
            let input: Bytes = ShardHooks.forward.data(
                (message.caller, recipient, message.value, message.gas + accessListCredit, message.input))
            let outcome: Outcome = try execute(&journal, Self.hook(input), environment)
            // The gas travels with the message, and none of it comes back.
            return Outcome(status: outcome.status, gasLeft: outcome.succeeded ? 0 : message.gas, created: nil)
        }
        if let recipient = transaction.to, try journal.peek(recipient)?.hasCode != true {
            return try execute(&journal, message, environment)
        }
        // Contracts see the same chain id and block numbers on every shard. Votes count the shard's own blocks.
        if transaction.to != SystemAddress.council { try shard.showRoot(in: &environment, &journal) }
        let checkpoint: Checkpoint = journal.checkpoint()
        let outcome: Outcome
        if let rules = ReadRules(shard), transaction.to.map(SystemAddress.nativeRange.contains) != true {
            outcome = try rules.enforce(on: &journal, machine: machine) { (journal) throws(State.Failure) in
                try execute(&journal, message, environment)
            }.outcome
        } else {
            outcome = try execute(&journal, message, environment)
        }
        var activity: AccountActivity = journal.activity(since: checkpoint, isComplete: shard.hasIsolatedMessages)
        activity.credited = try foreign(among: activity.credited, in: &journal)
        // A delivery has judged each message by itself. If it failed as a whole, its lane would be blocked for ever.
        let isDelivery: Bool = transaction.to == SystemAddress.shards || transaction.to == SystemAddress.mailbox
        activity.balancesRead = isDelivery ? [] : try foreign(among: activity.balancesRead, in: &journal)
        guard !activity.isEmpty else { return outcome }
        let input: Bytes = ShardHooks.settle.data(
            (activity.credited, activity.created, activity.creators, activity.balancesRead))
        let scratch = Machine()
        guard try !journal.run(Self.hook(input), in: environment, on: scratch).succeeded else { return outcome }
        journal.revert(to: checkpoint)
        machine.replaceOutput(with: scratch.output)
        return Outcome(status: .reverted, gasLeft: outcome.gasLeft, created: nil)
    }

    /// The access list does not travel, so the message gets what the first accesses will cost instead (EIP-2929).
    private var accessListCredit: Gas {
        shard.hasIsolatedMessages
            ? transaction.accessList.reduce(0) { $0 + 2_600 + 2_100 * Gas($1.storageKeys.count) } : 0
    }

    private static func hook(_ input: Bytes) -> CallMessage {
        CallMessage(caller: SystemAddress.caller, target: .call(SystemAddress.shards), input: input, gas: hookGas)
    }

    private func isLocal<State: StateReader>(
        _ account: Address, in journal: inout Journal<State>
    ) throws(State.Failure) -> Bool {
        if ShardRules.isOnEveryShard(account) { return true }
        return try shard.entry(of: account, in: &journal).isActive(on: shard.number)
    }

    private func foreign<State: StateReader>(
        among accounts: [Address], in journal: inout Journal<State>
    ) throws(State.Failure) -> [Address] {
        var found: [Address] = []
        for account in accounts where try !isLocal(account, in: &journal) { found.append(account) }
        return found
    }
}

extension ShardIdentity {
    /// The sender's entry, if this shard must not include the transaction. Relayers and voters live anywhere, so any
    /// account may call a native contract, if it signs for this very shard.
    package func foreignSender<Failure>(
        _ sender: Address, of transaction: Transaction, directory: (_ slot: UInt256) throws(Failure) -> UInt256
    ) throws(Failure) -> DirectoryEntry? {
        guard !isRelayed(transaction) else { return nil }
        let entry: DirectoryEntry = DirectoryEntry(
            word: try directory(DirectoryEntry.slot(of: sender)), of: sender, under: rules)
        return entry.isActive(on: number) ? nil : entry
    }

    package func isRelayed(_ transaction: Transaction) -> Bool {
        transaction.chainID == rules.chainID(ofShard: number)
            && transaction.to.map(SystemAddress.nativeRange.contains) == true
    }

    func entry<State: StateReader>(of account: Address, in journal: inout Journal<State>) throws(State.Failure)
        -> DirectoryEntry
    {
        DirectoryEntry(
            word: try journal.peek(SystemAddress.shards, DirectoryEntry.slot(of: account)), of: account, under: rules)
    }

    package func refusal(ofBalanceOf account: Address, on home: UInt8) -> String {
        "Shard: the balance of \(account) is on shard \(home). Pass it as an argument, or move the account "
            + "to shard \(number) with `firetower shards move`"
    }

    /// Replaces this shard's chain id, height, time and block hashes with those that the router shows.
    fileprivate func showRoot<State: StateReader>(in environment: inout Environment, _ journal: inout Journal<State>)
        throws(State.Failure)
    {
        environment.block.chainID = rules.chainID
        environment.block.number = try journal.peek(SystemAddress.shards, DirectoryEntry.rootHeightSlot)
            .truncatedToUInt64
        guard hasIsolatedMessages else { return }
        environment.block.timestamp &+= try journal.peek(SystemAddress.shards, RootSlots.clockOffset).truncatedToUInt64
        environment.blockHashCell = { (SystemAddress.shards, RootSlots.hash(of: $0)) }
    }
}
