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

/// A chain with one ranger, which learns of forged siblings of the chain's blocks.
struct ClaimNetwork {
    private struct NoArchive: BlockArchive {
        func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? { nil }
        func accessList(ofBlockAt height: Height) -> BlockAccessList? { nil }
        func council(sealing height: Height) -> Council? { nil }
    }

    private static let blocksMax: Height = 400

    var chain: SampleChain
    var ranger: StakingAgent
    private var reports: [(proof: FaultProof, fault: ProvenFault)] = []

    init(
        gasLimit: Gas = 60_000_000, extraAccounts: [GenesisAccount] = [], features: [FeatureEntry] = [.stagedProofs]
    ) throws {
        chain = try SampleChain(
            extraAccounts: SampleContract.allCases.map(\.account) + extraAccounts, gasLimit: gasLimit
        ) { rules in
            (rules.pocFund, rules.features) = (SystemAddress.contributions, features)
            (rules.hasCouncilVotes, rules.hasParameterVotes, rules.economy) = (true, true, EconomyRules())
        }
        ranger = StakingAgent(chain.accountKeys[1], in: EconomyRules())
    }

    /// The forged block is a sibling of block 1.
    init(_ load: LargeLoad, count: Int = .max, features: [FeatureEntry] = [.stagedProofs]) throws {
        try self.init(features: features)
        try forge(Array(try chain.candidates(load).prefix(count)))
    }

    /// Against the latest forged block.
    var proof: FaultProof { reports[reports.count - 1].proof }
    var fault: ProvenFault { reports[reports.count - 1].fault }

    /// The heights of the ranger's transactions, without its registration.
    var claimBlocks: [Int] { Array(chain.blocks.indices.filter { !chain.blocks[$0].transactions.isEmpty }.dropFirst()) }

    /// A quorum seals these transactions with a wrong state root, or one validator proposes them.
    mutating func forge(_ candidates: [SentTransaction], isSealed: Bool = true) throws {
        let built = try chain.build(candidates, conduct: Conduct()).block
        try #require(built.transactions.count == candidates.count)
        var header = built.header
        header.stateRoot = keccak256([1])
        try seal(
            Block(header: header, transactions: built.transactions, extension: built.extension), isSealed: isSealed)
    }

    mutating func sealOversizedBlock(transactions count: Int, bytesEach: Int) throws {
        var content = try chain.content(from: 2, to: .zero)
        (content.gasLimit, content.data) = (1 << 24, Bytes(repeating: 0, count: bytesEach))
        let transactions = (0..<count).map { _ in
            defer { content.nonce += 1 }
            return chain.candidate(content, from: 2).transaction
        }
        let empty = try chain.build().block
        var header = empty.header
        header.transactionsRoot = Block.transactionsRoot(of: transactions)
        try seal(Block(header: header, transactions: transactions, extension: empty.extension))
        try #require(fault.rule == "blockSize")
    }

    /// The ranger forgets earlier proofs.
    mutating func seal(_ block: Block, isSealed: Bool = true) throws {
        let accusation: Accusation =
            try isSealed ? .sealed(chain.certificate(of: block)) : .proposed(chain.proposal(of: block, round: 0))
        // Inside `#require`, a failure would spend minutes describing the arguments.
        let found = proveInvalid(block, by: accusation, after: chain.ancestry, reading: chain.ledger, on: chain.spec)
        let proof = try #require(found)
        reports.append((proof, try verify(FaultProof(checking: proof.rlp), on: chain.spec, scheme: P256())))
        startRanger()
    }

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

    /// Returns the transaction that would slash in the next block.
    mutating func growUntilLastStep() throws -> SentTransaction {
        while true {
            let (block, sent) = try nextBlock()
            if block.block.extension.nextCouncil != nil { return try #require(sent) }
            try chain.append(block)
        }
    }

    mutating func grow(until isDone: (ClaimNetwork) -> Bool) throws {
        while !isDone(self) { try chain.append(nextBlock().block) }
    }

    private mutating func nextBlock() throws -> (block: ValidatedBlock, sent: SentTransaction?) {
        try #require(chain.head.number < Self.blocksMax)
        let head = ChainHead(chain.head, certificate: nil)
        let sent = try ranger.act(after: head, reading: chain.ledger, NoArchive(), on: chain.spec)
            .map { SentTransaction($0, from: ranger.address) }
        let block = try chain.build(sent.map { [$0] } ?? [])
        try #require(block.receipts.map(\.succeeded) == (sent == nil ? [] : [true]))
        try #require(sent?.transaction.envelope.count ?? 0 <= 96 << 10)
        return (block, sent)
    }
}
