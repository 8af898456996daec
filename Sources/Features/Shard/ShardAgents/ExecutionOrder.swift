package import Chain
package import Primitives

/// A log at its place in the router's chain.
package struct RoutedLog: Sendable {
    package let log: Log
    package let transaction: Hash32
    package let height: Height
    /// Among the logs of that block.
    package let index: Int
    /// How many of the block's transactions were complete before it.
    package let position: Int
}

/// A transaction with everything that it has caused on any shard.
package struct RoutedTransaction: Sendable {
    package let hash: Hash32
    /// The sender's shard, which has the transaction.
    package let shard: UInt8
    /// Nil for a relayer, and for an old transaction in an index that was rebuilt.
    package let sender: Address?
    let recipient: Address?
    package let gasUsed: Gas
    package internal(set) var succeeded: Bool
    /// The revert data, if it has failed on another shard.
    package internal(set) var reason: Bytes = []
    package fileprivate(set) var logs: [RoutedLog] = []
    var created: [Address] = []
    var messagesInFlight: Int = 0
    fileprivate(set) var stepsWaiting: Int = 0

    /// Whether the account is its recipient, was created by it, or has emitted a log in it.
    package func reaches(_ account: Address) -> Bool {
        recipient == account || created.contains(account) || logs.contains { $0.log.address == account }
    }
}

/// Decides when the router lists a transaction: after all its messages have arrived, and after every transaction that
/// has used one of the same accounts before it. So the listed order is the order in which each contract has run.
struct ExecutionOrder: Sendable {
    /// One run of code or one transfer. A transaction has several only if it uses `send`.
    private struct Step: Sendable {
        let transaction: Hash32
        let accounts: [Address]
        let logs: [Log]
    }

    /// Final on their senders' shards, and not listed yet.
    var unlisted: [Hash32: RoutedTransaction] = [:]
    /// In the order of execution.
    private var steps: [Step] = []

    mutating func addStep(of transaction: Hash32, using accounts: [Address], logs: [Log]) {
        unlisted[transaction]?.stepsWaiting += 1
        steps.append(Step(transaction: transaction, accounts: accounts, logs: logs))
    }

    /// Removes and returns the contents of block `height`.
    mutating func takeReady(for height: Height) -> (transactions: [RoutedTransaction], logs: [RoutedLog]) {
        var (transactions, logs): ([RoutedTransaction], [RoutedLog]) = ([], [])
        var (held, heldTransactions, rest): (Set<Address>, Set<Hash32>, [Step]) = ([], [], [])
        for step in steps {
            guard var entry = unlisted[step.transaction], entry.messagesInFlight == 0,
                !heldTransactions.contains(entry.hash), held.isDisjoint(with: step.accounts)
            else {
                held.formUnion(step.accounts)
                heldTransactions.insert(step.transaction)
                rest.append(step)
                continue
            }
            let placed: [RoutedLog] = zip(step.logs, logs.count...).map {
                RoutedLog(log: $0, transaction: entry.hash, height: height, index: $1, position: transactions.count)
            }
            logs += placed
            entry.logs += placed
            entry.stepsWaiting -= 1
            unlisted[entry.hash] = entry.stepsWaiting > 0 ? entry : nil
            if entry.stepsWaiting == 0 { transactions.append(entry) }
        }
        steps = rest
        return (transactions, logs)
    }
}
