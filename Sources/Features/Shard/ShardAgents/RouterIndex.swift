import ABI
package import Chain
package import ChainAccess
import ChildChainContracts
package import Primitives
import ShardContracts

/// A block of a shard that has become final.
package struct FinalShardBlock: Sendable {
    let height: Height
    let transactions: [Transaction]
    let receipts: [Receipt]

    package var hashes: [Hash32] { transactions.map(\.hash) }

    /// - Precondition: There is one receipt for each transaction.
    package init(_ block: Block, receipts: [Receipt]) {
        (height, transactions, self.receipts) = (block.number, block.transactions, receipts)
    }
}

/// A transaction with everything that it has caused on any shard.
package struct RoutedTransaction: Sendable {
    package let hash: Hash32
    /// The sender's shard, which has the transaction.
    package let shard: UInt8
    package let gasUsed: Gas
    package fileprivate(set) var succeeded: Bool
    /// The revert data, if it has failed on another shard.
    package fileprivate(set) var reason: Bytes = []
    package fileprivate(set) var logs: [Log] = []
    fileprivate var messagesInFlight: Int = 0
    /// A relayer's transaction is listed only if contracts have logged something in it.
    fileprivate let isRelayed: Bool
}

/// The router's block with the number of a root block: the transactions whose last effect became final there.
package struct RouterBlock: Sendable {
    package let summary: BlockSummary
    /// The last final block of each shard.
    package let heights: [Height]
    package fileprivate(set) var transactions: [RoutedTransaction]
    package let hasLogs: Bool
}

/// The one chain that clients of the router see. It depends only on the root and the shards' final blocks.
package struct RouterIndex: Sendable {
    package let rules: ShardRules
    package private(set) var blocks: [RouterBlock] = []
    package private(set) var placement: AccountPlacement
    package private(set) var statistics: ShardStatistics
    /// The blocks below this one have lost their transactions.
    package private(set) var firstRetained: Height = 0
    private var places: [Hash32: (block: Int32, index: Int32)] = [:]
    private var numbers: [Hash32: Height] = [:]
    private var unfinished: [Hash32: RoutedTransaction] = [:]

    /// About 200 bytes each, without their logs.
    package static let transactionsMax: Int = 1_000_000

    package init(_ rules: ShardRules) {
        (self.rules, placement, statistics) = (rules, AccountPlacement(rules), ShardStatistics(shards: rules.count))
    }

    /// - Precondition: It has a block.
    package var head: Height { Height(blocks.count - 1) }

    package func height(ofBlock hash: Hash32) -> Height? { numbers[hash] }

    package func place(of transaction: Hash32) -> (block: RouterBlock, index: Int)? {
        places[transaction].map { (blocks[Int($0.block)], Int($0.index)) }
    }

    /// The sender's shard, if the transaction is final there.
    package func shard(ofFinal transaction: Hash32) -> UInt8? {
        unfinished[transaction]?.shard ?? place(of: transaction).map { $0.block.transactions[$0.index].shard }
    }

    /// Adds the next block of the root.
    ///
    /// - Parameters:
    ///   - final: By shard, the blocks that have become final with it.
    ///   - sender: For the statistics. Nil leaves a transaction out of them.
    package mutating func append(
        _ summary: BlockSummary, final: [[FinalShardBlock]], sender: (Transaction) -> Address?
    ) {
        precondition(summary.height == blocks.count, "blocks are indexed in order")
        var (heights, finished): ([Height], [RoutedTransaction]) = (blocks.last?.heights ?? final.map { _ in 0 }, [])
        statistics.begin(block: summary.height)
        for (shard, shardBlocks) in zip(rules.numbers, final) {
            for block in shardBlocks {
                var gasBefore: Gas = 0
                for (transaction, receipt) in zip(block.transactions, block.receipts) {
                    let isRelayed: Bool =
                        transaction.chainID == rules.chainID(ofShard: shard)
                        && transaction.to.map(SystemAddress.nativeRange.contains) == true
                    let own = RoutedTransaction(
                        hash: transaction.hash, shard: shard, gasUsed: receipt.cumulativeGasUsed - gasBefore,
                        succeeded: receipt.succeeded, isRelayed: isRelayed)
                    gasBefore = receipt.cumulativeGasUsed
                    read(receipt.logs, of: own, at: summary.height, finished: &finished)
                    guard !isRelayed, let from = sender(transaction) else { continue }
                    statistics.count(from, on: shard)
                    guard let to = transaction.to, let owner = placement.owner(ofContract: to) else { continue }
                    statistics.count(owner, on: placement.home(of: to).shard)
                }
                heights[Int(shard) - 1] = block.height
            }
            if !shardBlocks.isEmpty { statistics.noteProgress(of: shard, at: summary) }
        }
        for (index, entry) in finished.enumerated() { places[entry.hash] = (Int32(summary.height), Int32(index)) }
        numbers[summary.hash] = summary.height
        blocks.append(
            RouterBlock(
                summary: summary, heights: heights, transactions: finished,
                hasLogs: finished.contains { !$0.logs.isEmpty }))
        while places.count > Self.transactionsMax {
            for entry in blocks[Int(firstRetained)].transactions { places[entry.hash] = nil }
            blocks[Int(firstRetained)].transactions = []
            firstRetained += 1
        }
    }

    /// In a delivery, each `Received` ends the logs that belong to the transaction which it names.
    private mutating func read(
        _ logs: [Log], of transaction: RoutedTransaction, at height: Height, finished: inout [RoutedTransaction]
    ) {
        var (visible, sent): ([Log], Int) = ([], 0)
        func finish(_ entry: RoutedTransaction) {
            var entry: RoutedTransaction = entry
            entry.logs += visible
            entry.messagesInFlight += sent
            if entry.messagesInFlight > 0 {
                unfinished[entry.hash] = entry
            } else if !entry.isRelayed || !entry.logs.isEmpty {
                finished.append(entry)
            }
        }
        for log in logs {
            switch ShardEvent(log, under: rules) {
            case nil: visible.append(log)
            case .hidden: continue
            case .sent(let target, let cause):
                statistics.countMessage(from: transaction.shard, to: target)
                if cause != .zero { sent += 1 }
            case .received(let cause, let failure):
                statistics.countDelivery(on: transaction.shard, at: height)
                if var entry = unfinished.removeValue(forKey: cause) {
                    entry.messagesInFlight -= 1
                    if let failure { (entry.succeeded, entry.reason) = (false, failure) }
                    finish(entry)
                }
                (visible, sent) = ([], 0)
            case .placed(let change): placement.apply(change, on: transaction.shard, at: height)
            }
        }
        finish(transaction)
    }
}

/// A log by which the shards keep their books. Clients of the router do not see it.
private enum ShardEvent {
    case sent(to: UInt8, cause: Hash32)
    /// With the revert data if it was the second half of a transaction, and has failed.
    case received(cause: Hash32, failure: Bytes?)
    case placed(AccountPlacement.Change)
    case hidden

    init?(_ log: Log, under rules: ShardRules) {
        var number: UInt64 = 0
        if log.address == SystemAddress.mailbox {
            guard log.topics.first == MailboxCall.sentTopic else {
                self = .hidden
                return
            }
            // A withdrawal to the root is the user's own business.
            guard let target = UInt256(log.topics[1]).asUInt64.flatMap(rules.number),
                let message = Letter(topics: log.topics, data: log.data, number: &number)
                    .flatMap({ try? ShardMessage($0) })
            else { return nil }
            self = .sent(to: target, cause: message.transaction)
        } else if log.address != SystemAddress.shards {
            return nil
        } else if let (cause, kind, succeeded, output) = try? ShardABI.received.decode(
            topics: log.topics, data: log.data)
        {
            let hasFailed: Bool = kind == ShardMessage.Kind.transaction.rawValue && !succeeded
            self = .received(cause: cause, failure: hasFailed ? output : nil)
        } else if let (contract, owner) = try? ShardABI.created.decode(topics: log.topics, data: log.data) {
            self = .placed(.created(contract, owner: owner))
        } else if let (target, accounts) = try? ShardABI.departed.decode(topics: log.topics, data: log.data) {
            self = .placed(.departed(accounts, to: target))
        } else if let accounts = try? ShardABI.arrived.decode(topics: log.topics, data: log.data) {
            self = .placed(.arrived(accounts))
        } else {
            return nil
        }
    }
}
