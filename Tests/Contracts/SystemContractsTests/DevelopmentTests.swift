import Chain
import Crypto
import EVM
import Governance
import Primitives
import SampleChain
import Testing
import Validation

/// Blocks of a chain whose time and state change as it is told.
struct `A chain for development` {
    private static let account = Address(Bytes(repeating: 0xac, count: 20))

    private func chain() throws -> SampleChain { try SampleChain { $0.isForDevelopment = true } }

    /// The next block, in which an operator gives these orders.
    @discardableResult
    private func give(_ orders: [DevelopmentOrder], to chain: inout SampleChain) throws -> [Receipt] {
        let key = Operators.key(0)
        let nonce = try chain.ledger.account(key.address)?.nonce ?? 0
        let candidates = orders.enumerated().map { index, order in
            let content = Transaction.Content(
                chainID: SampleChain.chainID, nonce: nonce + UInt64(index), maxFeePerGas: 100_000_000_000,
                gasLimit: 10_000_000, to: SystemAddress.development, data: order.data)
            return SentTransaction(.signed(content, by: key), from: key.address)
        }
        return try chain.grow(candidates).validated.receipts
    }

    @Test func `changes accounts as it is told`() throws {
        var chain = try chain()
        let code: Bytes = [0x60, 0x01]
        let receipts = try give(
            [
                .setBalance(Self.account, 77), .setNonce(Self.account, 5), .setCode(Self.account, code),
                .setStorage(Self.account, slot: 3, value: 9),
            ], to: &chain)
        #expect(receipts.map(\.succeeded) == [true, true, true, true])
        let account = try #require(try chain.ledger.account(Self.account))
        #expect(account.balance == 77 && account.nonce == 5)
        #expect(try chain.ledger.code(account.codeHash) == code)
        #expect(try chain.ledger.storage(Self.account, 3) == 9)
        // Whoever has nothing left does not exist.
        let other = Address(Bytes(repeating: 0xad, count: 20))
        try give([.setBalance(other, 1)], to: &chain)
        try give([.setBalance(other, 0)], to: &chain)
        #expect(try chain.ledger.account(other) == nil)
        #expect(try give([.setStorage(other, slot: 0, value: 1)], to: &chain).map(\.succeeded) == [false])
    }

    @Test func `has the time that it was told, and goes on from there`() throws {
        var chain = try chain()
        let start = chain.head.header.timestamp
        try give([.setNextTimestamp(seconds: start + 1_000)], to: &chain)
        #expect(chain.head.extension.clock.nextTimestamp == start + 1_000)
        try chain.grow()
        #expect(chain.head.header.timestamp == start + 1_000)
        #expect(chain.head.extension.clock.nextTimestamp == 0)
        #expect(chain.head.extension.clock.aheadMilliseconds >= 990_000)
        let ahead = chain.head.extension.clock.aheadMilliseconds
        try give([.increaseTime(seconds: 60), .mine(blocks: 3, secondsBetween: 10)], to: &chain)
        #expect(chain.head.extension.clock.blocksDue == 2)
        let first = chain.head.extension.timestampMilliseconds
        for number in 1...2 as ClosedRange<UInt64> {
            try chain.grow()
            #expect(chain.head.extension.timestampMilliseconds == first + number * 10_000)
        }
        var expected = ChainClock()
        expected.aheadMilliseconds = ahead + 60_000 + 2 * 10_000
        #expect(chain.head.extension.clock == expected)
        #expect(try give([.setNextTimestamp(seconds: start)], to: &chain).map(\.succeeded) == [false])
    }

    @Test func `refuses a block with another time than it was told`() throws {
        var chain = try chain()
        try give([.setNextTimestamp(seconds: chain.head.header.timestamp + 500)], to: &chain)
        let good = try chain.build().block
        #expect(chain.fault(of: good) == nil)
        var header = good.header
        var blockExtension = good.extension
        blockExtension.timestampMilliseconds += 1
        header.extraData = blockExtension.hash.bytes
        let bad = Block(header: header, transactions: good.transactions, extension: blockExtension)
        #expect(chain.fault(of: bad)?.rule == .timestamp)
        // Nor may a block name another clock than its contract.
        blockExtension = good.extension
        blockExtension.clock.aheadMilliseconds += 1
        header.extraData = blockExtension.hash.bytes
        #expect(
            chain.fault(of: Block(header: header, transactions: good.transactions, extension: blockExtension))?.rule
                == .timestamp)
    }

    @Test func `obeys nobody but its operators`() throws {
        var chain = try chain()
        let content = Transaction.Content(
            chainID: SampleChain.chainID, nonce: 0, maxFeePerGas: 100_000_000_000, gasLimit: 1_000_000,
            to: SystemAddress.development, data: DevelopmentOrder.setBalance(Self.account, 1).data)
        let receipts = try chain.grow([chain.candidate(content, from: 0)]).validated.receipts
        #expect(receipts.map(\.succeeded) == [false])
    }

    @Test func `takes a sender's name for its signature, and no other chain does`() throws {
        for isForDevelopment in [true, false] {
            var chain = try SampleChain { $0.isForDevelopment = isForDevelopment }
            let rich = chain.accountKeys[0].address
            let content = Transaction.Content(
                chainID: SampleChain.chainID, nonce: 0, maxFeePerGas: 100_000_000_000, gasLimit: 21_000,
                to: Self.account, value: 5)
            let transaction = Transaction.claimed(content, from: rich)
            #expect(transaction.claimedSender == rich)
            #expect(try Transaction(envelope: transaction.envelope) == transaction)
            #expect(throws: TransactionError.self) { try transaction.recoverSender() }
            let block = try chain.build([SentTransaction(transaction, from: rich)])
            #expect(block.block.transactions == [transaction])
            #expect((chain.fault(of: block.block) == nil) == isForDevelopment)
            guard isForDevelopment else { continue }
            try chain.append(block)
            #expect(try chain.balance(Self.account) == 5)
        }
    }

    @Test func `may have longer contracts`() throws {
        for (limit, isTaken) in [(ChainRules.codeBytesUsual, false), (60_000, true)] {
            var chain = try SampleChain { $0.codeBytesMax = limit }
            // PUSH3 50000, DUP1, PUSH1 11, PUSH0, CODECOPY, PUSH0, RETURN, then the code itself.
            let initCode: Bytes =
                [0x62, 0x00, 0xc3, 0x50, 0x80, 0x60, 11, 0x5f, 0x39, 0x5f, 0xf3] + Bytes(repeating: 0, count: 50_000)
            let creation = try chain.creation(initCode, from: 0, nonce: 0, gasLimit: 16_000_000)
            let receipts = try chain.grow([creation]).validated.receipts
            #expect(receipts.map(\.succeeded) == (isTaken ? [true] : []), "at most \(limit) bytes")
        }
    }

    @Test func `is told from others by its genesis alone`() throws {
        let genesis = try chain().genesis
        #expect(try Genesis(rlp: genesis.rlp).hash == genesis.hash)
        #expect(genesis.rules.version == 5)
        #expect(try SampleChain().genesis.accounts.allSatisfy { !Operators.addresses.contains($0.address) })
    }
}
