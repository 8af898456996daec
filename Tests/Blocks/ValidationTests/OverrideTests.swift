import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

@Suite struct OverrideTests {
    private var chain: SampleChain
    private let stranger = Address(Bytes(repeating: 0x77, count: 20))

    init() throws { chain = try SampleChain.withOverrides() }

    @Test mutating func `a block applies its overrides in order, before its transactions`() throws {
        let sender = chain.accountKeys[0].address
        let changes: [Override.Change] = [
            .addedBalance(stranger, 1), .balance(stranger, 10), .addedBalance(stranger, 5), .nonce(sender, 1),
        ]
        let block = try chain.build([chain.transfer(from: 0)], overriding: changes)
        #expect(block.block.transactions.isEmpty, "its nonce is too low by then")
        #expect(try chain.fault(of: Block(rlp: block.block.rlp)) == nil)
        try chain.append(block)
        #expect(try chain.balance(stranger) == 15)
    }

    /// Otherwise the flat state and the trie would differ when the slot is written again, and the node would halt.
    @Test mutating func `an account with storage is never deleted`() throws {
        let steps: [[Override.Change]] = [
            [.storage(stranger, slot: 1, value: 2)], [.nonce(stranger, 0)],
            [.code(stranger, [0]), .nonce(stranger, 0)],
            [.code(stranger, [])], [.storage(stranger, slot: 1, value: 3)],
        ]
        var nonces: [UInt64?] = []
        for changes in steps {
            try chain.append(chain.build(overriding: changes))
            nonces.append(try chain.ledger.account(stranger)?.nonce)
        }
        #expect(nonces == [1, 1, 0, 1, 1])
        #expect(try chain.ledger.storage(stranger, 1) == 3)
    }

    @Test func `a chain without the amendment rejects them`() throws {
        let old = try SampleChain { $0.isForDevelopment = true }
        #expect(try old.fault(of: old.build(overriding: [.balance(stranger, 1)]).block)?.rule == .overrides)
    }

    @Test(arguments: [
        [.mine(step: nil, run: 0), .baseFee(1)], [.gasLimit(1)],
        [Override.Change](repeating: .code(.zero, Bytes(repeating: 1, count: Override.codeBytesMax)), count: 8),
    ])
    func `invalid overrides make a block invalid`(changes: [Override.Change]) throws {
        #expect(try chain.fault(of: chain.build(overriding: changes).block)?.rule == .overrides)
    }

    static let mutations: [HeaderMutation] = [
        HeaderMutation("the usual base fee", .baseFee) { header, _ in header.baseFeePerGas = 875_000_000 },
        HeaderMutation("the usual gas limit", .gasLimit) { header, _ in header.gasLimit = 60_000_000 },
        HeaderMutation("another beneficiary", .proposer) { header, _ in header.beneficiary = .zero },
        HeaderMutation("another prevRandao", .fixedFields) { header, _ in header.prevRandao = keccak256([]) },
        HeaderMutation("another second", .timestamp) { header, blockExtension in
            header.timestamp += 1
            blockExtension.timestampMilliseconds += 1_000
        },
        HeaderMutation("a forgotten interval", .overrides) { _, blockExtension in
            blockExtension.cheats.timestampInterval = nil
        },
        HeaderMutation("a forgotten run", .overrides) { _, blockExtension in blockExtension.cheats.parentRun = 0 },
        HeaderMutation("the height after the sealed parent", .number) { header, _ in header.number = 2 },
        HeaderMutation("an override that was not applied", .accessListRoot) { _, blockExtension in
            blockExtension.cheats.overrides.append(Override(id: 9, .balance(.zero, 1)))
        },
    ]

    @Test(arguments: mutations)
    mutating func `a header must follow the overrides`(mutation: HeaderMutation) throws {
        try chain.append(
            chain.build(overriding: [.coinbase(stranger), .timestampInterval(seconds: 12), .mine(step: 5, run: 10)]))
        let built = try chain.build(overriding: [.baseFee(7), .gasLimit(9_000_000), .prevRandao(.zero)]).block
        #expect(chain.fault(of: built) == nil)
        #expect(built.number == 12 && built.header.timestamp == chain.head.header.timestamp + 62)
        var (header, blockExtension) = (built.header, built.extension)
        mutation.change(&header, &blockExtension)
        header.extraData = blockExtension.hash.bytes
        #expect(
            chain.fault(of: Block(header: header, transactions: [], extension: blockExtension))?.rule == mutation.rule)
    }

    @Test(arguments: [(true, 1_112), (false, 12)] as [(Bool, UInt64)])
    func `time increases are added to an interval only with the amendment`(isAmended: Bool, step: UInt64) {
        var rules = chain.rules
        if isAmended { rules.features.append(.intervalIncreases) }
        let changes: [Override.Change] = [
            .timeIncrease(seconds: 100), .timestampInterval(seconds: 12), .timeIncrease(seconds: 1_000),
        ]
        let cheats = BlockCheats(changes.map { Override(id: 1, $0) }, after: BlockCheats(), clockOffset: 0)
        #expect(cheats.dueMilliseconds(after: 5_000, under: rules) == (5 + step) * 1_000)
    }

    @Test mutating func `a run pays the rewards of all its blocks, and BLOCKHASH knows them`() throws {
        let run = try chain.build(overriding: [.mine(step: 1, run: 1_000)])
        try chain.append(run)
        let rules = chain.rules
        let paid = try [run.block.header.beneficiary, rules.pocFund, rules.kirFund].map(chain.balance).reduce(0, +)
        #expect(paid == rules.blockReward &* 1_001)
        try chain.grow()
        let head = ChainHead(run.block, certificate: nil)
        for height in [746, 1_000, 1_001] as [Height] {
            #expect(try chain.ledger.blockHash(height) == head.hash(at: height))
        }
    }

    @Test func `values out of range cannot be decoded`() {
        let changes: [Override.Change] = [
            .mine(step: nil, run: EmptyRun.countMax + 1), .mine(step: Override.secondsMax, run: 1), .nonce(.zero, .max),
            .timestamp(seconds: .max), .timeIncrease(seconds: .max), .clockOffset(milliseconds: .min),
        ]
        for change in changes { #expect(throws: RLPError.self) { try Override.Change(rlp: change.rlp) } }
    }

    @Test(arguments: [true, false])
    func `a Klaytn transaction may claim its sender only on a chain with overrides`(hasOverrides: Bool) throws {
        var rules = chain.rules
        rules.hasKlaytnTransactions = true
        if !hasOverrides { rules.features = [] }
        var fields = KlaytnTransaction(
            KlaytnType(.valueTransfer), chainID: rules.chainID, nonce: 0, gasPrice: 0, gasLimit: 21_000, from: stranger,
            to: stranger)
        for (claimed, isValid) in [(stranger, hasOverrides), (Address.zero, false)] {
            fields.signatures = [.claim(of: claimed)]
            let transaction = try Transaction(fields)
            #expect((try? TransactionRules(rules).sender(of: transaction, at: 0)) == (isValid ? stranger : nil))
            #expect((try? transaction.sender(under: rules)) == (isValid ? stranger : nil))
        }
    }
}
