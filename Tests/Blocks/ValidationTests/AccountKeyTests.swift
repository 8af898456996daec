import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

struct `The key of an account` {
    private var chain: SampleChain

    init() throws { chain = try SampleChain.withKlaytn() }

    private func update(_ key: KlaytnKey, of account: Int = 0, by signers: [Int]? = nil) throws -> SentTransaction {
        try chain.candidate(chain.klaytn(.accountUpdate, from: account, key: key), by: signers)
    }

    private func stored(_ account: Int = 0) throws -> KlaytnKey {
        var journal = Journal(chain.ledger)
        return try journal.key(of: chain.accountKeys[account].address).key
    }

    private func key(_ index: Int) -> KlaytnKey { .publicKey(chain.publicKey(index)) }

    @Test
    func `holds from the next transaction of the same block on`() throws {
        let (update, next) = (try update(key(1)), try chain.klaytn(.valueTransfer, nonce: 1))
        #expect(try chain.brokenRule(update, chain.candidate(next, by: [1])) == nil)
        #expect(try chain.brokenRule(update, chain.candidate(next, by: [0])) == .senderKey)
        #expect(try chain.brokenRule(update, chain.transfer(from: 0, nonce: 1)) == .senderKey)
        let (paid, other) = (try chain.candidate(chain.klaytn(.cancel, .byFeePayer)), try self.update(key(1), of: 9))
        #expect(try chain.brokenRule(paid, other) == nil)
        #expect(try chain.brokenRule(other, paid) == .feePayerKey)
    }

    @Test(arguments: [
        ([1, 3], true), ([3, 2, 1], true), ([3], false), ([1, 2], false), ([2, 2], false), ([1, 3, 4], false),
        ([1, 2, 3, 3], false), ([0], false),
    ])
    mutating func `with weights takes enough of them, and no stranger`(signers: [Int], holds: Bool) throws {
        try chain.grow([update(chain.multisig(4, of: [1, 2, 3]))])
        let sent = try chain.candidate(chain.klaytn(.cancel), by: signers)
        #expect(try chain.brokenRule(sent) == (holds ? nil : .senderKey))
        #expect(sent.transaction.intrinsicGas == 6_000 + 15_000 * Gas(signers.count))
    }

    @Test(arguments: 1...3)
    mutating func `by roles lets each do its own, and the first what has none`(count: Int) throws {
        try chain.grow([update(.roles((1...count).map(key)), of: 9)])
        for signer in 1...3 {
            let deeds = try [
                chain.candidate(chain.klaytn(.cancel, from: 9), by: [signer]), update(.legacy, of: 9, by: [signer]),
                chain.candidate(chain.klaytn(.cancel, .byFeePayer), paidBy: [signer]),
            ]
            #expect(
                try deeds.map { try chain.brokenRule($0) == nil } == (1...3).map { signer == ($0 <= count ? $0 : 1) })
        }
    }

    @Test
    mutating func `keeps the roles that an update leaves out, and a fail key for ever`() throws {
        try chain.grow([update(.roles([key(1), key(2), .fail]))])
        try chain.grow([update(.roles([.unchanged, key(4)]), by: [2])])
        #expect(try stored() == .roles([key(1), key(4), .fail]))
        #expect(try chain.brokenRule(update(.roles([.unchanged, .unchanged, key(3)]), by: [4])) == .accountKey)
        try chain.grow([update(.fail, by: [4])])
        for signer in [0, 4] { #expect(try chain.brokenRule(update(.legacy, by: [signer])) == .senderKey) }
    }

    /// The cases of `TestAccountKeyRoleBased_UpdateLength` in Kaia 3.0.1. 0 is the nil key.
    @Test(arguments: [
        (false, [1, 2, 3], [4], [4, 2, 3]), (true, [1, 2, 3], [4], [4]), (true, [1, 2, 3], [4, 0, 0], [4, 2, 3]),
        (false, [1], [4, 2, 3], [4, 2, 3]), (true, [1], [4, 2, 3], [4, 2, 3]),
    ])
    mutating func `loses omitted roles only with the amendment`(isAmended: Bool, old: [Int], new: [Int], result: [Int])
        throws
    {
        chain = try SampleChain.withKlaytn(removesRoles: isAmended)
        try chain.grow([update(.roles(old.map(key)))])
        try chain.grow([update(.roles(new.map { $0 == 0 ? .unchanged : key($0) }), by: [old.count > 1 ? 2 : 1])])
        #expect(try stored() == .roles(result.map(key)))
        #expect(try chain.brokenRule(update(.legacy, by: [2])) == (result.count > 1 ? nil : .senderKey))
    }

    @Test
    mutating func `leaves nothing behind when it is the legacy one again`() throws {
        let heaviest = KlaytnKey.multisig(
            threshold: .max, (0..<10).map { .init(weight: .max, key: chain.publicKey($0)) })
        try chain.grow([update(.roles([heaviest, heaviest, heaviest]))])
        #expect(try stored() == .roles([heaviest, heaviest, heaviest]))
        try chain.grow([update(.legacy, by: [3, 4])])
        #expect(try !chain.ledger.hasStorage(SystemAddress.accountKeys))
        #expect(try chain.brokenRule(chain.transfer(from: 0)) == nil)
    }

    @Test
    func `cannot be one that is ill formed`() throws {
        let nowhere = try #require(AccountPublicKey(compressed: [2] + UInt256(5).bigEndianBytes))
        let eleven = try (1...11).map { KlaytnKey.Weighted(weight: 1, key: try AccountKey(keccak256([$0])).signer.key) }
        let keys: [KlaytnKey] = [
            .unchanged, .publicKey(nowhere), chain.multisig(1, of: []), chain.multisig(0, of: [1]),
            chain.multisig(4, of: [1, 2]), chain.multisig(1, of: [1, 1]), chain.multisig(1, of: [0, 1]),
            .multisig(threshold: 1, eleven), .roles([]), .roles((1...4).map(key)), .roles([key(1), .unchanged]),
        ]
        for key in keys { #expect(try chain.brokenRule(update(key)) == .accountKey, "\(key)") }
        #expect(throws: TransactionError.self) { try update(.roles([.roles([.legacy])])) }
    }

    @Test
    mutating func `that was replaced cannot lend the account's name to code`() throws {
        let block = try chain.grow([update(key(1)), chain.delegation(of: 0, nonce: 1)]).block
        #expect(
            try block.transactions.count == 2 && chain.ledger.account(chain.accountKeys[0].address)?.hasCode == false)
    }
}
