import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

struct `A chain under Amsterdam` {
    private static let newcomer: Address = Address(Bytes(repeating: 0x31, count: 20))
    private static let newAccount: Gas = 183_600

    private static func chain(
        _ hardfork: Hardfork = .amsterdam, gasLimit: Gas = 60_000_000, _ change: (inout ChainRules) -> Void = { _ in }
    ) throws -> SampleChain {
        try SampleChain(extraAccounts: SampleContract.allCases.map(\.account), gasLimit: gasLimit) { rules in
            rules.features = [hardfork.entry].compactMap(\.self)
            rules.codeBytesMax = hardfork.codeBytesMax
            rules.hasKlaytnTransactions = true
            change(&rules)
        }
    }

    private func payment(on chain: SampleChain, from: Int = 0, gas: Gas = 204_600) throws -> SentTransaction {
        try chain.call(Address(Bytes(repeating: 0x31 + UInt8(from), count: 20)), from: from, value: 5, gasLimit: gas)
    }

    private func results(in block: ValidatedBlock) -> [RecordedResult] {
        block.accessList.entries.compactMap { if case .result(_, let result) = $0 { result } else { nil } }
    }

    private func block(_ built: ValidatedBlock, changing change: (inout Header) -> Void) -> Block {
        var header: Header = built.block.header
        change(&header)
        return Block(header: header, transactions: built.block.transactions, extension: built.block.extension)
    }

    private func subject(_ position: Int, of built: ValidatedBlock) -> TransactionCase {
        TransactionCase(
            header: built.block.header, transaction: built.block.transactions[position],
            sender: built.senders[position], position: position)
    }

    @Test func `charges a new account as state gas, and logs the payment alone`() throws {
        let chain: SampleChain = try Self.chain()
        let built: ValidatedBlock = try chain.build([payment(on: chain), payment(on: chain, from: 1, gas: 204_599)])
        #expect(built.receipts.map(\.succeeded) == [true, false])
        #expect(built.receipts.map(\.cumulativeGasUsed) == [204_600, 409_199])
        #expect(results(in: built).map(\.stateGas) == [Self.newAccount, 0])
        #expect(built.block.header.gasUsed == 21_000 + 204_599)
        let topics: [Hash32] = [
            keccak256(Bytes("Transfer(address,address,uint256)".utf8)), UInt256(chain.accountKeys[0].address).hash,
            UInt256(Self.newcomer).hash,
        ]
        let log: Log = Log(address: SystemAddress.caller, topics: topics, data: UInt256(5).hash.bytes)
        #expect(built.receipts.map(\.logs) == [[log], []])
        #expect(chain.fault(of: built.block) == nil)
        #expect(!built.addressEntries.contains { $0.address == SystemAddress.caller })
    }

    @Test func `fills a block in each dimension by itself`() throws {
        let chain: SampleChain = try Self.chain(gasLimit: 600_000)
        let burning: SentTransaction = try chain.call(.burner, from: 9, gasLimit: 300_000)
        let built: ValidatedBlock = try chain.build([burning] + (0..<4).map { try payment(on: chain, from: $0) })
        #expect(built.receipts.last?.cumulativeGasUsed == 300_000 + 3 * 204_600)
        #expect(built.block.header.gasUsed == 3 * Self.newAccount)
        #expect(chain.fault(of: built.block) == nil)
        #expect(chain.fault(of: block(built) { $0.gasUsed = 300_000 + 3 * 21_000 })?.rule == .gasUsed)
    }

    @Test(arguments: [(65_536, true), (65_537, false)])
    func `deploys 64 KiB with the gas above the cap`(size: Int, fits: Bool) throws {
        let chain: SampleChain = try Self.chain(gasLimit: 120_000_000)
        // PUSH3 size PUSH0 RETURN
        let initCode: Bytes = [0x62, 1, 0, UInt8(size & 0xff), 0x5f, 0xf3]
        let built: ValidatedBlock = try chain.build([chain.creation(initCode, from: 0, gasLimit: 110_000_000)])
        #expect(built.receipts.map(\.succeeded) == [fits])
        #expect(built.block.header.gasUsed == (fits ? Self.newAccount + 65_536 * 1_530 : 1 << 24))
        let (_, witness) = try recordReplay(
            of: subject(0, of: built), after: chain.ledger, built.accessList, on: chain.spec)
        let proven: TransactionReplay = try replay(
            subject(0, of: built), stateRoot: chain.ledger.stateRoot, accessListRoot: built.accessList.root,
            witness: witness, on: chain.spec)
        #expect(proven.fault == nil)
    }

    @Test func `caps execution even if the chain has lifted the cap on gas limits`() throws {
        let chain: SampleChain = try Self.chain { $0.transactionGasMax = 60_000_000 }
        let built: ValidatedBlock = try chain.build([chain.call(.burner, from: 0, gasLimit: 60_000_000)])
        #expect(built.receipts.map(\.cumulativeGasUsed) == [1 << 24])
    }

    @Test func `has the hash of its access list without the results, and the slot 0`() throws {
        let chain: SampleChain = try Self.chain()
        #expect(chain.head.header.blockAccessListHash == keccak256([0xc0]))
        let built: ValidatedBlock = try chain.build([payment(on: chain)])
        let accesses: [BlockAccess] = built.accessList.entries.filter { $0.address != SystemAddress.caller }
        #expect(built.block.header.blockAccessListHash == (try BlockAccessList(accesses)).ethereumHash)
        #expect(built.block.header.slotNumber == 0)
        #expect(try BlockAccessList(rlp: built.accessList.rlp) == built.accessList)
        #expect(chain.fault(of: block(built) { $0.blockAccessListHash = .zero })?.rule == .blockAccessListHash)
        #expect(chain.fault(of: block(built) { $0.slotNumber = 1 })?.rule == .fixedFields)
    }

    @Test func `differs from one under Osaka, which has neither fields nor results`() throws {
        let chain: SampleChain = try Self.chain(.osaka)
        let built: ValidatedBlock = try chain.build([payment(on: chain)])
        #expect(built.block.header.gasUsed == 21_000 && built.receipts[0].logs.isEmpty && results(in: built).isEmpty)
        let extended: Block = block(built) { header in
            header.blockAccessListHash = built.accessList.ethereumHash
            header.slotNumber = 0
        }
        #expect(chain.fault(of: extended)?.rule == .fixedFields)
    }

    @Test(arguments: ["state gas", "log"])
    func `has a proof by one transaction against a wrong result`(part: String) throws {
        let chain: SampleChain = try Self.chain()
        let built: ValidatedBlock = try chain.build((0..<3).map { try payment(on: chain, from: $0) })
        let forged: BlockAccessList = try BlockAccessList(
            built.accessList.entries.map { entry in
                guard case .result(2, let right) = entry else { return entry }
                let wrong: RecordedResult = RecordedResult(
                    succeeded: true, gasUsed: right.gasUsed, executionGas: right.executionGas,
                    stateGas: part == "log" ? right.stateGas : 0, logs: part == "log" ? [] : built.receipts[1].logs)
                return .result(index: 2, wrong)
            })
        let faults: [Int?] = try (0..<3).map { position in
            let subject: TransactionCase = subject(position, of: built)
            let (_, witness) = try recordReplay(of: subject, after: chain.ledger, forged, on: chain.spec)
            return try replay(
                subject, stateRoot: chain.ledger.stateRoot, accessListRoot: forged.root, witness: witness,
                on: chain.spec
            ).fault?.transactionIndex
        }
        #expect(faults == [nil, 1, nil])
    }

    @Test(arguments: 0..<3 as Range<UInt64>)
    func `validates what it builds, and replays each transaction alone`(seed: UInt64) throws {
        var chain: SampleChain = try Self.chain()
        var random: SeededRandom = SeededRandom(seed: seed)
        for _ in 0..<2 {
            let built: ValidatedBlock = try chain.build(chain.randomCalls(12, using: &random))
            #expect(chain.fault(of: built.block) == nil)
            #expect(results(in: built).count == built.receipts.count)
            for position in built.receipts.indices {
                let (replay, _) = try recordReplay(
                    of: subject(position, of: built), after: chain.ledger, built.accessList, on: chain.spec)
                #expect(replay.fault == nil)
            }
            try chain.append(built)
        }
    }

    @Test(arguments: KlaytnType.allCases)
    func `runs a Klaytn transaction at Amsterdam's price and the type's surcharge`(type: KlaytnType) throws {
        var chain: SampleChain = try Self.chain()
        let fields: KlaytnTransaction = try chain.klaytn(
            type.purpose, type.payment,
            to: type.purpose == .smartContractExecution ? SampleContract.keeper.address : nil,
            value: 5, key: .publicKey(chain.publicKey(1)))
        let built: ValidatedBlock = try chain.build([chain.candidate(fields)])
        #expect(chain.fault(of: built.block) == nil)
        try chain.append(built)
        let receipt: Receipt = try #require(built.receipts.first)
        let bases: [KlaytnType.Purpose: Gas] = [
            .accountUpdate: 32_000, .smartContractDeploy: 24_000 + Self.newAccount, .cancel: 12_000,
            .chainDataAnchoring: 12_000, .smartContractExecution: 21_000 + 2_111,
        ]
        let surcharge: Gas = [.byFeePayer: 10_000, .shared: 15_000][type.payment] ?? 0
        #expect(receipt.succeeded && receipt.cumulativeGasUsed == (bases[type.purpose] ?? 21_000) + surcharge)
        #expect(receipt.logs.count == (type.fields.contains(.value) ? 1 : 0))
        #expect(try (chain.balance(chain.accountKeys[9].address) < 1_000 * SampleChain.klay) == (surcharge > 0))
    }

    @Test func `deploys by the CREATE2 factory, and runs SLOTNUM`() throws {
        var chain: SampleChain = try Self.chain()
        let factory: Address = try Address(hex: "0x4e59b44847b379578588920ca78fbf26c0b4956c")
        // SLOTNUM ISZERO PUSH0 SSTORE
        let initCode: Bytes = [0x4b, 0x15, 0x5f, 0x55]
        var content: Transaction.Content = try chain.content(from: 0, to: factory, value: 0)
        content.data = Hash32.zero.bytes + initCode
        content.gasLimit = 500_000
        try chain.grow([chain.candidate(content, from: 0)])
        let prefix: Bytes = [0xff] + factory.bytes + Hash32.zero.bytes
        #expect(try chain.ledger.storage(Address(lastBytesOf: keccak256(prefix + keccak256(initCode).bytes)), 0) == 1)
        let codeHash: String = "0x2fa86add0aed31f33a762c9d88e807c475bd51d0f52bd0955754b2608f7e4989"
        #expect(try chain.ledger.account(factory)?.codeHash.hex == codeHash)
    }

    @Test func `cannot be a parent`() throws {
        #expect(try Self.chain(.osaka) { $0.canHaveChildren = true }.rules.hardforkProblem == nil)
        var rules: ChainRules = try Self.chain().rules
        #expect(rules.hardforkProblem == nil)
        rules.canHaveChildren = true
        #expect(rules.hardforkProblem != nil)
    }
}
