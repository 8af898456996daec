import Chain
import ChainAccess
import Crypto
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

@testable import EconomyAgents

struct `The fees of a staking agent` {
    private struct EmptyArchive: BlockArchive {
        func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? { nil }
        func accessList(ofBlockAt height: Height) -> BlockAccessList? { nil }
        func council(sealing height: Height) -> Council? { nil }
    }

    /// A ranger that tries to register, and a pool whose transaction no block includes.
    private struct Stall {
        private let chain: SampleChain
        private let fresh: StakingAgent
        private var agent: StakingAgent
        private var height: Height = 0
        private(set) var pooled: Transaction?
        private(set) var baseFee: UInt256 = 0

        init() throws {
            chain = try SampleChain(changingRules: { rules in
                rules.pocFund = SystemAddress.contributions
                (rules.hasCouncilVotes, rules.hasParameterVotes) = (true, true)
                rules.economy = EconomyRules()
            })
            fresh = StakingAgent(chain.accountKeys[0], in: try #require(chain.rules.economy))
            agent = fresh
        }

        mutating func restartAgent() { agent = fresh }

        /// Runs the agent once, after a block with this base fee, late enough for it to send again.
        mutating func attempt(gwei: UInt256) throws {
            var header = chain.head.header
            height += StakingAgent.patience
            (header.number, header.baseFeePerGas) = (height, gwei * 1_000_000_000)
            baseFee = chain.spec.baseFee(after: header)
            let head = ChainHead(header: header, extension: chain.head.extension, hash: header.hash, certificate: nil)
            let result = try agent.act(after: head, reading: chain.ledger, EmptyArchive(), on: chain.spec)
            let sent = try #require(result)
            // A pool requires 10% more in both fields.
            if let pooled,
                sent.maxFeePerGas * 10 < pooled.maxFeePerGas * 11
                    || sent.maxPriorityFeePerGas * 10 < pooled.maxPriorityFeePerGas * 11
            {
                agent.noteUnderpricedReplacement(sent)
            } else {
                pooled = sent
            }
        }
    }

    @Test
    func `leave room for the base fee to double, and double the tip of a late transaction`() throws {
        var stall = try Stall()
        for tip in [FeePolicy.tip, FeePolicy.tip * 2] {
            try stall.attempt(gwei: 1)
            let pooled = try #require(stall.pooled)
            #expect(pooled.maxPriorityFeePerGas == tip)
            #expect(pooled.maxFeePerGas == stall.baseFee * 2 + tip)
        }
    }

    @Test(arguments: [false, true])
    func `follow a base fee that passes a transaction which was replaced before`(restarts: Bool) throws {
        var stall = try Stall()
        for _ in 0..<2 { try stall.attempt(gwei: 1) }
        for gwei in [100, 1_000] as [UInt256] {
            let stuck = try #require(stall.pooled)
            if restarts { stall.restartAgent() }
            for _ in 0..<5 { try stall.attempt(gwei: gwei) }
            let pooled = try #require(stall.pooled)
            #expect(stuck.maxFeePerGas < stall.baseFee)
            #expect(pooled.maxFeePerGas >= stall.baseFee)
        }
    }
}
