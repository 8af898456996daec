import ABI
import Chain
import ContractCases
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

@testable import ChildChainContracts

/// A parent and its child, each a whole chain, and somebody who carries letters.
struct Family {
    static let childID: UInt64 = 7_777
    static let klay = SampleChain.klay
    /// Blocks of the parent until a commitment is final.
    static let window: UInt64 = 1
    /// Reverts, with the word that it was called with: CALLDATACOPY all, REVERT all.
    static let refuser = Address(Bytes(repeating: 0x33, count: 20))
    /// Stores whom the mailbox names as sender: the second word of `sender()`.
    static let listener = Address(Bytes(repeating: 0x44, count: 20))

    /// Forwards what it is called with to the mailbox. When that calls, it stores which letter has failed.
    static let forwarder = Address(Bytes(repeating: 0x55, count: 20))
    // CALLER is the mailbox: JUMPI; CALLDATACOPY all; CALL(gas, mailbox, CALLVALUE, all); STOP;
    // JUMPDEST; CALLDATALOAD(36), PUSH0, SSTORE
    private static let forwarderCode: Bytes = [
        0x33, 0x61, 0x04, 0x07, 0x14, 0x60, 0x17, 0x57, 0x36, 0x5f, 0x5f, 0x37, 0x5f, 0x5f, 0x36, 0x5f, 0x34, 0x61,
        0x04,
        0x07, 0x5a, 0xf1, 0x00, 0x5b, 0x60, 0x24, 0x35, 0x5f, 0x55, 0x00,
    ]

    var parent: SampleChain
    var child: SampleChain
    /// Letters that have left, by the chain that they are for.
    private(set) var posted: [UInt64: [Letter]] = [:]
    private var carried: [UInt64: Int] = [:]

    /// - Parameter gasLimit: Of the child's blocks.
    init(gasLimit: Gas = 60_000_000) throws {
        let contracts = [
            GenesisAccount(address: Self.refuser, nonce: 1, code: [0x36, 0x5f, 0x5f, 0x37, 0x36, 0x5f, 0xfd]),
            GenesisAccount(address: Self.listener, nonce: 1, code: Self.listenerCode),
            GenesisAccount(address: Self.forwarder, nonce: 1, code: Self.forwarderCode),
        ]
        let parent = try SampleChain(extraAccounts: contracts, changingRules: { $0.canHaveChildren = true })
        let terms = ParentTerms(
            chainID: SampleChain.chainID, identity: parent.genesis.hash, council: parent.genesis.council.hash,
            committeeSizeMax: UInt64(parent.rules.committeeSizeMax))
        self.parent = parent
        child = try SampleChain(
            members: 5, extraAccounts: contracts, gasLimit: gasLimit,
            changingRules: { ($0.chainID, $0.parent, $0.blockReward) = (Self.childID, terms, 0) })
        let call = Notebook.data("register(bytes,uint64)", [.bytes(child.genesis.rlp), Self.window.abiValue])
        #expect(try run(on: \.parent, call, to: SystemAddress.chainRegistry, value: 100 * Self.klay))
    }

    /// `sstore(0, caller of the letter)`.
    private static var listenerCode: Bytes {
        let selector = abiSelector(of: "sender()").selectorBytes
        // PUSH4 selector, PUSH1 224, SHL, PUSH0, MSTORE; STATICCALL(gas, mailbox, 0, 4, 0, 64); POP;
        // MLOAD(32), PUSH0, SSTORE
        return [0x63] + selector + [0x60, 0xe0, 0x1b, 0x5f, 0x52, 0x60, 0x40, 0x5f, 0x60, 0x04, 0x5f, 0x61, 0x04, 0x07]
            + [0x5a, 0xfa, 0x50, 0x60, 0x20, 0x51, 0x5f, 0x55]
    }

    /// A block with one transaction. Returns whether that succeeded, and keeps the letters that it sends.
    mutating func run(
        on chain: WritableKeyPath<Family, SampleChain>, _ data: Bytes, to target: Address, value: UInt256 = 0,
        from sender: Int = 0
    ) throws -> Bool {
        var content = try self[keyPath: chain].content(from: sender, to: target, value: value)
        (content.data, content.gasLimit) = (data, 12_000_000)
        content.chainID = self[keyPath: chain].rules.chainID
        let sealed = try self[keyPath: chain].grow([self[keyPath: chain].candidate(content, from: sender)])
        let receipt = try #require(sealed.validated.receipts.first)
        for log in receipt.logs where log.address == SystemAddress.mailbox && log.topics[0] == MailboxCall.sentTopic {
            var number: UInt64 = 0
            let letter = try #require(Letter(topics: log.topics, data: log.data, number: &number))
            posted[UInt256(log.topics[1]).asUInt64 ?? 0, default: []].append(letter)
        }
        return receipt.succeeded
    }

    mutating func send(
        from chain: WritableKeyPath<Family, SampleChain>, to account: Address, value: UInt256 = 0, gas: Gas = 100_000,
        _ data: Bytes = []
    ) throws -> Bool {
        let target = chain == \.parent ? Self.childID : SampleChain.chainID
        return try run(
            on: chain,
            MailboxCall.send(to: target, account, gas: gas, data), to: SystemAddress.mailbox, value: value)
    }

    static func witness(of chain: SampleChain, letter number: UInt64, to other: UInt64) throws -> [Bytes] {
        let ledger = RecordingLedger(chain.ledger)
        _ = try ledger.storage(SystemAddress.mailbox, Lane(to: other).slot(ofLetter: number))
        return ledger.witness
    }

    private mutating func bring(
        to chain: WritableKeyPath<Family, SampleChain>, _ header: Bytes, _ council: Bytes, _ witness: [Bytes],
        _ letters: [Letter]
    ) throws -> Bool {
        let source = chain == \.parent ? Self.childID : SampleChain.chainID
        return try run(
            on: chain,
            MailboxCall.deliver(
                letters, from: source,
                first: UInt64(carried[chain == \.parent ? SampleChain.chainID : Self.childID] ?? 0) + 1,
                header: header, council: council, witness: witness), to: SystemAddress.mailbox, from: 1)
    }

    /// All letters that the parent has sent and nobody has brought yet.
    mutating func carryDown() throws -> Bool {
        let letters = posted[Self.childID] ?? []
        let new = Array(letters.dropFirst(carried[Self.childID] ?? 0))
        let header = CertifiedHeader(
            header: parent.head.header, certificate: try #require(parent.certificates.last ?? nil))
        let isTaken = try bring(
            to: \.child, header.rlp, parent.genesis.council.rlp,
            Self.witness(of: parent, letter: UInt64(letters.count), to: Self.childID), new)
        if isTaken { carried[Self.childID] = letters.count }
        return isTaken
    }

    /// The same upwards, once the child has committed to its head and that is final.
    mutating func carryUp() throws -> Bool {
        let letters = posted[SampleChain.chainID] ?? []
        let new = Array(letters.dropFirst(carried[SampleChain.chainID] ?? 0))
        let (head, state) = (child.head, child)
        let header = CertifiedHeader(header: head.header, certificate: try #require(child.certificates.last ?? nil))
        let commitment = Notebook.data(
            "commit(uint64,bytes,bytes,bytes)",
            [
                Self.childID.abiValue, .bytes(header.rlp), .bytes(head.extension.rlp),
                .bytes(child.genesis.council.rlp),
            ])
        #expect(try run(on: \.parent, commitment, to: SystemAddress.chainRegistry))
        let witness = try Self.witness(of: state, letter: UInt64(letters.count), to: SampleChain.chainID)
        // Before it is final nobody can use it.
        #expect(try !bring(to: \.parent, head.header.rlp, [], witness, new))
        for _ in 0..<Self.window { try parent.grow() }
        let isTaken = try bring(to: \.parent, head.header.rlp, [], witness, new)
        if isTaken { carried[SampleChain.chainID] = letters.count }
        return isTaken
    }

    func word(_ chain: KeyPath<Family, SampleChain>, of account: Address) throws -> UInt256 {
        try self[keyPath: chain].ledger.storage(account, 0)
    }

    /// What people have on the child, and what the parent keeps for them.
    func expectCovered(beside own: UInt256) throws {
        let held = try parent.ledger.storage(SystemAddress.mailbox, Lane(to: Self.childID).slot(.held))
        #expect(try child.balance(Self.friend) <= held + own)
    }

    static let friend = Address(Bytes(repeating: 0xab, count: 20))
}

struct `Letters between a chain and the one below it` {
    @Test
    func `bring value down and up again, each once`() throws {
        var family = try Family()
        #expect(try family.send(from: \.parent, to: Family.friend, value: 5 * Family.klay))
        #expect(try family.send(from: \.parent, to: Family.friend, value: 2 * Family.klay))
        #expect(try family.carryDown())
        #expect(try family.child.balance(Family.friend) == 7 * Family.klay)
        #expect(try !family.carryDown(), "nothing is left to bring")
        let before = try family.parent.balance(Family.friend)
        #expect(try family.send(from: \.child, to: Family.friend, value: 3 * Family.klay))
        #expect(try family.carryUp())
        #expect(try family.parent.balance(Family.friend) - before == 3 * Family.klay)
    }

    /// The council of a child can seal any state, also one with letters that its mailbox would not have taken.
    @Test
    func `are none where they ask for more gas than a letter may`() throws {
        func letter(_ gas: Gas) -> Letter { Letter(from: .zero, to: .zero, gas: gas) }
        #expect(try Letter(rlp: letter(Letter.gasMax).rlp) == letter(Letter.gasMax))
        for gas in [Letter.gasMax + 1, .max] {
            #expect(throws: RLPError.self) { try Letter(rlp: letter(gas).rlp) }
        }
    }

    @Test
    func `call contracts, which learn who calls`() throws {
        var family = try Family()
        #expect(try family.send(from: \.parent, to: Family.listener))
        #expect(try family.carryDown())
        #expect(try family.word(\.child, of: Family.listener) == UInt256(family.parent.accountKeys[0].address))
    }

    @Test
    func `go back with their value where a call fails`() throws {
        var family = try Family()
        let sender = family.parent.accountKeys[0].address
        #expect(try family.send(from: \.parent, to: Family.refuser, value: 9 * Family.klay, [1, 2, 3]))
        #expect(try family.carryDown())
        #expect(try family.child.balance(Family.refuser) == 0)
        let before = try family.parent.balance(sender)
        #expect(try family.carryUp())
        // It pays for the commitment too.
        let back = try family.parent.balance(sender) - before
        #expect(back > 8 * Family.klay && back < 9 * Family.klay)
    }

    @Test
    func `tell why they have failed, also where code has run out of gas`() throws {
        var family = try Family()
        #expect(try family.send(from: \.parent, to: Family.listener, gas: 1_000))
        #expect(try family.carryDown())
        #expect(
            try #require(family.posted[SampleChain.chainID]).map(\.data) == [RevertReason.message("outOfGas").output])
    }

    @Test
    func `keep whoever has registered a child from ending it while people have money there`() throws {
        var family = try Family()
        #expect(try family.send(from: \.parent, to: Family.friend, value: 1))
        let close = RegistryCall.close(Family.childID)
        #expect(try !family.run(on: \.parent, close, to: SystemAddress.chainRegistry))
        #expect(try family.carryDown())
        #expect(try !family.run(on: \.parent, close, to: SystemAddress.chainRegistry))
    }

    @Test
    func `tell the contract that has sent them when they fail`() throws {
        var family = try Family()
        let call = MailboxCall.send(to: Family.childID, Family.refuser, gas: 100_000, [1])
        #expect(try family.run(on: \.parent, call, to: Family.forwarder, value: 3 * Family.klay))
        #expect(try family.carryDown())
        #expect(try family.parent.balance(Family.forwarder) == 0)
        #expect(try family.carryUp())
        #expect(try family.parent.balance(Family.forwarder) == 3 * Family.klay)
        #expect(try family.word(\.parent, of: Family.forwarder) == 1, "the first letter has failed")
    }

    /// Else anybody could have it tell a contract that a letter has failed which has arrived.
    @Test
    func `are refused by the mailbox itself, which would send others in its own name`() throws {
        var family = try Family()
        let inner = MailboxCall.send(to: SampleChain.chainID, Family.friend, gas: 0)
        #expect(try family.send(from: \.parent, to: SystemAddress.mailbox, value: 1, gas: 1_000_000, inner))
        #expect(try family.carryDown())
        let sent = try #require(family.posted[SampleChain.chainID])
        #expect(sent.map(\.answers) == [1], "all that it sends is that the letter has failed")
    }

    @Test
    func `go back where no block has room for them, and let others pass`() throws {
        var family = try Family(gasLimit: 15_000_000)
        #expect(try family.send(from: \.parent, to: Family.friend, value: 1, gas: 8_000_000))
        #expect(try family.send(from: \.parent, to: Family.friend, value: 2, gas: 0))
        #expect(try family.carryDown())
        #expect(try family.child.balance(Family.friend) == 2)
    }

    @Test
    func `that a child sends with more than it was given come to nothing above`() throws {
        var family = try Family()
        #expect(try family.send(from: \.child, to: Family.friend, value: 1))
        #expect(try family.carryUp())
        #expect(try family.parent.balance(Family.friend) == 0)
    }
}
