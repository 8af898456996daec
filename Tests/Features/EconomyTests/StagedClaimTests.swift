import Chain
import EVM
import FaultProofs
import Misconduct
import NativeCalls
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

@testable import EconomyAgents

struct `A ranger with the proof against a large sealed block` {
    @Test(arguments: LargeLoad.allCases)
    func `has its signers slashed`(load: LargeLoad) throws {
        var network = try ClaimNetwork(load)
        try network.growUntilSlashed()
        let (sent, blocks) = (network.claimBlocks, network.chain.blocks)
        let gas = sent.reduce(0) { $0 + blocks[$1].header.gasUsed }
        print(
            "\(load): \(network.proof.rlp.count) bytes, \(sent.count) transactions, \(blocks.count - sent[0]) blocks, \(gas) gas"
        )
    }

    @Test func `has the proposer slashed if the block was only proposed`() throws {
        var network = try ClaimNetwork()
        try network.forge(Array(network.chain.candidates(.twoMegabytes).prefix(4)), isSealed: false)
        try #require(!network.fault.isSealed && network.proof.rlp.count > StakingAgent.claimBytesMax)
        try network.growUntilSlashed()
    }

    @Test(arguments: [false, true])
    func `has its signers slashed for wrong blob gas or an unpaid blob fee`(isUnpaid: Bool) throws {
        var network = try ClaimNetwork(features: [.stagedProofs, BlobRules(schedule: .prague).entry])
        var conduct: Conduct = .init()
        conduct.waivesBlobFee = isUnpaid
        let candidates: [SentTransaction] =
            try [network.chain.transfer(from: 3, namingBlobs: 2)] + network.chain.candidates(.twoMegabytes).prefix(2)
        let built: Block = try network.chain.build(candidates, conduct: conduct).block
        var header: Header = built.header
        if !isUnpaid { header.blobGasUsed = 0 }
        try network.seal(Block(header: header, transactions: built.transactions, extension: built.extension))
        try #require(network.proof.rlp.count > StakingAgent.claimBytesMax)
        try network.growUntilSlashed()
    }

    @Test func `cannot stage an empty proposal, which may be a drill`() throws {
        var network = try ClaimNetwork()
        try network.forge([], isSealed: false)
        let genesis = network.chain.genesis
        #expect(StagedProof(network.proof, of: genesis, judgedBy: genesis.council, isOwnChain: true) == nil)
    }

    @Test func `resumes after a restart and after a rollback, and repeats no step`() throws {
        var undisturbed = try ClaimNetwork(.twoMegabytes, count: 4)
        try undisturbed.growUntilSlashed()
        var network = try ClaimNetwork(.twoMegabytes, count: 4)
        try network.grow { $0.claimBlocks.count == 2 }
        network.startRanger()
        try network.grow { $0.claimBlocks.count == 3 }
        let kept = network.chain
        try network.grow { $0.claimBlocks.count == 5 }
        network.chain = kept
        network.ranger.rollBack()
        try network.growUntilSlashed()
        #expect(network.claimBlocks.count == undisturbed.claimBlocks.count)
    }

    /// Each forged block holds the last transaction of the claim against the one before.
    @Test(arguments: [1, 3])
    func `has them slashed if that block verifies a staged proof itself`(depth: Int) throws {
        var network = try ClaimNetwork(.oneCostlyTransaction)
        var sizes: [Int] = []
        for _ in 0..<depth {
            try network.forge([try network.growUntilLastStep()])
            sizes.append(network.proof.rlp.count)
        }
        try network.growUntilSlashed()
        #expect(sizes.allSatisfy { $0 < 2 * sizes[0] + 40_000 })
    }

    @Test func `has them slashed if the block reads more code than a proof can hold`() throws {
        let contracts = SampleChain.largeContracts(count: 140)
        var network = try ClaimNetwork(extraAccounts: contracts)
        try network.forge(network.chain.calls(of: contracts))
        #expect(network.fault.rule == "witnessSize")
        try network.growUntilSlashed()
    }

    @Test func `has them slashed if the block is too large`() throws {
        var network = try ClaimNetwork()
        try network.sealOversizedBlock(transactions: 4_000, bytesEach: 3_000)
        try network.growUntilSlashed()
    }

    /// Five of these transactions are just below the limit of a block, so the evidence against it needs six.
    @Test func `has them slashed if the block verifies the largest staged proof`() throws {
        var network = try ClaimNetwork()
        try network.sealOversizedBlock(transactions: 8, bytesEach: 1_675_000)
        try network.forge([try network.growUntilLastStep()])
        #expect(network.proof.rlp.count > 6 * 1_675_000)
        try network.growUntilSlashed()
    }

    @Test(arguments: [ChainParameter.gasLimits.lowerBound, 1 << 40])
    func `has them slashed at any gas limit`(gasLimit: Gas) throws {
        var network = try ClaimNetwork(gasLimit: gasLimit)
        try network.forge(Array(network.chain.candidates(.twoMegabytes).prefix(2)))
        try network.growUntilSlashed()
    }

    @Test func `sends nothing on a chain without the amendment`() throws {
        var network = try ClaimNetwork(.twoMegabytes, count: 2, features: [])
        try network.grow { $0.chain.head.number == 20 }
        #expect(network.claimBlocks.isEmpty)
    }
}
