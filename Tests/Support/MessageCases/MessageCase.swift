import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import FuzzCases
import Primitives
import ShardAgents
import ShardContracts
import ShardSimulator
import Simulator
import Validation

/// Random programs run on shards with moves, or as messages to a child chain, and again on one plain chain.
public struct MessageCase {
    private var generator: SeededGenerator
    private let isAmended: Bool
    private let users = SmallTree.users.prefix(5).map(\.self)
    /// By creator. The first of each is a factory.
    private let groups = SmallTree.users.prefix(2).map { key in
        (0..<4).map { createAddress(sender: key.address, nonce: $0) }
    }

    /// BLOCKHASH, COINBASE, TIMESTAMP, NUMBER and PREVRANDAO, which differ between any two chains.
    private static let blockOpcodes = Set(UInt8(0x40)...0x44)
    /// A message's origin is its relayer.
    private static let origin: UInt8 = 0x32

    public init(seed: UInt64, isAmended: Bool = true) {
        (generator, self.isAmended) = (SeededGenerator(seed: seed), isAmended)
    }

    private mutating func drawGasLimit() -> Gas {
        generator.pick(5_000_000...(generator.chance(60) ? 8_000_000 : 60_000_000))
    }

    private mutating func drawCode(of group: [Address], isForShards: Bool) -> [Bytes] {
        let contracts = Array(
            (generator.chance(30) ? Array(groups.joined()) : group).filter { $0 != groups[0][0] && $0 != groups[1][0] })
        return [factoryCode]
            + group.dropFirst().map { _ in
                randomContract(
                    seed: generator.next(), naming: contracts + users.map(\.address),
                    inspecting: isForShards ? contracts : nil,
                    without: Self.blockOpcodes.union(isForShards ? [] : [Self.origin]))
            }
    }

    private mutating func sendRandomCalls(on tree: inout SmallTree) {
        for _ in 0..<generator.pick(2...10) {
            let (group, sweeper) = (generator.oneOf(groups), sweeperCode(to: users[Int(generator.pick(3...4))].address))
            var call = ContractCall(to: group[Int(generator.pick(1...3))], value: UInt256(generator.pick(0...2_000)))
            switch generator.pick(0...9) {
            case 0, 1: (call.to, call.data) = (group[0], sweeper)
            case 2, 3: call.to = product(of: group[0], sweeper)
            case 4: call.to = generator.oneOf(users).address
            default: call.data = (0..<generator.pick(0...68)).map { _ in UInt8(generator.pick(0...255)) }
            }
            tree.send(
                call, gas: generator.pick(30_000...(generator.chance(50) ? 400_000 : 2_400_000)),
                from: generator.oneOf(users))
        }
    }

    /// - Returns: How many transactions were sent and compared, and how many moves there were.
    public mutating func runOnShards() async throws -> (sent: Int, compared: Int, moves: Int) {
        let (count, gasLimit) = (UInt8(generator.pick(2...3)), drawGasLimit())
        var tree = try await SmallTree(shards: count, gasLimit: gasLimit, isAmended: isAmended, seed: generator.next())
        for (group, key) in zip(groups, users) {
            for code in drawCode(of: group, isForShards: true) { _ = tree.deploy(code, from: key) }
        }
        try await tree.settle()
        for _ in 0..<10 {
            if generator.chance(30) {
                tree.move(
                    generator.oneOf(users + users.prefix(2)).address, to: UInt8(generator.pick(1...UInt64(count))))
            }
            sendRandomCalls(on: &tree)
            try await tree.step()
        }
        try await tree.settle()
        // A shard does not charge for new accounts, so all that programs can pay must exist.
        let payable = (Precompiles.addresses(of: .osaka) + [.zero]).map { GenesisAccount(address: $0, nonce: 1) }
        var plain = PlainChain(
            tree.index.rules.chainID, gasLimit,
            payable + SmallTree.users.map { GenesisAccount(address: $0.address, balance: TreeAccounts.fortune) })
        let succeeded = tree.listed.filter(\.succeeded)
        for entry in succeeded {
            guard let sent = tree.sent[entry.hash] else {
                throw MessageCaseFailure(description: "nobody has sent \(entry.hash)")
            }
            try demand(
                plain.run(sent) == entry.logs.map(\.log), "\(entry.hash) fails or has other logs on a plain chain")
        }
        try demand(
            tree.index.blocks.flatMap(\.logs).map(\.log) == succeeded.flatMap(\.logs).map(\.log),
            "the blocks have other logs than the receipts")
        try plain.compare(with: tree)
        return (tree.sent.count, succeeded.count, tree.index.placement.moves.count)
    }

    /// - Returns: How many messages were sent, and how many of them have succeeded. The others must fail on both chains.
    public mutating func runOnChild() async throws -> (sent: Int, succeeded: Int) {
        let contracts = groups.flatMap { group in
            zip(group, drawCode(of: group, isForShards: false)).map { GenesisAccount(address: $0, nonce: 1, code: $1) }
        }
        let gasLimit = drawGasLimit()
        var tree = try await SmallTree(
            shards: nil, gasLimit: gasLimit, isAmended: isAmended, accounts: contracts, seed: generator.next())
        for _ in 0..<6 { sendRandomCalls(on: &tree) }
        try await tree.settle()
        let (id, deliveries) = (tree.worlds[1].genesis.rules.chainID, try await tree.deliveries())
        try demand(
            deliveries.count == tree.sent.count, "\(deliveries.count) of \(tree.sent.count) messages have arrived")
        let deposits = deliveries.filter(\.succeeded).reduce(UInt256.zero) { $0 + $1.message.value }
        var plain = PlainChain(
            id, gasLimit, contracts + [GenesisAccount(address: SystemAddress.mailbox, balance: deposits)])
        for (number, (message, succeeded, logs)) in deliveries.enumerated() {
            var content = Transaction.Content(
                chainID: id, nonce: 0, maxFeePerGas: 0, to: message.to, value: message.value, data: message.data)
            content.gasLimit = content.intrinsicGas + message.gas
            let found = try plain.run(
                SentTransaction(.claimed(content, from: SystemAddress.mailbox), from: SystemAddress.mailbox))
            try demand(found == (succeeded ? logs : nil), "message \(number + 1) has another result as a transaction")
        }
        let held = tree.worlds[0].sight().letters(to: id).held
        try demand(held == deposits, "the parent holds \(held) peb for deposits of \(deposits)")
        try plain.compare(with: tree)
        return (deliveries.count, deliveries.count(where: \.succeeded))
    }
}

/// Ethereum's rules, without native contracts.
private struct PlainChain {
    private var ledger: MemoryLedger
    private let context: TransactionContext
    private let machine = Machine()

    init(_ chainID: UInt64, _ gasLimit: Gas, _ accounts: [GenesisAccount]) {
        ledger = MemoryLedger(holding: accounts)
        let block = BlockEnvironment(
            chainID: chainID, number: 1, timestamp: 1, beneficiary: Address(truncating: 0xc01b_ba5e),
            gasLimit: gasLimit, baseFeePerGas: 0, prevRandao: .zero)
        // Failed transactions leave gaps in the nonces, and the mailbox has only the KLAY of the successful messages.
        context = TransactionContext(
            in: block, policy: .ethereum(.osaka), gasLeft: .max, exemptions: [.nonce, .balance])
    }

    /// Nil if it fails.
    mutating func run(_ sent: SentTransaction) throws -> [Log]? {
        var journal = Journal(ledger)
        let outcome = try runTransaction(
            sent.transaction, from: sent.sender, in: context, journal: &journal, machine: machine)
        let changes = journal.changes()
        ledger.apply(changes, try Validation.settle(changes, on: ledger))
        return outcome.succeeded
            ? outcome.effects.logs.map { Log(address: $0.address, topics: $0.topics, data: $0.data) } : nil
    }

    func compare(with tree: SmallTree) throws {
        let ledgers = tree.worlds.indices.dropFirst().map(tree.ledger)
        for address in Set((ledgers + [ledger]).flatMap(\.allAccounts).map(\.address)).sorted() {
            let (expected, home) = (try ledger.account(address) ?? Account(), tree.ledger(of: address))
            let total = try ledgers.reduce(UInt256.zero) { try $0 + ($1.account(address)?.balance ?? 0) }
            try demand(total == expected.balance, "\(address) has \(total) peb instead of \(expected.balance)")
            guard !ShardRules.isOnEveryShard(address) else { continue }
            let found = try home.account(address) ?? Account()
            try demand(
                found.balance == total && found.codeHash == expected.codeHash
                    && (!found.hasCode || found.nonce == expected.nonce),
                "\(address) is \(found) instead of \(expected)")
            try demand(
                home.allWords(of: address).elementsEqual(ledger.allWords(of: address), by: ==),
                "\(address) has other storage")
        }
    }
}
