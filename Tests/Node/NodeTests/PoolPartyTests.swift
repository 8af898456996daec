import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

@testable import Node

/// A pool beside a chain with Klaytn's transactions.
private final class Stage {
    var chain: SampleChain
    var pool: TransactionPool
    private var late = LateChanges()

    init(_ limits: PoolLimits = PoolLimits(), removesRoles: Bool = false) throws {
        chain = try SampleChain.withKlaytn(removesRoles: removesRoles)
        pool = TransactionPool(rules: chain.rules, limits: limits)
    }

    var candidates: [SentTransaction] { pool.candidates(baseFee: 1, max: 1_000) }

    func entry(_ sent: SentTransaction) throws -> OfferedTransaction {
        var entry = OfferedTransaction(sent, account: try chain.ledger.account(sent.sender))
        try entry.readParties(account: chain.ledger.account, storage: chain.ledger.storage)
        return entry
    }

    /// "taken", or the refusal up to its details.
    func offer(_ entry: OfferedTransaction) -> String {
        do { try pool.add(late.current(entry)) } catch { return String(error.description.prefix { $0 != ":" }) }
        return "taken"
    }

    func offer(_ fields: KlaytnTransaction, by: [Int]? = nil, paidBy: [Int]? = nil) throws -> String {
        try offer(entry(chain.candidate(fields, by: by, paidBy: paidBy)))
    }

    /// - Returns: How many of them are in the block.
    @discardableResult
    func seal(_ transactions: [SentTransaction]) throws -> Int {
        let block = try chain.grow(transactions).validated
        let keys = block.changes.storage.filter { $0.address == SystemAddress.accountKeys }
        pool.update(accounts: block.changes.accounts.map { ($0.address, $0.after) }, keys: keys)
        late.add(block.changes.accounts, keys: keys)
        return block.receipts.count
    }

    /// A transfer whose gas may cost so many KLAY.
    func costing(_ klay: UInt256, _ payment: KlaytnType.Payment = .byFeePayer, from: Int) throws -> KlaytnTransaction {
        var fields = try chain.klaytn(.valueTransfer, payment, from: from)
        (fields.gasLimit, fields.gasPrice) = (100_000, klay * SampleChain.klay / 100_000)
        return fields
    }

    func update(of account: Int = 0, to key: Int, nonce: UInt64? = nil) throws -> KlaytnTransaction {
        try chain.klaytn(.accountUpdate, from: account, key: .publicKey(chain.publicKey(key)), nonce: nonce)
    }
}

struct `A pool with Klaytn's transactions` {
    private let poorPayer = "insufficient funds of the fee payer for gas * price"

    @Test
    func `reserves all that a fee payer has promised, and what it sends itself`() throws {
        let stage = try Stage()
        #expect(try stage.offer(stage.costing(400, from: 0)) == "taken")
        #expect(try stage.offer(stage.costing(1_000, .shared, from: 1)) == "taken")
        #expect(try stage.offer(stage.costing(301, from: 2)) == poorPayer)
        #expect(try stage.offer(stage.costing(301, .bySender, from: 9)) == "insufficient funds for gas * price + value")
        #expect(try stage.offer(stage.costing(200, .bySender, from: 9)) == "taken")
        #expect(try stage.offer(stage.costing(101, from: 2)) == poorPayer)
        #expect(try stage.offer(stage.costing(500, from: 0)) == "taken", "what it replaces counts no more")
        #expect(try stage.seal(stage.candidates) == 3)
        #expect(stage.pool.parties[stage.chain.accountKeys[9].address] == nil)
    }

    @Test(arguments: [false, true])
    func `foresees the roles that a pending update removes`(removesRoles: Bool) throws {
        let stage = try Stage(removesRoles: removesRoles)
        let keys: [KlaytnKey] = (1...3).map { .publicKey(stage.chain.publicKey($0)) }
        try stage.seal([stage.chain.candidate(stage.chain.klaytn(.accountUpdate, key: .roles(keys)))])
        #expect(try stage.offer(stage.chain.klaytn(.accountUpdate, key: .roles([keys[0]])), by: [2]) == "taken")
        let next = try stage.chain.klaytn(.accountUpdate, key: .legacy, nonce: 2)
        #expect(try stage.offer(next, by: [removesRoles ? 2 : 1]) == "invalid sender")
        #expect(try stage.offer(next, by: [removesRoles ? 1 : 2]) == "taken")
        #expect(try stage.seal(stage.candidates) == 2)
    }

    @Test
    func `reserves a fee payer's funds only while no nonce gap precedes the transaction`() throws {
        let stage = try Stage()
        var gapped = try stage.costing(900, from: 0)
        gapped.nonce += 1
        #expect(try stage.offer(gapped) == "taken")
        #expect(try stage.offer(stage.costing(500, from: 1)) == "taken")
        #expect(try stage.offer(stage.costing(400, .bySender, from: 9)) == "taken")
        let first = try stage.chain.candidate(stage.costing(1, .bySender, from: 0))
        #expect(try stage.offer(stage.entry(first)) == "taken")
        #expect(try stage.offer(stage.costing(50, from: 2)) == poorPayer)
        stage.pool.remove(hash: first.transaction.hash)
        #expect(try stage.offer(stage.costing(50, from: 2)) == "taken")
    }

    @Test
    func `drops the successors of a transaction that has lost its fee payer, in anvil's place`() throws {
        var limits = PoolLimits()
        limits.dropsUnminable = true
        let stage = try Stage(limits)
        var successor = try stage.costing(1, .bySender, from: 0)
        successor.nonce += 1
        #expect(try [stage.offer(stage.costing(900, from: 0)), stage.offer(successor)] == ["taken", "taken"])
        try stage.seal([stage.chain.transfer(from: 9, to: .zero, value: 950 * SampleChain.klay)])
        #expect(stage.pool.isEmpty)
    }

    @Test
    func `lets a cancellation replace at any price, and what it has replaced not come back`() throws {
        let stage = try Stage()
        var cancel = try stage.chain.klaytn(.cancel)
        #expect(try stage.offer(stage.costing(900, from: 0)) == "taken")
        #expect(try stage.offer(cancel) == "taken")
        #expect(try stage.offer(stage.costing(900, from: 0)) == "replacement transaction underpriced")
        cancel.gasLimit += 1
        #expect(try stage.offer(cancel) == "replacement transaction underpriced")
        #expect(try stage.offer(stage.costing(1_000, from: 1)) == "taken")
    }

    @Test
    func `counts on updates and deployments that wait, for as long as they do`() throws {
        let stage = try Stage()
        let contract = createAddress(sender: stage.chain.accountKeys[0].address, nonce: 1)
        let code = SampleContract.creation(of: SampleContract.counter.code)
        let deployment = try stage.chain.klaytn(.smartContractDeploy, input: code, nonce: 1)
        let call = try stage.chain.klaytn(.smartContractExecution, to: contract, nonce: 2)
        #expect(try stage.offer(deployment, by: [1]) == "invalid sender")
        #expect(try stage.offer(stage.update(to: 1)) == "taken")
        #expect(try stage.offer(deployment) == "invalid sender")
        #expect(try stage.offer(call, by: [1]) == "not a program account")
        #expect(try [deployment, call].map { try stage.offer($0, by: [1]) } == ["taken", "taken"])
        #expect(try stage.chain.build(stage.candidates).receipts.count == 3)
        try stage.seal([stage.chain.transfer(from: 0)])
        #expect(stage.pool.isEmpty)
    }

    @Test(arguments: 0..<4)
    func `drops what a block has made impossible, and does not take it for having read too early`(number: Int) throws {
        let stage = try Stage()
        var fields = try stage.costing(100, from: 0)
        fields.nonce = 1
        let early = try stage.entry(stage.chain.candidate(fields))
        #expect(stage.offer(early) == "taken")
        let ends = try [
            (stage.chain.candidate(stage.update(to: 1)), "invalid sender"),
            (stage.chain.candidate(stage.update(of: 9, to: 1)), "invalid fee payer"),
            (stage.chain.transfer(from: 9, to: .zero, value: 950 * SampleChain.klay), poorPayer),
            (stage.chain.delegation(of: 8, nonce: 0), "recipient must be an EOA without code"),
        ]
        try stage.seal([ends[number].0])
        #expect(stage.pool.isEmpty)
        #expect(stage.offer(early) == ends[number].1)
    }

    @Test
    func `keeps so many updates of one account and no more`() throws {
        var limits = PoolLimits()
        limits.updatesPerSenderMax = 2
        let stage = try Stage(limits)
        #expect(
            try (0..<3).map { try stage.offer(stage.update(to: 0, nonce: $0)) } == [
                "taken", "taken", "account limit exceeded",
            ])
    }

    @Test(arguments: 0..<6 as Range<UInt64>)
    func `never keeps pending what no block would take`(seed: UInt64) throws {
        let stage = try Stage()
        var (random, included) = (SeededRandom(seed: seed), 0)
        for _ in 0..<8 {
            for _ in 0..<20 {
                let purposes: [KlaytnType.Purpose] = [.accountUpdate, .cancel, .valueTransfer]
                let from = random.below(3)
                var fields = try stage.chain.klaytn(
                    purposes[random.below(3)], KlaytnType.Payment.allCases[random.below(3)], from: from,
                    value: UInt256(random.next() % 200) * SampleChain.klay,
                    key: random.below(2) == 0 ? .legacy : .publicKey(stage.chain.publicKey(5)))
                let payer = random.below(3)
                (fields.nonce, fields.feePayer) = (
                    fields.nonce + random.next() % 3, stage.chain.accountKeys[payer].address
                )
                fields.gasPrice = UInt256(1 + random.next() % 300) * 1_000_000_000_000
                _ = try stage.offer(fields, by: [[from, 5][random.below(2)]], paidBy: [[payer, 5][random.below(2)]])
            }
            included += try stage.seal(Array(stage.candidates.prefix(3)))
            for content in stage.pool.content {
                guard let first = content.pending.first else { continue }
                #expect(try stage.chain.build([SentTransaction(first, from: content.sender)]).receipts.count == 1)
            }
        }
        #expect(included > 8)
    }
}
