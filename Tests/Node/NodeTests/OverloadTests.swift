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
    func `a proposer builds what it has recently executed in half a block time`(milliseconds: Int, transfers: Gas)
        throws
    {
        var validator = try Validator()
        try validator.hearProposal(of: 300)
        let block = try #require(validator.block)
        _ = validator.node.handle(
            .validated(.candidate, block: block.hash, .valid(block)), at: .milliseconds(milliseconds))
        #expect(validator.node.buildRequest.gasBudget == transfers * 21_000)
        #expect(try Validator.validator(of: validator.chain, blockTime: .zero).buildRequest.gasBudget == nil)
    }

    @Test(arguments: [true, false], [true, false])
    func `a round is extended once, and only for a connected proposer under load`(isLoaded: Bool, isConnected: Bool)
        throws
    {
        var validator = try Validator()
        var header = validator.node.tail.header
        header.gasUsed = GasBudget.gasMin - (isLoaded ? 0 : 1)
        validator.node.tail = ChainHead(
            header: header, extension: validator.node.tail.extension, hash: validator.node.tail.hash, certificate: nil)
        if !isConnected { _ = validator.admitted(after: .peerDown(1)) }
        _ = validator.admitted(after: .timer(.round))
        #expect(validator.node.consensus.round == (isLoaded && isConnected ? 0 : 1))
        _ = validator.admitted(after: .timer(.round))
        #expect(validator.node.consensus.round == 1)
    }
}
