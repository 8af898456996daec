import Chain
import ChildChainContracts
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

extension SampleChain {
    /// A block with one call of a contract.
    mutating func call(_ contract: Address, _ data: Bytes, value: UInt256 = 0) throws -> Bool {
        var content = try content(from: 0, to: contract, value: value)
        (content.data, content.gasLimit, content.chainID) = (data, 12_000_000, rules.chainID)
        let sealed = try grow([candidate(content, from: 0)])
        return try #require(sealed.validated.receipts.first).succeeded
    }

    var sealedHead: CertifiedHeader {
        get throws { CertifiedHeader(header: head.header, certificate: try #require(certificates.last ?? nil)) }
    }

    func witness(ofAccounts accounts: [Address]) throws -> [Bytes] {
        let recording = RecordingLedger(ledger)
        for account in accounts { _ = try recording.account(account) }
        return recording.witness
    }

    /// Nodes of the state that show these words.
    func witness(of contract: Address, _ slots: [UInt256]) throws -> [Bytes] {
        let recording = RecordingLedger(ledger)
        for slot in slots { _ = try recording.storage(contract, slot) }
        return recording.witness
    }
}

/// A chain at the top, one below it, and one below that.
private struct Line {
    private static let (middleID, lastID): (UInt64, UInt64) = (7_777, 8_888)
    static let friend = Address(Bytes(repeating: 0xab, count: 20))

    var top, middle, last: SampleChain

    init() throws {
        top = try SampleChain(changingRules: { $0.canHaveChildren = true })
        var terms = ParentTerms(
            chainID: SampleChain.chainID, identity: top.genesis.hash, council: top.genesis.council.hash,
            committeeSizeMax: UInt64(top.rules.committeeSizeMax))
        let above = terms
        middle = try SampleChain(
            members: 5, changingRules: { ($0.chainID, $0.parent, $0.canHaveChildren) = (Self.middleID, above, true) })
        terms.line = [Self.middleID]
        let line = terms
        last = try SampleChain(members: 3, changingRules: { ($0.chainID, $0.parent) = (Self.lastID, line) })
        let (registry, bond) = (SystemAddress.chainRegistry, 100 * SampleChain.klay)
        #expect(try top.call(registry, RegistryCall.register(middle.genesis, window: 1), value: bond))
        #expect(try middle.call(registry, RegistryCall.register(last.genesis, window: 1), value: bond))
    }

    /// Sends value from the middle to the last chain, in a block to which the middle commits at the top.
    mutating func send(_ amount: UInt256) throws {
        let letter = MailboxCall.send(to: Self.lastID, Self.friend, gas: 0)
        #expect(try middle.call(SystemAddress.mailbox, letter, value: amount))
        let head = try #require(middle.certificates.last ?? nil)
        let call = RegistryCall.commit(
            CertifiedBlock(block: middle.head, certificate: head), of: Self.middleID, sealedBy: middle.genesis.council)
        #expect(try top.call(SystemAddress.chainRegistry, call))
    }

    /// Brings the first letter, shown by the newest headers of both.
    mutating func deliver(_ amount: UInt256) throws -> Bool {
        let registry = SystemAddress.chainRegistry
        let terms = try top.ledger.storage(registry, RegistryCall.termsSlot(of: Self.middleID))
        let slots = RegistryCall.commitmentSlots(of: Self.middleID, by: terms).flatMap { [$0.block, $0.heights] }
        let witness =
            try top.witness(of: registry, [RegistryCall.termsSlot(of: Self.middleID)] + slots)
            + middle.witness(of: SystemAddress.mailbox, [Lane(to: Self.lastID).slot(ofLetter: 1)])
        let call = MailboxCall.deliver(
            [Letter(from: middle.accountKeys[0].address, to: Self.friend, value: amount)], from: Self.middleID,
            first: 1,
            header: HeaderLine(top: try top.sealedHead, below: [middle.head.header]).rlp,
            council: top.genesis.council.rlp, witness: witness)
        return try last.call(SystemAddress.mailbox, call)
    }
}

struct `A letter from a chain that is below another one itself` {
    @Test
    func `counts once the chain at the top has its block as final, and not before`() throws {
        var line = try Line()
        let amount = 5 * SampleChain.klay
        try line.send(amount)
        #expect(try !line.deliver(amount), "the block can still be refuted")
        for _ in 0..<2 { try line.top.grow() }
        #expect(try line.deliver(amount))
        #expect(try line.last.balance(Line.friend) == amount)
    }

    @Test
    func `is none where the chain between has not committed to its block`() throws {
        var line = try Line()
        let amount = 5 * SampleChain.klay
        try line.send(amount)
        try line.middle.grow()
        for _ in 0..<2 { try line.top.grow() }
        #expect(try !line.deliver(amount))
    }
}
