import Chain
import Consensus
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

@testable import Node

struct OverloadTests {
    typealias Validator = `A validator that executes a proposal`

    @Test(arguments: zip([50, 100, 5_000], [3_000, 1_500, 1_024] as [Gas]))
    func `a proposer builds what the council has recently executed in half a block time`(
        milliseconds: Int, transfers: Gas
    )
        throws
    {
        var validator = try Validator()
        try validator.hearProposal(of: 300)
        let block = try #require(validator.block)
        _ = validator.node.handle(
            .validated(.candidate, block: block.hash, .valid(block)), at: .zero)
        let seals = try validator.chain.certificate(of: block.block)
        _ = validator.node.handle(.heard(.sealed(seals), from: 1), at: .milliseconds(milliseconds))
        #expect(validator.node.buildRequest.gasBudget == transfers * 21_000)
        #expect(try Validator.validator(of: validator.chain, blockTime: .zero).buildRequest.gasBudget == nil)
    }

    @Test func `slow links do not shrink blocks`() {
        var budget = GasBudget()
        budget.record(0, milliseconds: 600)
        budget.record(60_000_000, milliseconds: 850)
        #expect(budget.gas(within: .milliseconds(500)) == 120_000_000)
    }

    @Test(arguments: [true, false], [true, false])
    func `a round is extended once, and only for a connected proposer under load`(isLoaded: Bool, isConnected: Bool)
        throws
    {
        var validator = try Validator()
        var header = validator.node.tail.header
        header.gasUsed = GasBudget.sampleGasMin - (isLoaded ? 0 : 1)
        validator.node.tail = ChainHead(
            header: header, extension: validator.node.tail.extension, hash: validator.node.tail.hash, certificate: nil)
        if !isConnected { _ = validator.admitted(after: .peerDown(1)) }
        _ = validator.admitted(after: .timer(.round))
        #expect(validator.node.consensus.round == (isLoaded && isConnected ? 0 : 1))
        _ = validator.admitted(after: .timer(.round))
        #expect(validator.node.consensus.round == 1)
    }
}
