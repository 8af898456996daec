import Chain
import Crypto
import FaultProofs
import Misconduct
import Primitives
import SampleChain
import Testing
import Validation

/// Blocks with overrides, right after a run of derived blocks.
@Suite struct OverrideProofTests {
    private var chain: SampleChain
    private let request: BuildRequest

    init() throws {
        chain = try SampleChain.withOverrides()
        try chain.append(chain.build(overriding: [.mine(step: 1, run: 1_000_000)]))
        let sender = chain.accountKeys[0].address
        request = try chain.request([chain.transfer(from: 0)], overriding: [.addedBalance(sender, 5), .baseFee(1)])
    }

    private func proof(against built: ValidatedBlock) throws -> FaultProof? {
        proveInvalid(
            built.block, by: .sealed(try chain.certificate(of: built.block)), after: chain.ancestry,
            reading: chain.ledger, on: chain.spec, accessList: built.accessList)
    }

    @Test(arguments: [
        Sabotage.wrongStateRoot, .hiddenMint(Conduct.Mint(address: .zero, amount: 1)), .wrongStorageWrite(mask: 1),
    ])
    func `a fault is proven`(sabotage: Sabotage) throws {
        let proof = try #require(try proof(against: sabotage.build(request, reading: chain.ledger, on: chain.spec)))
        let fault = try verify(FaultProof(checking: proof.rlp), on: chain.spec, scheme: P256())
        #expect(fault.rule == sabotage.brokenRule.rawValue && fault.height == 1_000_002)
    }

    @Test func `an honest block convicts nobody`() throws {
        let built = try build(request, reading: chain.ledger, on: chain.spec)
        #expect(built.block.transactions.count == 1)
        #expect(try proof(against: built) == nil)
        let evidence = HeaderEvidence(
            header: built.block.header, extension: built.block.extension,
            accusation: .sealed(try chain.certificate(of: built.block)),
            relation: .child(of: chain.head.header, chain.head.extension))
        #expect(throws: ProofRejection.noFault) {
            try verify(FaultProof(.header(evidence)), on: chain.spec, scheme: P256())
        }
    }
}
