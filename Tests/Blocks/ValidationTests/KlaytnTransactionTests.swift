import Chain
import Crypto
import EVM
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

extension SampleChain {
    /// The rule for which a block with these transactions is refused. An honest proposer leaves one of them out then.
    func brokenRule(_ candidates: SentTransaction...) throws -> BlockRule? {
        let block = try build(candidates, conduct: Conduct(waiving: Set(BlockRule.allCases))).block
        try #require(block.transactions.count == candidates.count)
        let rule = fault(of: block)?.rule
        #expect(try (build(candidates).block.transactions.count == candidates.count) == (rule == nil))
        return rule
    }
}

struct `A transaction of Klaytn` {
    @Test(arguments: KlaytnType.allCases)
    func `costs what its type says, and each party pays its share`(type: KlaytnType) throws {
        var chain = try SampleChain.withKlaytn(extraAccounts: [GenesisAccount(address: .zero, nonce: 1, code: [0])])
        let fields = try chain.klaytn(
            type.purpose, type.payment, to: type.purpose == .smartContractExecution ? .zero : nil, value: 5,
            key: .publicKey(chain.publicKey(1)))
        let sent = try chain.candidate(fields)
        #expect(try chain.brokenRule(sent) == nil)
        let receipt = try #require(try chain.grow([sent]).validated.receipts.first)
        let base: Gas = [.accountUpdate: 41_000, .smartContractDeploy: 53_000][type.purpose] ?? 21_000
        let (surcharge, ratio): (Gas, UInt256) =
            [.byFeePayer: (10_000, 100), .shared: (15_000, 30)][type.payment] ?? (0, 0)
        #expect(receipt.succeeded && receipt.cumulativeGasUsed == base + surcharge)
        #expect(try receipt.envelope[0] == type.rawValue && Receipt(envelope: receipt.envelope) == receipt)
        let (taken, fee) = (fields.gasPrice * UInt256(fields.gasLimit), fields.gasPrice * UInt256(base + surcharge))
        let back: UInt256 = (taken - fee) * ratio / 100
        let share: UInt256 = taken * ratio / 100 - back
        let spent = try [0, 9].map { try 1_000 * SampleChain.klay - chain.balance(chain.accountKeys[$0].address) }
        let value: UInt256 = type.fields.contains(.value) ? 5 : 0
        #expect(spent == [fee - share + value, share])
        #expect(try [0, 9].map { try chain.ledger.account(chain.accountKeys[$0].address)?.nonce } == [1, 0])
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `leaves the state that Ethereum's does, but for who has paid`(seed: UInt64) throws {
        let chain = try SampleChain.withKlaytn()
        var random = SeededRandom(seed: seed)
        // The observer stores what the proposer has earned.
        let contracts = SampleContract.allCases.filter { $0 != .observer }
        let calls = try (0..<12 as Range<UInt64>).map { nonce in
            try nonce % 4 == 3
                ? chain.creation(
                    SampleContract.creation(of: SampleContract.counter.code), from: 0, value: 3, nonce: nonce)
                : chain.call(
                    contracts[random.below(contracts.count)].address,
                    [UInt256(random.next() % 3), UInt256(random.next())],
                    from: 0, value: 7, nonce: nonce)
        }
        let plain = try chain.build(calls)
        let paid = [chain.accountKeys[0].address, chain.accountKeys[9].address, plain.block.header.beneficiary]
        for payment in KlaytnType.Payment.allCases {
            let other = try chain.build(
                calls.map(\.transaction).map { call in
                    var fields = try chain.klaytn(
                        call.isCreation ? .smartContractDeploy : .smartContractExecution, payment, to: call.to,
                        value: call.value, input: call.data, nonce: call.nonce)
                    fields.gasLimit = call.gasLimit + fields.furtherGas
                    return try chain.candidate(fields)
                })
            #expect(
                other.receipts.count == calls.count
                    && other.receipts.map(\.succeeded) == plain.receipts.map(\.succeeded))
            #expect(other.receipts.map(\.logs) == plain.receipts.map(\.logs))
            #expect(other.changes.storage == plain.changes.storage && other.changes.code == plain.changes.code)
            let accounts = [plain, other].map { $0.changes.accounts.filter { !paid.contains($0.address) } }
            #expect(accounts[0] == accounts[1])
        }
    }

    @Test
    func `is refused where its type does not allow what it says`() throws {
        let chain = try SampleChain.withKlaytn()
        let (contract, person) = (SampleContract.counter.address, chain.accountKeys[1].address)
        let cases: [(KlaytnType.Purpose, BlockRule, (inout KlaytnTransaction) -> Void)] = [
            (.valueTransfer, .recipient, { $0.to = contract }), (.valueTransferMemo, .recipient, { $0.to = contract }),
            (.smartContractExecution, .recipient, { $0.to = person }),
            (.valueTransfer, .transactionField, { $0.to = SystemAddress.feePayer }),
            (.smartContractDeploy, .transactionField, { $0.to = person }),
            (.smartContractDeploy, .transactionField, { $0.isHumanReadable = true }),
            (.smartContractDeploy, .transactionField, { $0.codeFormat = 1 }),
            (.cancel, .transactionField, { $0.feeRatio = 0 }), (.cancel, .transactionField, { $0.feeRatio = 100 }),
            (.cancel, .chainID, { $0.chainID = 1 }), (.cancel, .intrinsicGas, { $0.gasLimit = 35_999 }),
            (.chainDataAnchoring, .intrinsicGas, { ($0.input, $0.gasLimit) = ([1], 36_039) }),
            (.valueTransfer, .balance, { $0.value = 1_000 * SampleChain.klay }),
            (.cancel, .feePayerBalance, { ($0.feeRatio, $0.gasPrice) = (99, SampleChain.klay / 500) }),
            // Each share alone it could pay.
            (.cancel, .balance, { ($0.feePayer, $0.gasPrice) = ($0.from, SampleChain.klay / 900) }),
        ]
        for (purpose, rule, change) in cases {
            var fields = try chain.klaytn(purpose, .shared)
            change(&fields)
            #expect(try chain.brokenRule(chain.candidate(fields)) == rule, "\(fields)")
        }
    }

    @Test
    func `counts on no chain that was made without them`() throws {
        let chain = try SampleChain()
        let transaction = try chain.candidate(chain.klaytn(.cancel)).transaction
        #expect(throws: TransactionError.kindNotAllowed(transaction.kind)) {
            try TransactionRules(chain.rules).check(transaction)
        }
    }

    @Test
    func `without a recipient runs no code that its sender has lent its name to`() throws {
        var chain = try SampleChain.withKlaytn()
        try chain.grow([chain.delegation(of: 0, nonce: 0)])
        #expect(try chain.brokenRule(chain.candidate(chain.klaytn(.accountUpdate, key: .fail))) == .accountKey)
        let receipts = try chain.build([chain.candidate(chain.klaytn(.cancel))]).receipts
        #expect(receipts.map(\.cumulativeGasUsed) == [21_000] && receipts[0].logs.isEmpty)
    }

    @Test
    func `tells contracts who pays, who may sign, and logs what they say`() throws {
        // Calls the address that its value names with its data, and logs the answer.
        let code: Bytes = [
            0x36, 0x5f, 0x5f, 0x37, 0x5f, 0x5f, 0x36, 0x5f, 0x34, 0x5a, 0xfa, 0x3d, 0x5f, 0x5f, 0x3e, 0x3d, 0x5f, 0xa0,
        ]
        var chain = try SampleChain.withKlaytn(extraAccounts: [GenesisAccount(address: .zero, nonce: 1, code: code)])
        try chain.grow([chain.candidate(chain.klaytn(.accountUpdate, from: 5, key: chain.multisig(3, of: [1, 2])))])
        func ask(_ address: UInt256, _ input: Bytes = [], _ payment: KlaytnType.Payment = .bySender) throws
            -> ValidatedBlock
        {
            try chain.build([
                chain.candidate(chain.klaytn(.smartContractExecution, payment, to: .zero, value: address, input: input))
            ])
        }
        #expect(try ask(0x3fe).receipts[0].logs.map(\.data) == [chain.accountKeys[0].address.bytes])
        #expect(try ask(0x3fe, [], .shared).receipts[0].logs.map(\.data) == [chain.accountKeys[9].address.bytes])
        #expect(try ask(0x3fd, [104, 105]).remarks == [ContractRemark(of: .zero, [104, 105])])
        // Ethereum's identity costs 15, and is warm as they are.
        #expect(try ask(0x3fd).block.header.gasUsed - ask(4).block.header.gasUsed == 100 - 15)
        let digest = keccak256([1])
        for (account, signers, holds) in [
            (5, [1, 2], true), (5, [2], false), (5, [5], false), (4, [4], true), (4, [], false),
        ] {
            var input = chain.accountKeys[account].address.bytes + digest.bytes
            for signature in signers.map({ chain.accountKeys[$0].sign(digest) }) {
                input += signature.r.bigEndianBytes + signature.s.bigEndianBytes + [signature.yParity ? 1 : 0]
            }
            #expect(try ask(0x3ff, input).receipts[0].logs.map(\.data) == [[holds ? 1 : 0]])
            #expect(try ask(0x3ff, input.dropLast()).receipts[0].logs.map(\.data) == [[0]])
        }
    }
}
