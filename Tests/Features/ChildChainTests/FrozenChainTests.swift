import Chain
import Crypto
import EVM
import FaultProofs
import Misconduct
import NativeCalls
import Primitives
import SampleChain
import Testing
import Validation

@testable import ChildChainContracts
@testable import SystemContracts

/// A child whose whole council has sealed a forged balance, after two letters: one has come, one has not.
private struct FrozenFamily {
    var family: Family
    /// The last good block, and the state after it.
    let lastGood: SampleChain

    init() throws {
        family = try Family()
        #expect(try family.send(from: \.parent, to: Family.friend, value: 5 * Family.klay))
        #expect(try family.carryDown())
        let head = family.child.head
        let certificate = try #require(family.child.certificates.last ?? nil)
        let call = RegistryCall.commit(
            CertifiedBlock(block: head, certificate: certificate), of: Family.childID,
            sealedBy: family.child.genesis.council)
        #expect(try family.run(on: \.parent, call, to: SystemAddress.chainRegistry))
        lastGood = family.child
        #expect(try family.send(from: \.parent, to: Family.friend, value: 2 * Family.klay))
        try refute()
    }

    private mutating func refute() throws {
        let child = family.child
        let wrong = try Sabotage.wrongStateRoot.build(child.request(), reading: child.ledger, on: child.spec).block
        let all = Array(0..<child.genesis.council.members.count)
        let proof = try #require(
            proveInvalid(
                wrong, by: .sealed(try child.certificate(of: wrong, seats: all)), after: child.ancestry,
                reading: child.ledger, on: child.spec))
        let finder = family.parent.accountKeys[0].address
        let registry = SystemAddress.chainRegistry
        #expect(try family.run(on: \.parent, RegistryCall.announce(proof, by: finder), to: registry))
        let call = RegistryCall.refute(child.genesis, proof, judging: child.genesis.council)
        #expect(try family.run(on: \.parent, call, to: registry))
    }

    mutating func leave(_ account: Address) throws -> Bool {
        let recording = RecordingLedger(lastGood.ledger)
        _ = try recording.account(account)
        let call = MailboxCall.leave(
            Family.childID, account, header: lastGood.head.header.rlp, witness: recording.witness)
        return try family.run(on: \.parent, call, to: SystemAddress.mailbox, from: 1)
    }

    mutating func takeBack() throws -> Bool {
        let recording = RecordingLedger(lastGood.ledger)
        _ = try recording.storage(SystemAddress.mailbox, Lane(to: SampleChain.chainID).slot(.received))
        let letters = Array((family.posted[Family.childID] ?? []).dropFirst())
        let call = MailboxCall.takeBack(
            letters, from: Family.childID, header: lastGood.head.header.rlp, witness: recording.witness)
        return try family.run(on: \.parent, call, to: SystemAddress.mailbox, from: 1)
    }
}

struct `A chain whose whole council has lied` {
    @Test
    func `pays everybody above what they had by its last good block, once`() throws {
        var frozen = try FrozenFamily()
        let before = try frozen.family.parent.balance(Family.friend)
        #expect(try frozen.leave(Family.friend))
        #expect(try frozen.family.parent.balance(Family.friend) - before == 5 * Family.klay)
        #expect(try !frozen.leave(Family.friend), "it has left already")
        #expect(try !frozen.leave(Family.refuser), "a contract has no owner here")
    }

    @Test
    func `returns the letters that it has not taken, once`() throws {
        var frozen = try FrozenFamily()
        let sender = frozen.family.parent.accountKeys[0].address
        let before = try frozen.family.parent.balance(sender)
        #expect(try frozen.takeBack())
        #expect(try frozen.family.parent.balance(sender) - before == 2 * Family.klay)
        #expect(try !frozen.takeBack())
        #expect(try !frozen.family.send(from: \.parent, to: Family.friend, value: 1), "nobody sends there any more")
    }

    /// Its council can seal any state, and others read what stands there.
    @Test
    func `harms nobody by numbers that no honest chain has`() {
        let terms = ChildChain.Terms(window: 86_400, committeeSizeMax: 4)
        let (first, last) = (Moment(height: 1, time: 1), Moment(height: .max, time: .max))
        #expect(!terms.isFinal(7, since: last, at: first) && !terms.isFinal(7, since: last, at: last))
        #expect(terms.isFinal(7, since: first, at: Moment(height: 86_402, time: 86_401)))
        #expect(!terms.isFinal(7, since: first, at: Moment(height: 86_401, time: 100_000)))
        #expect(!terms.isFinal(7, since: first, at: Moment(height: 100_000, time: 86_400)))
    }

    @Test
    func `cannot be left as long as it is not frozen`() throws {
        var family = try Family()
        #expect(try family.send(from: \.parent, to: Family.friend, value: 5 * Family.klay))
        #expect(try family.carryDown())
        let recording = RecordingLedger(family.child.ledger)
        _ = try recording.account(Family.friend)
        let call = MailboxCall.leave(
            Family.childID, Family.friend, header: family.child.head.header.rlp, witness: recording.witness)
        #expect(try !family.run(on: \.parent, call, to: SystemAddress.mailbox, from: 1))
    }
}
