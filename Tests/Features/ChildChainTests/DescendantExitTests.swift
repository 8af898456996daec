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

extension ChainTree {
    private var line: [UInt64] { [id(1), id(2)] }

    /// All that any exit from the grandchild reads.
    private func witness(of grandchild: SampleChain) throws -> [Bytes] {
        let (up, down, bond) = (Lane(to: id(1)), Lane(to: id(2)), RegistryCall.bondSlots(of: id(2)))
        let claims = [DescendantClaim.balance(Self.user), .bond, .deposits, .withdrawals].map { $0.slot(on: [id(2)]) }
        let sender = grandchild.accountKeys[0].address
        let upper = claims + [down.heldSlot] + (0...4).map(down.slot(ofLetter:))
        let lower = [up.receivedSlot] + (0...4).map(up.slot(ofLetter:))
        return try [
            checkpointWitness(of: 2), grandchild.witness(ofAccounts: [Self.user, sender]),
            chains[1].witness(ofAccounts: [sender]), chains[1].witness(of: SystemAddress.mailbox, upper),
            chains[1].witness(of: SystemAddress.chainRegistry, [bond.owner, bond.bond]),
            grandchild.witness(of: SystemAddress.mailbox, lower),
        ].flatMap(\.self)
    }

    /// What the root's mailbox pays for a call. Nil if it reverts.
    private mutating func paid(
        as grandchild: SampleChain?, _ data: ([UInt64], [Bytes], [Bytes]) -> Bytes
    ) throws -> UInt256? {
        let grandchild = grandchild ?? chains[2]
        let headers = [chains[1].head.header.rlp, grandchild.head.header.rlp]
        let before = try chains[0].balance(SystemAddress.mailbox)
        guard try chains[0].call(SystemAddress.mailbox, data(line, headers, witness(of: grandchild))) else {
            return nil
        }
        return try before - chains[0].balance(SystemAddress.mailbox)
    }

    fileprivate mutating func leave(as grandchild: SampleChain? = nil) throws -> UInt256? {
        try paid(as: grandchild) { MailboxABI.leaveDescendant.data(($0, $1, $2, Self.user)) }
    }

    fileprivate mutating func releaseBond() throws -> UInt256? {
        try paid(as: nil) { MailboxABI.releaseDescendantBond.data(($0, $1, $2)) }
    }

    fileprivate mutating func refund(_ message: Message, toParent: Bool) throws -> UInt256? {
        try paid(as: nil) { MailboxABI.refundDescendant.data(($0, $1, $2, toParent, [message.letter.rlp])) }
    }

    /// The user has 10 KLAY on the grandchild, in a final block.
    fileprivate static func funded() throws -> ChainTree {
        var tree = try ChainTree()
        try tree.deposit(500, from: 0, to: 1)
        try tree.deposit(10, from: 1, to: 2)
        try tree.finalize(2)
        return tree
    }

    fileprivate mutating func freezeChild() throws {
        try chains[1].grow()
        try finalize(1)
        try freeze(1)
    }
}

/// Withdrawals from a chain whose parent is frozen.
@Suite struct DescendantExitTests {
    @Test func `the root pays a balance and the stake once, and only after the freeze`() throws {
        var tree = try ChainTree.funded()
        try tree.finalize(1)
        #expect(try tree.leave() == nil)
        try tree.freeze(1)
        #expect(try tree.leave() == 10 * klay)
        #expect(try tree.chains[0].balance(ChainTree.user) == 10 * klay)
        #expect(try tree.leave() == nil)
        #expect(try tree.releaseBond() == ChainTree.bond)
        #expect(try tree.releaseBond() == nil)
    }

    @Test func `only the last final block counts`() throws {
        var tree = try ChainTree.funded()
        let earlier = tree.chains[2]
        try tree.deposit(1, from: 1, to: 2)
        try tree.finalize(2)
        let final = tree.chains[2]
        try tree.deposit(1, from: 1, to: 2)
        try tree.freezeChild()
        #expect(try tree.leave(as: earlier) == nil)
        #expect(try tree.leave() == nil, "this block has no checkpoint")
        #expect(try tree.leave(as: final) == 11 * klay)
    }

    @Test func `messages in transit are refunded once, and delivered ones are not`() throws {
        var tree = try ChainTree.funded()
        let delivered = try tree.send(1, from: 2, to: 1)
        let withdrawal = try tree.send(2, from: 2, to: 1)
        try tree.finalize(2)
        #expect(try tree.deliver(delivered, from: 2, to: 1))
        let deposit = try tree.send(3, from: 1, to: 2)
        try tree.freezeChild()
        #expect(try tree.refund(delivered, toParent: true) == nil)
        #expect(try tree.refund(withdrawal, toParent: true) == 2 * klay)
        #expect(try tree.refund(withdrawal, toParent: true) == nil)
        #expect(try tree.refund(deposit, toParent: false) == 3 * klay)
        #expect(try tree.refund(deposit, toParent: false) == nil)
    }

    /// The accounts of a sample chain have KLAY in its genesis, which nobody has deposited.
    @Test func `a descendant gets no more than was deposited on it`() throws {
        var tree = try ChainTree.funded()
        let uncovered = try tree.send(11, from: 2, to: 1)
        try tree.finalize(2)
        try tree.freezeChild()
        #expect(try tree.refund(uncovered, toParent: true) == 0)
        #expect(try tree.leave() == 10 * klay)
    }

    @Test func `an account that has left a frozen grandchild is not paid again when the child freezes`() throws {
        var tree = try ChainTree.funded()
        _ = try tree.send(50, from: 1, to: 2)
        try tree.freeze(2)
        let account = RecordingLedger(tree.chains[2].ledger)
        _ = try account.account(ChainTree.user)
        let leave = MailboxCall.leave(
            tree.id(2), ChainTree.user, header: tree.chains[2].head.header.rlp, witness: account.witness)
        #expect(try tree.chains[1].call(SystemAddress.mailbox, leave))
        try tree.freezeChild()
        #expect(try tree.leave() == nil)
    }
}
