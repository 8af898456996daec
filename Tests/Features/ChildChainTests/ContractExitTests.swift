import ABI
import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

@testable import ChildChainContracts

private let klay = SampleChain.klay

/// A tree whose chain at `depth` has a contract with 5 KLAY, which account 1 has created.
private struct ContractTree {
    var tree: ChainTree
    let depth: Int
    let creator, contract: Address

    /// Passes its input and value on to the mailbox, and ignores the result.
    private static let forwarder: Bytes = [
        0x36, 0x5f, 0x5f, 0x37, 0x5f, 0x5f, 0x36, 0x5f, 0x34, 0x61, 0x04, 0x07, 0x5a, 0xf1, 0x00,
    ]

    var line: [UInt64] { (1...depth).map(tree.id) }

    /// - Parameter constructor: Runs before the code is returned.
    init(depth: Int, amendments: [FeatureEntry] = [], constructor: Bytes = []) throws {
        tree = try ChainTree(amendments: amendments)
        self.depth = depth
        try tree.deposit(500, from: 0, to: 1)
        try tree.deposit(100, from: 1, to: 2)
        creator = tree.chains[depth].accountKeys[1].address
        contract = createAddress(sender: creator, nonce: 0)
        // PUSH15 code PUSH0 MSTORE PUSH1 15 PUSH1 17 RETURN
        try create(constructor + [0x6e] + Self.forwarder + [0x5f, 0x52, 0x60, 15, 0x60, 17, 0xf3])
    }

    mutating func create(_ code: Bytes) throws {
        var content = try tree.chains[depth].content(from: 1, to: .zero, value: 5 * klay)
        (content.to, content.data, content.gasLimit, content.chainID) = (nil, code, 1_000_000, tree.id(depth))
        let sealed = try tree.chains[depth].grow([tree.chains[depth].candidate(content, from: 1)])
        try #require(sealed.validated.receipts.first?.succeeded == true)
    }

    mutating func callMailbox(_ data: Bytes, value: UInt256 = 0) throws {
        try #require(try tree.chains[depth].call(contract, data, value: value))
    }

    mutating func freeze() throws {
        if depth == 2 { try tree.finalize(2) }
        try tree.chains[1].grow()
        try tree.finalize(1)
        try tree.freeze(1)
    }

    /// All that an exit of `account` reads.
    func proof(for account: Address? = nil, creator: Address? = nil, nonce: UInt64 = 0) throws -> ExitProof {
        let (account, creator) = (account ?? contract, creator ?? self.creator)
        let claims: [DescendantClaim] = [.balance(account), .withdrawals, .message(toParent: true, number: 1)]
        var slots = claims.map { $0.slot(on: [tree.id(2)]) } + [ExitProof.beneficiarySlot(of: account)]
        for lane in (0...2).map({ Lane(to: tree.id($0)) }) {
            slots += [lane.heldSlot, lane.receivedSlot] + (0...2).map(lane.slot(ofLetter:))
        }
        var witness = try tree.checkpointWitness(of: 2)
        for chain in tree.chains[1...depth] {
            witness += try chain.witness(of: SystemAddress.mailbox, slots)
            witness += try chain.witness(ofAccounts: [account, creator])
        }
        var proof = ExitProof(headers: tree.chains[1...depth].map(\.head.header.rlp), witness: witness)
        (proof.creator, proof.nonce) = (creator, nonce)
        return proof
    }

    /// What `payee` gains on the root by a call of the mailbox. Nil if it reverts.
    mutating func gain(of payee: Address, by data: Bytes) throws -> UInt256? {
        let before = try tree.chains[0].balance(payee)
        return try tree.chains[0].call(SystemAddress.mailbox, data) ? tree.chains[0].balance(payee) - before : nil
    }

    mutating func leave(_ account: Address? = nil, _ proof: ExitProof? = nil, paying payee: Address) throws -> UInt256?
    {
        let data = MailboxABI.leaveContract.data((line, account ?? contract, try (proof ?? self.proof()).encoded))
        return try gain(of: payee, by: data)
    }
}

/// Forced exits for the KLAY of contracts.
@Suite struct ContractExitTests {
    @Test(arguments: [1, 2]) func `the creator is paid once, and nobody else`(depth: Int) throws {
        var chains = try ContractTree(depth: depth)
        #expect(try chains.leave(paying: chains.creator) == nil, "nothing is frozen")
        try chains.freeze()
        let other = chains.tree.chains[depth].accountKeys[0].address
        #expect(try chains.leave(nil, chains.proof(creator: other), paying: other) == nil)
        #expect(try chains.leave(SystemAddress.mailbox, chains.proof(for: SystemAddress.mailbox), paying: other) == nil)
        #expect(try chains.leave(paying: chains.creator) == 5 * klay)
        #expect(try chains.leave(paying: chains.creator) == nil)
    }

    @Test(arguments: [(ChainTree.user, true), (SystemAddress.mailbox, false)])
    func `a beneficiary replaces the creator, and an escrow is paid to nobody`(named: Address, isPaid: Bool) throws {
        var chains = try ContractTree(depth: 1)
        try chains.callMailbox(MailboxABI.setBeneficiary.data(named))
        try chains.freeze()
        #expect(try chains.leave(paying: ChainTree.user) == (isPaid ? 5 * klay : nil))
    }

    @Test(arguments: [true, false]) func `a factory is not paid, also if it is gone`(isDestroyed: Bool) throws {
        var chains = try ContractTree(depth: 1)
        // Creates a contract of one byte with all its value. It then destroys itself, or keeps one byte of code.
        let oneByte: Bytes = [0x60, 0x01, 0x5f, 0xf3]
        let creation: Bytes = [0x63] + oneByte + [0x5f, 0x52, 0x60, 4, 0x60, 28, 0x34, 0xf0]
        try chains.create(creation + (isDestroyed ? [0x33, 0xff] : oneByte))
        try chains.freeze()
        let factory = createAddress(sender: chains.creator, nonce: 1)
        let product = createAddress(sender: factory, nonce: 1)
        try #require(try chains.tree.chains[1].balance(product) == 5 * klay)
        #expect(
            try chains.leave(product, chains.proof(for: product, creator: factory, nonce: 1), paying: factory) == nil)
    }

    @Test func `a contract's message in transit is refunded to its payee, once`() throws {
        var chains = try ContractTree(depth: 2)
        let message = Letter(from: chains.contract, to: ChainTree.user, value: 2 * klay)
        try chains.callMailbox(MailboxCall.send(to: chains.tree.id(1), message.to, gas: 0), value: message.value)
        try chains.freeze()
        var proof = try chains.proof()
        let batch = MailboxABI.refundDescendant.data((chains.line, proof.headers, proof.witness, true, [message.rlp]))
        #expect(try chains.gain(of: chains.contract, by: batch) == 0)
        (proof.messageNumber, proof.message) = (1, message.rlp)
        let single = MailboxABI.refundContract.data((chains.line, true, proof.encoded))
        #expect(try chains.gain(of: chains.creator, by: single) == 2 * klay)
        #expect(try chains.gain(of: chains.creator, by: single) == nil)
    }

    @Test(arguments: [true, false], [true, false])
    func `only with the amendment, an escrow's message is refunded to its requester`(isAmended: Bool, isEscrow: Bool)
        throws
    {
        let slot: UInt256 = EscrowRequest.slot(number: 1) &+ 1
        let store: Bytes = [0x73] + ChainTree.user.bytes + [0x7f] + slot.hash.bytes + [0x55]
        var chains = try ContractTree(depth: 2, amendments: isAmended ? [.escrowRefunds] : [], constructor: store)
        if isEscrow { try chains.callMailbox(MailboxABI.setBeneficiary.data(SystemAddress.mailbox)) }
        let message = Letter(from: chains.contract, to: chains.creator, value: 2 * klay)
        try chains.callMailbox(MailboxCall.send(to: chains.tree.id(1), message.to, gas: 0), value: message.value)
        try chains.freeze()
        var proof = try chains.proof()
        proof.witness += try chains.tree.chains[2].witness(of: chains.contract, [slot])
        proof.witness += try chains.tree.chains[2].witness(ofAccounts: [ChainTree.user])
        proof.messageNumber = 1
        proof.message = message.rlp
        let refund = MailboxABI.refundContract.data((chains.line, true, proof.encoded))
        let payee: Address = isEscrow ? ChainTree.user : chains.creator
        #expect(try chains.gain(of: payee, by: refund) == (isAmended || !isEscrow ? 2 * klay : nil))
        #expect(try chains.gain(of: payee, by: refund) == nil)
    }

    @Test func `a refund on its way to a contract goes to its payee, and a withdrawal is not refunded`() throws {
        var chains = try ContractTree(depth: 1)
        // The root rejects a message to its mailbox.
        let message = Letter(from: chains.contract, to: SystemAddress.mailbox, value: 2 * klay)
        try chains.callMailbox(MailboxCall.send(to: chains.tree.id(0), message.to, gas: 0), value: message.value)
        try chains.freeze()
        var proof = try chains.proof()
        (proof.messageNumber, proof.message) = (1, message.rlp)
        let early = MailboxABI.refundContract.data((chains.line, true, proof.encoded))
        #expect(try chains.gain(of: chains.creator, by: early) == nil)
        #expect(try chains.tree.deliver(ChainTree.Message(letter: message, number: 1), from: 1, to: 0))

        let answer = Letter(
            from: SystemAddress.mailbox, to: chains.contract, value: message.value, gas: Mailbox.returnGas,
            data: Mailbox.reason("a mailbox gets no letters"), answers: 1)
        let batch = MailboxCall.takeBack(
            [answer], from: chains.line[0], header: proof.headers[0], witness: proof.witness)
        #expect(try chains.gain(of: chains.contract, by: batch) == 0)
        (proof.messageNumber, proof.message) = (2, answer.rlp)
        let single = MailboxABI.refundContract.data((chains.line, false, proof.encoded))
        #expect(try chains.gain(of: chains.creator, by: single) == 2 * klay)
        #expect(try chains.gain(of: chains.creator, by: single) == nil)
    }
}
