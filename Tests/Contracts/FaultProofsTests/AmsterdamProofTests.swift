import Chain
import Crypto
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

extension SampleChain {
    static func amsterdam(extraAccounts: [GenesisAccount] = [], gasLimit: Gas = 60_000_000) throws -> SampleChain {
        try SampleChain(
            extraAccounts: SampleContract.allCases.map(\.account) + extraAccounts, gasLimit: gasLimit,
            paysSenders: true, changingRules: { $0.features = [Hardfork.amsterdam.entry].compactMap(\.self) })
    }

    /// The same transaction with another gas limit.
    func withGas(_ gas: Gas, _ sent: SentTransaction) throws -> SentTransaction {
        var content: Transaction.Content = sent.transaction.content
        content.gasLimit = gas
        return candidate(content, from: try #require(accountKeys.firstIndex { $0.address == sent.sender }))
    }

    /// A payment that creates its recipient.
    fileprivate func gift(from sender: Int, gas: Gas = 204_600) throws -> SentTransaction {
        try withGas(gas, transfer(from: sender, to: Address(lastBytesOf: keccak256([0xaa, UInt8(sender)]))))
    }
}

struct `On an Amsterdam chain` {
    enum Misreport: CaseIterable, Sendable {
        case noStateGas, moreStateGas, noTransferLog

        var conduct: Conduct {
            var conduct: Conduct = .init()
            switch self {
            case .noStateGas: conduct.stateGas = .set(0)
            // The execution gas is still the larger sum, so the header's `gasUsed` is right.
            case .moreStateGas: conduct.stateGas = .add(1)
            case .noTransferLog: conduct.omitsTransferLogs = true
            }
            return conduct
        }
    }

    private let chain: SampleChain

    init() throws { chain = try .amsterdam() }

    private func misreported(_ misreport: Misreport) throws -> ValidatedBlock {
        try chain.build(
            [chain.call(.burner, from: 0, gasLimit: 500_000), chain.gift(from: 1)], conduct: misreport.conduct)
    }

    @Test(arguments: Misreport.allCases, Level.allCases)
    func `one transaction proves a wrong result, with only the genesis`(misreport: Misreport, level: Level) throws {
        let built: ValidatedBlock = try misreported(misreport)
        let accusation: Accusation = try chain.accusation(level, of: built.block)
        let proof: FaultProof = try #require(chain.prove(built.block, by: accusation, list: built.accessList))
        guard case .transaction(let evidence) = proof.evidence else {
            Issue.record("the proof is not of one transaction")
            return
        }
        #expect(evidence.position == (misreport == .moreStateGas ? 0 : 1))
        let genesis: Genesis = try Genesis(rlp: chain.genesis.rlp)
        let fault: ProvenFault = try verify(FaultProof(rlp: proof.rlp), on: genesis.spec, scheme: P256())
        #expect(fault.kind == .execution && fault.rule == "accessListRoot" && fault.guilty == accusation.accused)
        // Without the list, the whole block proves it.
        #expect(try chain.verdict(#require(chain.prove(built.block, by: accusation))).rule == "accessListRoot")
    }

    @Test func `no changed proof holds`() throws {
        let built: ValidatedBlock = try misreported(.noStateGas)
        let accusation: Accusation = try chain.accusation(.proposed, of: built.block)
        let proof: FaultProof = try #require(chain.prove(built.block, by: accusation, list: built.accessList))
        for offset in stride(from: 0, to: proof.rlp.count, by: 11) {
            var bytes: Bytes = proof.rlp
            bytes[offset] ^= 1
            #expect(throws: (any Error).self, "byte \(offset)") { try chain.verdict(FaultProof(rlp: bytes)) }
        }
        var evidence: TransactionEvidence = try chain.evidence(built, at: 1, by: accusation)
        evidence.header.slotNumber = 1
        #expect(throws: ProofRejection.self) { try chain.verdict(FaultProof(.transaction(evidence))) }
        let osaka: SampleChain = try .withContracts(paysSenders: true)
        #expect(throws: ProofRejection.self) { try osaka.verdict(proof) }
    }

    @Test(arguments: Level.allCases)
    func `each wrong field of the header has a proof`(level: Level) throws {
        let gift: [SentTransaction] = [try chain.gift(from: 0), try chain.call(.observer, from: 1)]
        let honest: BlockAccessList = try chain.build(gift).accessList
        let writes: BlockAccessList = try BlockAccessList(honest.entries.filter { $0.index != nil })
        try #require(writes.ethereumHash != honest.ethereumHash)
        let blocks: [Block] = try [
            chain.spoiled(gift) { header, _ in header.slotNumber = 1 },
            chain.spoiled(gift) { header, _ in
                header.slotNumber = nil
                header.blockAccessListHash = nil
            },
            chain.spoiled(gift) { header, _ in header.blockAccessListHash = writes.ethereumHash },
            chain.spoiled(gift) { header, blockExtension in
                header.blockAccessListHash = writes.ethereumHash
                blockExtension.accessListRoot = writes.root
            },
            // The sum of both dimensions, where their maximum is due.
            chain.spoiled(gift) { header, _ in header.gasUsed += 21_000 },
        ]
        let faults: [ProvenFault] = try blocks.map { block in
            let list: BlockAccessList = block.extension.accessListRoot == writes.root ? writes : honest
            return try chain.verdict(#require(chain.prove(block, by: chain.accusation(level, of: block), list: list)))
        }
        #expect(faults.map(\.kind) == [.header, .header, .execution, .execution, .execution])
        #expect(
            faults.map(\.rule) == ["fixedFields", "fixedFields", "blockAccessListHash", "accessListRoot", "gasUsed"])
    }

    @Test func `a block that exceeds only its limit of state gas has a proof`() throws {
        let small: SampleChain = try .amsterdam(gasLimit: 1_000_000)
        let gifts: [SentTransaction] = try (0..<6).map { try small.gift(from: $0) }
        let built: Block = try small.build(gifts, conduct: Conduct(waiving: [.blockGas])).block
        var header: Header = built.header
        header.gasUsed = header.gasLimit
        let block: Block = Block(header: header, transactions: built.transactions, extension: built.extension)
        let fault: ProvenFault = try small.verdict(
            #require(small.prove(block, by: small.accusation(.sealed, of: block))))
        #expect(fault.rule == "blockGas" && fault.transactionIndex == 5)
    }

    @Test func `a block whose senders pay for more gas than its limit convicts nobody`() throws {
        let small: SampleChain = try .amsterdam(gasLimit: 1_000_000)
        let burner: SentTransaction = try small.call(.burner, from: 9, gasLimit: 700_000)
        let built: ValidatedBlock = try small.build([burner] + (0..<5).map { try small.gift(from: $0) })
        try #require(built.receipts.count == 6 && built.receipts[5].cumulativeGasUsed > 1_700_000)
        try small.expectNoFault(in: built)
    }

    @Test func `a gas limit above the cap of execution convicts nobody`() throws {
        let built: ValidatedBlock = try chain.build([chain.gift(from: 0, gas: 30_000_000)])
        try #require(built.receipts.map(\.succeeded) == [true])
        try chain.expectNoFault(in: built)
    }

    @Test func `a contract that destroys itself and keeps its balance convicts nobody`() throws {
        // Creates, always at the same address, a contract that writes a slot and then names itself as its heir:
        // PUSH6 (PUSH1 1 PUSH0 SSTORE ADDRESS SELFDESTRUCT) PUSH0 MSTORE, PUSH0 PUSH1 6 PUSH1 26 CALLVALUE CREATE2 STOP
        let initCode: Bytes = [0x60, 1, 0x5f, 0x55, 0x30, 0xff]
        let factory: GenesisAccount = GenesisAccount(
            address: Address(Bytes(repeating: 0x0f, count: 20)), nonce: 1,
            code: [0x65] + initCode + [0x5f, 0x52, 0x5f, 0x60, 6, 0x60, 26, 0x34, 0xf5, 0x00])
        let parts: [Bytes] = [[0xff], factory.address.bytes, Hash32.zero.bytes, keccak256(initCode).bytes]
        var chain: SampleChain = try .amsterdam(extraAccounts: [factory])
        let built: ValidatedBlock = try chain.build(
            (0..<3).map { try chain.call(factory.address, from: $0, value: UInt256(UInt64($0)), gasLimit: 1_000_000) })
        try chain.expectNoFault(in: built)
        try chain.append(built)
        #expect(try chain.balance(Address(lastBytesOf: keccak256(Bytes(parts.joined())))) == 3)
    }

    @Test func `a block full of the cheapest transactions is not too large, but one more is`() throws {
        let small: SampleChain = try .amsterdam(gasLimit: 120_000)
        let own: Address = small.accountKeys[0].address
        let cheapest: [SentTransaction] = try (0..<11).map {
            try small.withGas(12_000, small.transfer(from: 0, to: own, nonce: $0))
        }
        func evidence(_ block: Block) throws -> OversizeEvidence? {
            OversizeEvidence(
                BodyEvidence(block: block, accusation: try small.accusation(.sealed, of: block)), under: small.rules)
        }
        let honest: Block = try small.build(cheapest).block
        #expect(honest.transactions.count == 10)
        #expect(try evidence(honest) == nil)
        #expect(try evidence(small.build(cheapest, conduct: Conduct(waiving: [.blockGas])).block) != nil)
    }
}
