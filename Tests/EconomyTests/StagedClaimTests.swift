import Chain
import Crypto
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
        network.ranger.goBack()
        try network.growUntilSlashed()
        #expect(network.claimBlocks.count == undisturbed.claimBlocks.count)
    }

    @Test func `sends nothing on a chain without the amendment`() throws {
        var network = try ClaimNetwork(.twoMegabytes, count: 2, features: [])
        try network.grow { $0.chain.head.number == 20 }
        #expect(network.claimBlocks.isEmpty)
    }
}

/// A chain with one ranger, which knows of a forged sibling of block 1.
private struct ClaimNetwork {
    private struct NoArchive: BlockArchive {
        func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? { nil }
        func accessList(ofBlockAt height: Height) -> BlockAccessList? { nil }
        func council(sealing height: Height) -> Council? { nil }
    }

    var chain: SampleChain
    var ranger: StakingAgent
    let proof: FaultProof
    private let fault: ProvenFault

    init(_ load: LargeLoad, count: Int = .max, features: [FeatureEntry] = [.stagedProofs]) throws {
        let chain = try SampleChain.withContracts { rules in
            (rules.pocFund, rules.features) = (SystemAddress.contributions, features)
            (rules.hasCouncilVotes, rules.hasParameterVotes, rules.economy) = (true, true, EconomyRules())
        }
        let request = chain.request(Array(try chain.candidates(load).prefix(count)))
        let block = try Sabotage.wrongStateRoot.build(request, reading: chain.ledger, on: chain.spec).block
        try #require(block.transactions.count == request.candidates.count)
        proof = try #require(
            proveInvalid(
                block, by: .sealed(try chain.certificate(of: block)), after: chain.ancestry, reading: chain.ledger,
                on: chain.spec))
        fault = try verify(proof, on: chain.spec, scheme: P256())
        (self.chain, ranger) = (chain, StakingAgent(chain.accountKeys[1], in: EconomyRules()))
        startRanger()
    }

    /// The heights of the ranger's transactions, without its registration.
    var claimBlocks: [Int] { Array(chain.blocks.indices.filter { !chain.blocks[$0].transactions.isEmpty }.dropFirst()) }

    mutating func startRanger() {
        ranger = StakingAgent(ranger.key, in: EconomyRules())
        ranger.note(proof, showing: fault, judgedBy: chain.genesis.council, isOwn: true)
    }

    mutating func growUntilSlashed() throws {
        try grow { $0.chain.head.extension.nextCouncil != nil }
        for member in chain.genesis.council.members {
            let slot = StakingSlots.slot(.staked, of: member.address, member.rewardAddress)
            #expect(
                try chain.ledger.storage(SystemAddress.staking, slot).isZero == fault.guilty.contains(member.address))
        }
    }

    mutating func grow(until isDone: (ClaimNetwork) -> Bool) throws {
        while !isDone(self) {
            try #require(chain.head.number < 100)
            let head = ChainHead(chain.head, certificate: nil)
            let sent = try ranger.act(after: head, reading: chain.ledger, NoArchive(), on: chain.spec)
            let block = try chain.build(sent.map { [SentTransaction($0, from: ranger.address)] } ?? [])
            try #require(block.receipts.map(\.succeeded) == (sent == nil ? [] : [true]))
            try #require(sent?.envelope.count ?? 0 <= 96 << 10)
            try chain.append(block)
        }
    }
}
