import ABI
import Chain
import ContractCases
import Crypto
import EVM
import Primitives
import SampleChain
import Testing

@testable import ChildChainContracts

/// A registry with the `chainTree` amendment, and a child that has a recovery key.
struct TreeRegistry {
    static let id = SampleChain.chainID
    static let ranger = ParentChain.finder

    let parent: ParentChain
    let recoveryKey = NodeKey()
    var child: SampleChain

    init(rangers: [Address] = [ranger]) throws {
        parent = try ParentChain(hasTreeRules: true)
        let entry = ChainTreeRules(recoveryKey: recoveryKey.publicKey, root: nil).entry
        child = try SampleChain(changingRules: { $0.features = [entry] })
        let registration = RegistryCall.register(child.genesis, window: 2, rangers: rangers)
        try #require(try parent.call(registration, value: 400 * SampleChain.klay).status == .success)
    }

    /// Submits a checkpoint for a new block.
    @discardableResult
    mutating func checkpoint() throws -> Hash32 {
        try child.grow()
        try #require(try parent.commit(child).status == .success)
        return child.head.hash
    }

    func endorse(_ blocks: [Hash32], by caller: Address = ranger, inbox: (UInt64, Hash32) = (0, .zero)) throws -> Bool {
        try parent.call(RegistryABI.endorse.data((Self.id, blocks, inbox.0, inbox.1)), from: caller).status == .success
    }

    /// The final height once the challenge period of every checkpoint is over.
    func finalLater() throws -> UInt256 {
        parent.height += 3
        return try parent.height(of: "finalized")
    }
}

@Suite struct EndorsementTests {
    @Test func `a checkpoint is final after its challenge period and a ranger's endorsement`() throws {
        var tree = try TreeRegistry()
        let first = try tree.checkpoint()
        #expect(try tree.finalLater() == 0)
        #expect(try !tree.endorse([first], by: Notebook.someone))
        #expect(try tree.endorse([first]))
        #expect(try tree.parent.height(of: "finalized") == 1)

        #expect(try tree.endorse([tree.checkpoint()]))
        #expect(try tree.parent.height(of: "finalized") == 1, "an endorsement does not shorten the period")
        #expect(try tree.finalLater() == 2)
    }

    @Test func `a forged checkpoint stays refutable, and no later one becomes final past it`() throws {
        var tree = try TreeRegistry()
        let (wrong, certificate, proof) = try tree.child.forgery()
        #expect(try tree.parent.commit(to: wrong, certificate, by: tree.child.genesis.council).status == .success)
        try tree.child.grow()
        #expect(try !tree.endorse([tree.checkpoint()]))
        #expect(try tree.finalLater() == 0)

        try tree.parent.announce(proof)
        tree.parent.height += 100
        #expect(try tree.parent.refute(tree.child, proof).status == .success)
        #expect(try tree.parent.height(of: "latest") == 0)
    }

    @Test func `an endorsement is void if the child has received a message that the parent has not sent`() throws {
        var tree = try TreeRegistry()
        let block = try tree.checkpoint()
        #expect(try !tree.endorse([block], inbox: (1, keccak256([1]))))
        #expect(try tree.endorse([block]))
    }

    @Test func `without rangers the challenge period alone counts, and starts again when the last one leaves`() throws {
        var alone = try TreeRegistry(rangers: [])
        try alone.checkpoint()
        #expect(try alone.finalLater() == 1)

        var tree = try TreeRegistry()
        try tree.checkpoint()
        #expect(try tree.finalLater() == 0)
        let none = RegistryABI.setRangers.data((TreeRegistry.id, []))
        #expect(try tree.parent.call(none, from: TreeRegistry.ranger).status == .reverted, "only the owner may")
        #expect(try tree.parent.call(none).status == .success)
        #expect(try tree.parent.height(of: "finalized") == 0)
        #expect(try tree.finalLater() == 1)
    }

    @Test func `only the owner closes a child that still has an escrow, and only once nothing can be refuted`() throws {
        var tree = try TreeRegistry()
        let (block, close) = (try tree.checkpoint(), RegistryABI.forceClose.data((TreeRegistry.id, 5)))
        tree.parent.height += 3
        #expect(try tree.parent.call(close).status == .reverted)
        #expect(try tree.endorse([block]))
        #expect(try tree.parent.call(close, from: TreeRegistry.ranger).status == .reverted)
        #expect(try tree.parent.call(close).status == .success)
        #expect(try tree.parent.balance(of: Notebook.someone) == 1_000 * ParentChain.klay)
    }

    @Test func `publishing a demanded block does not replace the endorsement`() throws {
        var tree = try TreeRegistry()
        try tree.checkpoint()
        let demand = RegistryCall.demand(1, of: TreeRegistry.id)
        #expect(try tree.parent.call(demand, value: RegistryCall.demandPrice).status == .success)
        let block = CertifiedBlock(block: tree.child.head, certificate: try tree.child.sealedHead.certificate)
        let show = RegistryCall.show(block, of: TreeRegistry.id, sealedBy: tree.child.genesis.council)
        #expect(try tree.parent.call(show).status == .success)
        #expect(try tree.finalLater() == 0)
    }

    @Test func `a refuted checkpoint does not come back as the oldest of the ring`() throws {
        var tree = try TreeRegistry(rangers: [])
        for _ in 0..<ChildChain.keptMax + 5 {
            try tree.checkpoint()
            tree.parent.height += 1
        }
        let (wrong, certificate, proof) = try tree.child.forgery(seats: [0, 1, 2, 3])
        try tree.parent.announce(proof)
        #expect(try tree.parent.commit(to: wrong, certificate, by: tree.child.genesis.council).status == .success)
        tree.parent.height += 1
        #expect(try tree.parent.refute(tree.child, proof).status == .success)
        #expect(try !tree.parent.checkpointBlocks().contains(wrong.hash))
        #expect(try tree.finalLater() == UInt256(tree.child.head.number))
    }

    @Test(arguments: [(3, false), (70, true)])
    func `without the amendment, a refuted checkpoint that stays in the ring is found`(count: Int, stays: Bool) throws {
        let parent = try ParentChain()
        var child = try SampleChain()
        #expect(try parent.register(child).status == .success)
        for _ in 0..<count {
            try child.grow()
            try #require(try parent.commit(child).status == .success)
            parent.height += 1
        }
        let (wrong, certificate, proof) = try child.forgery()
        try parent.announce(proof)
        #expect(try parent.commit(to: wrong, certificate, by: child.genesis.council).status == .success)
        #expect(try parent.refutedCheckpoints().isEmpty)
        parent.height += 1
        #expect(try parent.refute(child, proof).status == .success)
        #expect(try parent.checkpointBlocks().contains(wrong.hash) == stays)
        #expect(try parent.refutedCheckpoints() == (stays ? [wrong.number] : []))
    }

    @Test func `a registry without the amendment has none of its functions`() throws {
        let (parent, child) = (try ParentChain(), try SampleChain())
        #expect(try parent.register(child).status == .success)
        #expect(try parent.call(RegistryABI.setRangers.data((TreeRegistry.id, []))).status == .reverted)
    }
}
