import ABI
import Chain
import ChainAccess
import ChildChainContracts
import Crypto
import EVM
import Primitives
import ShardAgents
import ShardContracts
import Simulator
import Validation

/// Follows the root block by block with the router's index, and checks what has become final.
struct ShardAudit: Sendable {
    private(set) var index: RouterIndex
    /// What each wallet must have on its shard, and the number of calls that the counter must have counted.
    private var expected: (balances: [Address: UInt256], calls: UInt256)
    private var transactions: [Hash32: (transaction: Transaction, sender: Address)] = [:]
    /// By source and target chain: the value of each message that is final at its source.
    private var sent: [[UInt64]: [UInt256]] = [:]
    private var ledgers: [MemoryLedger?]
    private(set) var messagesInFlight: Int = 0
    private(set) var messagesDelivered: Int = 0
    /// Final on their senders' shards, and without a receipt.
    var openTransactions: Int { transactions.count }

    init(_ rules: ShardRules) {
        (index, ledgers) = (RouterIndex(rules), rules.numbers.map { _ in nil })
        expected = (Dictionary(uniqueKeysWithValues: ShardCast.wallets.map { ($0.address, TreeAccounts.fortune) }), 0)
    }

    /// - Parameter worlds: The root, then the shards.
    mutating func follow(_ worlds: [World]) -> Oracle.Violation? {
        let chain: [Block] = [worlds[0].origin.block] + worlds[0].oracle.sealedBlocks.map(\.block)
        if let last = index.blocks.last, chain.dropFirst(Int(last.summary.height)).first?.hash != last.summary.hash {
            self = ShardAudit(index.rules)
        }
        for block in chain.dropFirst(index.blocks.count) {
            guard let sight = worlds[0].sight(after: block) else { return nil }
            var final: [[FinalShardBlock]] = []
            for number in index.rules.numbers {
                let id: UInt64 = index.rules.chainID(ofShard: number)
                let (height, hash, _) =
                    sight.read(RegistryABI.finalized, id, of: SystemAddress.chainRegistry) ?? (0, .zero, 0)
                guard let blocks = finalBlocks(through: height, hash, of: number, in: worlds[Int(number)]) else {
                    return .shardLoss("block \(height) of shard \(number) is final, and is invalid or was discarded")
                }
                final.append(blocks)
            }
            let summary = BlockSummary(
                height: block.number, hash: block.hash, timestamp: block.header.timestamp, gasLimit: 0, baseFee: 0)
            index.append(summary, final: final) { _ in nil }
            index.blocks.last?.transactions.forEach { account(for: $0) }
            if let violation = checkSupply(on: sight) { return violation }
        }
        return nil
    }

    private mutating func finalBlocks(through height: Height, _ hash: Hash32, of number: UInt8, in world: World)
        -> [FinalShardBlock]?
    {
        let (position, known) = (Int(number) - 1, index.blocks.last?.heights[Int(number) - 1] ?? 0)
        guard height > known else {
            ledgers[position] = ledgers[position] ?? world.origin.ledger
            return height == known ? [] : nil
        }
        guard world.sight().contains(hash, at: height), let ledger = world.oracle.ledger(after: hash) else {
            return nil
        }
        ledgers[position] = ledger
        return world.oracle.sealedBlocks[Int(known)..<Int(height)].map { sealed in
            let receipts: [Receipt] = world.receipts[sealed.block.hash] ?? []
            for log in receipts.flatMap(\.logs) where log.address == SystemAddress.mailbox {
                var serial: UInt64 = 0
                guard let letter = Letter(topics: log.topics, data: log.data, number: &serial) else { continue }
                sent[[world.genesis.rules.chainID, UInt256(log.topics[1]).truncatedToUInt64], default: []].append(
                    letter.value)
            }
            for transaction in sealed.block.transactions where transaction.chainID == index.rules.chainID {
                transactions[transaction.hash] = (try? transaction.recoverSender()).map { (transaction, $0) }
            }
            return FinalShardBlock(sealed.block, receipts: receipts)
        }
    }

    /// Does to the expected state what the receipt says.
    private mutating func account(for receipt: RoutedTransaction) {
        guard let (transaction, sender) = transactions.removeValue(forKey: receipt.hash), receipt.succeeded,
            var recipient = transaction.to
        else { return }
        if let (to, _, _, _) = ShardABI.send.arguments(ofCall: transaction.data) {
            guard !receipt.logs.contains(where: { $0.log.topics.first == ShardABI.refunded.topic }) else { return }
            recipient = to
        }
        // Receipts can come out of order, so a sum may be negative for a while.
        expected.balances[sender] = expected.balances[sender, default: 0] &- transaction.value
        expected.balances[recipient] = expected.balances[recipient, default: 0] &+ transaction.value
        if recipient == ShardCast.counter { expected.calls += 1 }
    }

    /// The escrow on the root equals the shards' balances plus the messages in flight, also those to and from the root.
    private mutating func checkSupply(on root: Sight) -> Oracle.Violation? {
        var total: UInt256 = 0
        (messagesInFlight, messagesDelivered) = (0, 0)
        for (number, ledger) in zip(index.rules.numbers, ledgers.compactMap(\.self)) {
            let id: UInt64 = index.rules.chainID(ofShard: number)
            total += ledger.supply
            for source in index.rules.numbers.map(index.rules.chainID(ofShard:)) {
                let received = Int(
                    readingWholeLedger { () throws(StateGap) in
                        try ledger.storage(SystemAddress.mailbox, Lane(to: source).receivedSlot)
                    }.truncatedToUInt64)
                let values: [UInt256] = sent[[source, id]] ?? []
                guard received <= values.count else {
                    return .messageMishandled(
                        chain: id, why: "has received messages that are not final on chain \(source)")
                }
                total += values[received...].reduce(0, +)
                (messagesInFlight, messagesDelivered) = (
                    messagesInFlight + values.count - received, messagesDelivered + received
                )
            }
        }
        let escrow: UInt256 = root.account(SystemAddress.shards).balance
        return total == escrow ? nil : .wrongSupply(chain: index.rules.chainID, expected: escrow, found: total)
    }

    /// Once nothing is in flight: every account has on its shard what the receipts say.
    var finalViolation: Oracle.Violation? {
        for (account, balance) in expected.balances.sorted(by: { $0.key < $1.key }) {
            guard let ledger = ledgers[Int(index.placement.home(of: account).shard) - 1] else { continue }
            let (found, calls) = readingWholeLedger { () throws(StateGap) in
                (try ledger.account(account)?.balance ?? 0, try ledger.storage(account, 0))
            }
            if found != balance {
                return .shardLoss("\(account.short) has \(found) peb, and its receipts say \(balance)")
            }
            guard account == ShardCast.counter, calls != expected.calls else { continue }
            return .shardLoss("the counter has counted \(calls) calls, and the receipts say \(expected.calls)")
        }
        return nil
    }
}
