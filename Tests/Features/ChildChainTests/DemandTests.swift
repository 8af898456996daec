import Chain
import ChildChainContracts
import ContractCases
import Crypto
import EVM
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

@testable import SystemContracts

/// A child has committed to blocks that somebody does not get.
struct `A withheld block` {
    private static let id = SampleChain.chainID
    private let parent: ParentChain
    private var child: SampleChain

    init() throws {
        (parent, child) = (try ParentChain(), try SampleChain(members: 4))
        #expect(try parent.register(child).status == .success)
        try child.grow()
        #expect(try parent.commit(child).status == .success)
        let senders = child.accountKeys.count
        try child.grow(
            try (0..<1_200).map { try child.transfer(from: $0 % senders, nonce: UInt64($0 / senders)) })
        for _ in 0..<2 { try child.grow() }
    }

    private func block(_ height: Height) throws -> CertifiedBlock {
        let index = Int(height)
        return CertifiedBlock(block: child.blocks[index], certificate: try #require(child.certificates[index]))
    }

    private func demand(_ height: Height, value: UInt256 = RegistryCall.demandPrice) throws -> Ending {
        try parent.call(RegistryCall.demand(height, of: Self.id), from: ParentChain.finder, value: value)
    }

    private func open() throws -> RegistryCall.Demanded? {
        RegistryCall.demanded(in: try parent.call(RegistryCall.demanded(Self.id)).output)
    }

    @Test
    func `is shown in as many calls as it takes, and whoever does so is paid`() throws {
        #expect(try parent.commit(child).status == .success)
        #expect(try demand(2).status == .success)
        // Nothing from there on is final, however much time goes by.
        parent.height += 10
        #expect(try parent.height(of: "finalized") == 1)
        let before = try parent.balance(of: Notebook.someone)

        let headers = [Height(4), 3].map { child.blocks[Int($0)].header }
        #expect(try parent.call(RegistryCall.show(headers, of: Self.id)).status == .success)
        let block = try block(2)
        let council = child.genesis.council
        #expect(try parent.call(RegistryCall.show(block, of: Self.id, sealedBy: council)).status == .success)
        var calls = 0
        while let demanded = try open() {
            #expect(demanded.isBlockShown && demanded.height == 2)
            let next = RegistryCall.showTransactions(of: block.block, from: demanded.transactions, child: Self.id)
            let ending = try parent.call(next)
            #expect(ending.status == .success && ending.gasUsed < 3_000_000, "\(ending)")
            calls += 1
        }
        #expect(calls == 2)
        #expect(try parent.balance(of: Notebook.someone) - before == RegistryCall.demandPrice)
        #expect(RegistryCall.block(in: parent.logs.suffix(3).map { ($0.topics[0], $0.data) }) == block)

        // Only now it can be checked: the time for that begins anew.
        #expect(try parent.height(of: "finalized") == 1)
        parent.height += 3
        #expect(try parent.height(of: "finalized") == 4)
    }

    @Test
    func `that nobody shows in time freezes the child below it`() throws {
        #expect(try parent.commit(child).status == .success)
        let before = try parent.balance(of: ParentChain.finder)
        #expect(try demand(2).status == .success)
        parent.height += RegistryCall.demandBlocks
        #expect(try parent.call(RegistryCall.freeze(Self.id)).reason?.contains("can be shown for 60 blocks") == true)
        parent.height += 1
        #expect(try parent.call(RegistryCall.freeze(Self.id)).status == .success)
        #expect(try parent.balance(of: ParentChain.finder) - before == RegistryCall.demandPrice)
        #expect(try parent.height(of: "latest") == 1)
        let standing = RegistryCall.standing(in: try parent.call(RegistryCall.child(Self.id)).output)
        #expect(standing?.isFrozen == true && standing?.bond == 398 * ParentChain.klay)
        #expect(try demand(2).reason?.contains("is frozen") == true)
    }

    @Test
    func `is asked for once the chain has committed to it, one at a time and at a price`() throws {
        #expect(try demand(2).reason?.contains("has not committed to block") == true)
        #expect(try parent.commit(child).status == .success)
        #expect(try demand(2, value: 1).reason?.contains("to ask for a block takes 2 KLAY") == true)
        #expect(try demand(5).reason?.contains("has not committed to block") == true)
        #expect(try demand(4).status == .success)
        #expect(try demand(3).reason?.contains("somebody asks for a block") == true)

        let transactions = RegistryCall.showTransactions(of: child.blocks[4], from: 0, child: Self.id)
        #expect(try parent.call(transactions).reason?.contains("the header comes first") == true)
        let (other, council) = (try block(3), child.genesis.council)
        let refusal = try parent.call(RegistryCall.show(other, of: Self.id, sealedBy: council))
        #expect(refusal.reason?.contains("expected the header with hash") == true)
        // One without transactions is shown with its header.
        #expect(try parent.call(RegistryCall.show(block(4), of: Self.id, sealedBy: council)).status == .success)
        #expect(try open() == nil)

        // What is final stays so, whatever becomes of it.
        parent.height += 3
        #expect(try demand(4).status == .success)
        parent.height += RegistryCall.demandBlocks + 1
        #expect(try parent.height(of: "finalized") == 4)
        #expect(try parent.call(RegistryCall.freeze(Self.id)).status == .success)
        #expect(try parent.height(of: "latest") == 4)
    }

    /// A council that lies can seal any number.
    @Test
    func `cannot be asked for where the chain says that it has no end`() throws {
        var header = child.head.header
        header.number = .max
        let last = Block(header: header, transactions: [], extension: child.head.extension)
        let certificate = try child.certificate(of: last, height: .max)
        #expect(try parent.commit(to: last, certificate, by: child.genesis.council).status == .success)
        #expect(try demand(2).status == .success)
        #expect(try parent.call(RegistryCall.freeze(Self.id)).status == .reverted)
        let other = try ParentChain()
        #expect(try other.register(child).status == .success)
        #expect(try other.commit(to: last, certificate, by: child.genesis.council).status == .success)
        other.height += 3
        let call = RegistryCall.demand(2, of: Self.id)
        let ending = try other.call(call, from: ParentChain.finder, value: RegistryCall.demandPrice)
        #expect(ending.reason?.contains("has not committed to block") == true)
    }

    @Test
    func `costs nothing where the child goes back below it`() throws {
        let wrong = try Sabotage.wrongStateRoot.build(child.request(), reading: child.ledger, on: child.spec).block
        let certificate = try child.certificate(of: wrong)
        let proof = try #require(
            proveInvalid(
                wrong, by: .sealed(certificate), after: child.ancestry, reading: child.ledger, on: child.spec))
        #expect(try parent.commit(to: wrong, certificate, by: child.genesis.council).status == .success)
        let before = try parent.balance(of: ParentChain.finder)
        #expect(try demand(wrong.number).status == .success)
        try parent.announce(proof)
        parent.height += 1
        #expect(try parent.refute(child, proof).status == .success)
        #expect(try parent.balance(of: ParentChain.finder) - before == 150 * ParentChain.klay)
        #expect(try open() == nil)
    }

    @Test
    func `has no transaction that is too long to be shown`() throws {
        let above = ParentTerms(chainID: 1, identity: .zero, council: .zero, committeeSizeMax: 22)
        let below = try SampleChain(changingRules: { $0.parent = above })
        func check(_ bytes: Int, on chain: SampleChain) throws {
            var content = try chain.content(from: 0, to: .zero, value: 0)
            (content.data, content.gasLimit) = (Bytes(repeating: 0, count: bytes), 1 << 24)
            try TransactionRules(chain.rules).check(chain.candidate(content, from: 0).transaction)
        }
        try check(95 << 10, on: below)
        #expect(throws: TransactionError.self) { try check(96 << 10, on: below) }
        try check(96 << 10, on: child)
    }
}
