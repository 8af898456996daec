import ABI
package import Chain
package import ChainAccess
import ChildChainContracts
package import Primitives
import ShardContracts
import Validation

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

/// The router's block with the number of a root block. `ExecutionOrder` decides what it contains.
package struct RouterBlock: Sendable {
    package let summary: BlockSummary
    /// The last final block of each shard.
    package let heights: [Height]
    package fileprivate(set) var transactions: [RoutedTransaction]
    /// In the order of execution.
    package fileprivate(set) var logs: [RoutedLog]

    package var hasLogs: Bool { !logs.isEmpty }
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
    private var order: ExecutionOrder = ExecutionOrder()
    /// The owners of the groups whose contracts have run together with those of another group.
    package private(set) var linkedGroups: Set<Address> = []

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
        order.unlisted[transaction]?.shard ?? place(of: transaction).map { $0.block.transactions[$0.index].shard }
    }

    /// Adds the next block of the root.
    ///
    /// - Parameters:
    ///   - final: By shard, the blocks that have become final with it.
    ///   - sender: Nil leaves a transaction out of the statistics.
    package mutating func append(
        _ summary: BlockSummary, final: [[FinalShardBlock]], sender: (Transaction) -> Address?
    ) {
        precondition(summary.height == blocks.count, "blocks are indexed in order")
        var heights: [Height] = blocks.last?.heights ?? final.map { _ in 0 }
        statistics.begin(block: summary.height)
        for (shard, shardBlocks) in zip(rules.numbers, final) {
            for block in shardBlocks {
                var gasBefore: Gas = 0
                for (transaction, receipt) in zip(block.transactions, block.receipts) {
                    let isRelayed: Bool = ShardIdentity(rules: rules, number: shard).isRelayed(transaction)
                    let own = RoutedTransaction(
                        hash: transaction.hash, shard: shard, sender: isRelayed ? nil : sender(transaction),
                        recipient: transaction.to,
                        gasUsed: receipt.cumulativeGasUsed - gasBefore, succeeded: receipt.succeeded)
                    gasBefore = receipt.cumulativeGasUsed
                    read(receipt.logs, of: own, isRelayed: isRelayed, at: summary.height)
                    guard let from = own.sender else { continue }
                    statistics.count(from, on: shard)
                    guard let to = transaction.to, let owner = placement.owner(ofContract: to) else { continue }
                    statistics.count(owner, on: placement.home(of: to).shard)
                }
                heights[Int(shard) - 1] = block.height
            }
            if !shardBlocks.isEmpty { statistics.noteProgress(of: shard, at: summary) }
        }
        let (finished, logs): ([RoutedTransaction], [RoutedLog]) = order.takeReady(for: summary.height)
        for (index, entry) in finished.enumerated() {
            places[entry.hash] = (Int32(summary.height), Int32(index))
            for contract in entry.created { placement.reveal(contract, at: summary.height) }
        }
        numbers[summary.hash] = summary.height
        blocks.append(
            RouterBlock(
                summary: summary, heights: heights, transactions: finished,
                logs: logs))
        while places.count > Self.transactionsMax {
            for entry in blocks[Int(firstRetained)].transactions { places[entry.hash] = nil }
            (blocks[Int(firstRetained)].transactions, blocks[Int(firstRetained)].logs) = ([], [])
            firstRetained += 1
        }
    }

    /// What a transaction, or one message of a delivery, has done on a shard.
    private struct Part {
        var logs: [Log] = []
        var accessed: [Address] = []
        var created: [Address] = []
        var sent: Int = 0
        var isForwarded: Bool = false
    }

    /// In a delivery, each `Received` ends the logs that belong to the transaction which it names.
    ///
    /// - Parameter isRelayed: A relayer's transaction is listed only if contracts have logged or sent something in it.
    private mutating func read(_ logs: [Log], of transaction: RoutedTransaction, isRelayed: Bool, at height: Height) {
        var part: Part = Part()
        for log in logs {
            switch ShardEvent(log, under: rules) {
            case nil: part.logs.append(log)
            case .hidden: continue
            case .accessed(let accounts): part.accessed += accounts
            case .sent(let target, let message):
                statistics.countMessage(from: transaction.shard, to: target)
                if message.transaction != .zero { part.sent += 1 }
                if message.kind == .transaction { part.isForwarded = true }
            case .received(let cause, let kind, let failure):
                statistics.countDelivery(on: transaction.shard, at: height)
                order.unlisted[cause]?.messagesInFlight -= 1
                if kind == .transaction, let failure {
                    order.unlisted[cause]?.succeeded = false
                    order.unlisted[cause]?.reason = failure
                }
                add(part, to: cause, on: transaction.shard, callsRecipient: kind == .transaction)
                part = Part()
            case .placed(let change):
                placement.apply(change, on: transaction.shard, at: height)
                if case .created(let contract, _) = change { part.created.append(contract) }
            }
        }
        guard !isRelayed || !part.logs.isEmpty || part.sent > 0 else { return }
        order.unlisted[transaction.hash] = transaction
        add(part, to: transaction.hash, on: transaction.shard, callsRecipient: !part.isForwarded)
    }

    private mutating func add(_ part: Part, to hash: Hash32, on shard: UInt8, callsRecipient: Bool) {
        order.unlisted[hash]?.messagesInFlight += part.sent
        order.unlisted[hash]?.created += part.created
        guard let entry = order.unlisted[hash], callsRecipient || !part.logs.isEmpty || !part.accessed.isEmpty else {
            return
        }
        var accounts: [Address] = part.accessed + part.created + part.logs.map(\.address)
        if callsRecipient, entry.succeeded, let recipient = entry.recipient { accounts.append(recipient) }
        // A contract of another shard has not run here, even if this shard has yet to learn of it.
        accounts.removeAll { ShardRules.isOnEveryShard($0) || placement.home(of: $0).shard != shard }
        let owners: Set<Address> = Set(accounts.compactMap(placement.owner(ofContract:)))
        if owners.count > 1 { linkedGroups.formUnion(owners) }
        order.addStep(of: hash, using: accounts, logs: part.logs)
    }
}
