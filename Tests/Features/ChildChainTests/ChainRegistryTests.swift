import ABI
import Chain
import ContractCases
import Crypto
import EVM
import FaultProofs
import Primitives
import SampleChain
import Testing
import Validation

@testable import ChildChainContracts
@testable import SystemContracts

struct `The registry of chains below a chain` {
    private func family(members: Int = 4, window: UInt64 = 2) throws -> (ParentChain, SampleChain) {
        let (parent, child) = (try ParentChain(), try SampleChain(members: members))
        #expect(try parent.register(child, window: window).status == .success)
        return (parent, child)
    }

    @Test
    func `takes commitments that the child's council has sealed, in their order, and no others`() throws {
        var (parent, child) = try family()
        let council = child.genesis.council
        for _ in 0..<3 { try child.grow() }
        #expect(try parent.commit(child).status == .success)
        #expect(try parent.height(of: "latest") == 3)
        #expect(try parent.commit(child).reason?.contains("has committed to block 3 already") == true)
        try child.grow()
        let few = try child.certificate(of: child.head, seats: [0, 1], height: 4)
        #expect(try parent.commit(to: child.head, few, by: council).reason?.contains("2 of 3 seals") == true)
        let others = try SampleChain(members: 5).genesis.council
        let certificate = try #require(child.certificates.last ?? nil)
        #expect(try parent.commit(to: child.head, certificate, by: others).reason?.contains("not the council") == true)
        #expect(try parent.height(of: "latest") == 3 && parent.height(of: "finalized") == 0)
        parent.height += 3
        #expect(try parent.height(of: "finalized") == 3)
    }

    @Test
    func `a forged balance is refuted two blocks after its commitment at the latest`() throws {
        var (parent, child) = try family()
        try child.grow()
        #expect(try parent.commit(child).status == .success)
        let (wrong, certificate, proof) = try child.forgery()
        #expect(try parent.commit(to: wrong, certificate, by: child.genesis.council).status == .success)
        #expect(try parent.height(of: "latest") == 2)

        parent.height += 1
        try parent.announce(proof)
        #expect(try parent.refute(child, proof).reason?.contains("not announced") == true)
        parent.height += 1
        let copier = Notebook.someone
        #expect(try parent.refute(child, proof, by: copier).reason?.contains("not announced") == true)
        let before = try parent.balance(of: ParentChain.finder)
        let ending = try parent.refute(child, proof)
        #expect(ending.status == .success && ending.gasUsed <= 1_000_000, "\(ending.gasUsed)")
        // Three of four have lost 300 of 400 KLAY, and half of that is the finder's.
        #expect(try parent.balance(of: ParentChain.finder) - before == 150 * ParentChain.klay)
        #expect(try parent.height(of: "latest") == 1)

        let recovery = try parent.recovery()
        #expect(recovery.height == 1 && recovery.block == child.head.hash)
        let honest = child.genesis.council.members.filter { !certificate.signers.contains($0.address) }
        #expect(recovery.council.members == honest && honest.count == 1)
        // What is proven once is not paid for again.
        #expect(try parent.refute(child, proof).reason?.contains("before chain 1337 went back") == true)

        // The child goes on without the liars, and what they had sealed before counts no more.
        let next = try child.build().block
        let old = try child.certificate(of: next)
        #expect(
            try parent.commit(to: next, old, by: recovery.council).reason?.contains("seals do not hold") == true)
        let vote = Vote.commit(height: next.number, round: 0, block: next.hash)
        let seal = SignedVote(
            vote, by: try child.key(of: honest[0].address), chain: recovery.identity(of: child.genesis.identity))
        let new = CommitCertificate(height: next.number, round: 0, block: next.hash, commits: [seal])
        #expect(try parent.commit(to: next, new, by: recovery.council).status == .success)
    }

    /// Anybody can register a chain, with whatever genesis.
    @Test
    func `takes commitments of a child whose committees are larger than any council`() throws {
        let parent = try ParentChain()
        var child = try SampleChain(changingRules: { $0.committeeSizeMax = 1 << 33 })
        #expect(try parent.register(child).status == .success)
        try child.grow()
        #expect(try parent.commit(child).status == .success)
    }

    @Test
    func `what is final stays`() throws {
        let (parent, child) = try family()
        let (wrong, certificate, proof) = try child.forgery()
        try parent.announce(proof)
        #expect(try parent.commit(to: wrong, certificate, by: child.genesis.council).status == .success)
        parent.height += 3
        #expect(try parent.refute(child, proof).reason == "ChainRegistry: block 1 is final")
    }

    @Test
    func `whoever has registered a child can end it once all that it has sealed is final`() throws {
        var (parent, child) = try family()
        func close(by caller: Address = Notebook.someone) throws -> Ending {
            try parent.call("close(uint64)", [SampleChain.chainID.abiValue], from: caller)
        }
        #expect(
            try close(by: ParentChain.finder).reason?.contains("who has registered chain 1337, can close it") == true)
        try child.grow()
        #expect(try parent.commit(child).status == .success)
        #expect(try close().reason == "ChainRegistry: block 1 of chain 1337 is not final yet")
        parent.height += 3
        let before = try parent.balance(of: Notebook.someone)
        #expect(try close().status == .success)
        #expect(try parent.balance(of: Notebook.someone) - before == 400 * ParentChain.klay)
        try child.grow()
        #expect(try parent.commit(child).reason == "ChainRegistry: chain 1337 is frozen")
    }

    @Test
    func `a child whose whole council has lied freezes`() throws {
        var (parent, child) = try family()
        let (_, _, proof) = try child.forgery(seats: [0, 1, 2, 3])
        try parent.announce(proof)
        parent.height += 1
        #expect(try parent.refute(child, proof).status == .success)
        try child.grow()
        #expect(try parent.commit(child).reason == "ChainRegistry: chain 1337 is frozen")
    }

    @Test
    func `two votes that contradict each other do not send a chain back`() throws {
        let (parent, child) = try family()
        let votes = [1, 2].map { seed in
            SignedVote(
                .commit(height: 1, round: 0, block: keccak256([seed])), by: child.nodeKeys[0],
                chain: child.genesis.identity)
        }
        let proof = try #require(proveContradiction(votes[0], votes[1]))
        try parent.announce(proof)
        parent.height += 1
        #expect(try parent.refute(child, proof).reason?.contains("sealed nothing wrong") == true)
    }

    @Test
    func `keeps commitments that can still be refuted, however many come`() throws {
        var (parent, child) = try family(window: 100)
        for _ in 1..<ChildChain.keptMax {
            try child.grow()
            #expect(try parent.commit(child).status == .success)
        }
        try child.grow()
        #expect(try parent.commit(child).reason?.contains("are not final yet") == true)
        parent.height += 101
        #expect(try parent.commit(child).status == .success)
        #expect(try parent.height(of: "finalized") == UInt256(ChildChain.keptMax - 1))
    }

    @Test
    func `a header with seven seals is checked for 30,000 gas`() throws {
        var (parent, child) = try family(members: 9)
        try child.grow()
        let certificate = try child.certificate(of: child.head, seats: Array(0..<7), height: 1)
        let header = CertifiedHeader(header: child.head.header, certificate: certificate)
        let ending = try parent.call(
            "isSealed(uint64,bytes,bytes)",
            [SampleChain.chainID.abiValue, .bytes(header.rlp), .bytes(child.genesis.council.rlp)])
        #expect(certificate.seals.count == 7 && ending.status == .success)
        #expect(ending.gasUsed <= 30_000, "\(ending.gasUsed)")
    }
}
