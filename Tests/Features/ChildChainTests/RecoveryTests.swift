import ABI
import Chain
import ContractCases
import Crypto
import EVM
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

@testable import ChildChainContracts

extension SampleChain {
    /// The signed record of a rollback to block `height`.
    func recoveryRecord(era: UInt64 = 1, keeping height: Height, by keys: [NodeKey]) -> Decision {
        let next = RecoveryRecord(
            era: era, height: height, block: blocks[Int(height)].hash, council: genesis.council, decidedAt: era,
            keepsTransactions: false, previous: genesis.hash)
        return Decision(next, of: genesis.identity, by: keys)
    }

    /// The head, sealed for the era of `record`.
    fileprivate func head(sealedIn record: Decision) -> CertifiedHeader {
        let vote = Vote.commit(height: head.number, round: 0, block: head.hash)
        let identity = record.recovery.identity(of: genesis.identity)
        let commits = nodeKeys.map { SignedVote(vote, by: $0, chain: identity) }
        return CertifiedHeader(
            header: head.header,
            certificate: CommitCertificate(height: head.number, round: 0, block: head.hash, commits: commits))
    }
}

extension TreeRegistry {
    fileprivate func resume(_ record: Decision) throws -> Bool {
        try parent.call(RegistryABI.resume.data((Self.id, record.rlp))).status == .success
    }

    fileprivate func era() throws -> UInt64? {
        RegistryCall.standing(in: try parent.call(RegistryCall.child(Self.id)).output)?.era
    }
}

/// How the contracts of a tree learn about rollbacks.
@Suite struct RecoveryTests {
    @Test func `the registry starts a child's era only on its recovery key, once, and at a checkpoint`() throws {
        var tree = try TreeRegistry(rangers: [])
        try tree.checkpoint()
        try tree.child.grow()
        let record = tree.child.recoveryRecord(keeping: 2, by: [tree.recoveryKey])
        #expect(try !tree.resume(record), "block 2 has no checkpoint")
        #expect(try tree.parent.commit(tree.child).status == .success)
        #expect(try !tree.resume(tree.child.recoveryRecord(keeping: 2, by: tree.child.nodeKeys)))
        #expect(try tree.resume(record) && tree.era() == 1)
        #expect(try !tree.resume(record))

        try tree.child.grow()
        #expect(try tree.parent.commit(tree.child).status == .reverted, "its seals are of the old era")
        let sealed = tree.child.head(sealedIn: record).certificate
        #expect(try tree.parent.commit(to: tree.child.head, sealed, by: tree.child.genesis.council).status == .success)
    }

    @Test func `a record voids the checkpoints above its block before the era starts`() throws {
        var tree = try TreeRegistry(rangers: [])
        try tree.checkpoint()
        try tree.child.grow()
        let kept = tree.child
        try tree.checkpoint()
        let record = tree.child.recoveryRecord(keeping: 2, by: [tree.recoveryKey])
        #expect(try tree.resume(record) && tree.era() == 0 && tree.parent.height(of: "latest") == 1)
        #expect(try tree.parent.commit(kept).status == .success)
        #expect(try tree.resume(record) && tree.era() == 1 && tree.parent.height(of: "latest") == 2)
    }

    @Test func `a new era does not protect a forged block of the old one`() throws {
        let tree = try TreeRegistry()
        let (wrong, certificate, proof) = try tree.child.forgery()
        #expect(try tree.parent.commit(to: wrong, certificate, by: tree.child.genesis.council).status == .success)
        let next = RecoveryRecord(
            era: 1, height: 1, block: wrong.hash, council: tree.child.genesis.council, decidedAt: 1,
            keepsTransactions: false, previous: tree.child.genesis.hash)
        #expect(try tree.resume(Decision(next, of: tree.child.genesis.identity, by: [tree.recoveryKey])))
        try tree.parent.announce(proof)
        tree.parent.height += 1
        #expect(try tree.parent.refute(tree.child, proof).status == .success)
        #expect(try tree.era() == 2 && tree.parent.height(of: "latest") == 0)
        #expect(try tree.parent.refute(tree.child, proof).status == .reverted, "one offence is punished once")
    }

    @Test func `a child cannot roll back a withdrawal that its parent has paid`() throws {
        var tree = try ChainTree()
        try tree.deposit(5, from: 0, to: 1)
        let before = tree.chains[1].head.number
        let withdrawal = try tree.send(2, from: 1, to: 0)
        try tree.finalize(1)
        #expect(try tree.deliver(withdrawal, from: 1, to: 0))
        for (height, isAccepted) in [(before, false), (tree.chains[1].head.number, true)] {
            let record = tree.chains[1].recoveryRecord(keeping: height, by: [tree.recoveryKey])
            let data = RegistryABI.resume.data((tree.id(1), record.rlp))
            #expect(try tree.chains[0].call(SystemAddress.chainRegistry, data) == isAccepted)
        }
    }

    @Test func `a mailbox that awaits a record accepts no earlier one, and only the chain can make it wait`() throws {
        var tree = try ChainTree()
        let message = try tree.send(5, from: 0, to: 1)
        let (root, child) = (tree.chains[0], tree.chains[1])
        #expect(try !tree.chains[1].call(SystemAddress.mailbox, MailboxABI.awaitRecovery.data(9)))
        let own = RecoveryRecord(
            era: 1, height: 0, block: child.genesis.hash, council: child.genesis.council, decidedAt: 1,
            keepsTransactions: false, previous: child.genesis.hash, rootEra: 2)
        tree.chains[1] = try SampleChain(changingRules: { $0 = child.rules }, spec: { $0.spec.inEra(of: own) })
        #expect(try !tree.deliver(message, from: 0, to: 1))
        for era: UInt64 in [1, 2] {
            let record = root.recoveryRecord(era: era, keeping: 1, by: [tree.recoveryKey])
            let data = MailboxABI.followRecovery.data((record.rlp, []))
            #expect(try tree.chains[1].call(SystemAddress.mailbox, data) == (era == 2))
            #expect(try tree.deliver(message, from: 0, to: 1, header: root.head(sealedIn: record).rlp) == (era == 2))
        }
    }

    @Test(arguments: [true, false])
    func `a mailbox accepts only the root's new era once it has followed the record`(byCouncil: Bool) throws {
        var tree = try ChainTree()
        let message = try tree.send(5, from: 0, to: 1)
        let root = tree.chains[0]
        func follow(by keys: [NodeKey], era: UInt64 = 1) throws -> Bool {
            let record = root.recoveryRecord(era: era, keeping: 1, by: keys)
            let data = MailboxABI.followRecovery.data((record.rlp, root.genesis.council.rlp))
            return try tree.chains[1].call(SystemAddress.mailbox, data)
        }
        let signers = byCouncil ? root.nodeKeys : [tree.recoveryKey]
        #expect(try !follow(by: [NodeKey()] + root.nodeKeys.prefix(2)))
        #expect(try follow(by: signers, era: 2))
        #expect(try !follow(by: signers), "an older record")

        #expect(try !tree.deliver(message, from: 0, to: 1), "a header of the old era")
        let header = root.head(sealedIn: root.recoveryRecord(era: 2, keeping: 1, by: signers))
        #expect(try tree.deliver(message, from: 0, to: 1, header: header.rlp))
    }
}
