import Chain
import Crypto
import EVM
import Primitives
import SampleChain
import Testing
import Validation

@testable import EconomyAgents
@testable import SystemContracts

struct `A member that holds a drill` {
    /// A drill asks the archive for nothing but the council.
    private struct Archive: BlockArchive {
        let council: Council

        func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? { nil }
        func accessList(ofBlockAt height: Height) -> BlockAccessList? { nil }
        func council(sealing height: Height) -> Council? { council }
    }

    @Test(arguments: 0...3)
    func `credits a ranger whose commitment is delayed until the reveal at most`(delay: Int) throws {
        var network = try StakingNetwork(.rangerOnNewChain)
        try network.growUntilDrillIsSent()
        try network.grow(delayingTransactionsBy: delay)
        try network.grow(20)
        let flagged = keccak256(Bytes("DrillFlagged(address,bytes32)".utf8))
        #expect(network.logs.count { $0.topics.first == flagged } == 1)
    }

    @Test
    func `announces it again where no wrong block could be circulated at the announced height`() throws {
        var chain = try SampleChain(changingRules: { rules in
            rules.pocFund = SystemAddress.contributions
            (rules.hasCouncilVotes, rules.hasParameterVotes) = (true, true)
            rules.economy = EconomyRules()
        })
        let archive = Archive(council: chain.genesis.council)
        let account = chain.accountKeys[0]
        var agent = StakingAgent(account, of: chain.nodeKeys[1], in: try #require(chain.rules.economy))
        agent.planDrill()
        var heights: [Height] = []
        // The chain takes the second announcement once 24 blocks have passed.
        for _ in 0..<60 {
            let head = ChainHead(chain.head, certificate: chain.certificates.last ?? nil)
            let transaction = try agent.act(after: head, reading: chain.ledger, archive, on: chain.spec)
            try chain.grow(transaction.map { [SentTransaction($0, from: account.address)] } ?? [])
            if let height = agent.drill?.secret?.height, heights.last != height { heights.append(height) }
        }
        #expect(heights.count == 2)
    }
}
