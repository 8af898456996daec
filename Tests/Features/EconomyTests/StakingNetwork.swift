import Chain
import Crypto
import EVM
import FaultProofs
import NativeCalls
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

@testable import EconomyAgents

/// A chain with the real contracts, one validator's staking agent and one ranger's. It can restart them and roll back.
struct StakingNetwork {
    enum Claimant: CaseIterable {
        /// The ranger's agent as it ships, on a chain without the `safeSlashing` amendment.
        case rangerOnOldChain
        /// An agent that ignores rollbacks and claims every saved proof, on a chain with the amendment.
        case greedyOnNewChain
        /// The ranger's agent as it ships, on a chain with the amendment.
        case rangerOnNewChain
    }

    private struct Archive: BlockArchive {
        let council: Council

        func sealedHeader(at height: Height) -> (CertifiedHeader, BlockExtension)? { nil }
        func accessList(ofBlockAt height: Height) -> BlockAccessList? { nil }
        func council(sealing height: Height) -> Council? { council }
    }

    private typealias Report = (proof: FaultProof, fault: ProvenFault)

    static let stake = 1_000 * SampleChain.klay

    private let sample: SampleChain
    private let claimant: Claimant
    private let economy = EconomyRules()
    private(set) var spec: ChainSpec
    /// By height, with the council of the next block.
    private var history: [(block: Block, ledger: MemoryLedger, council: Council)]
    /// Nil while the node is down.
    private(set) var validator: StakingAgent?
    private var ranger: StakingAgent?
    /// What the nodes have stored.
    private var reports: [Report] = []
    /// Every drill block that was sent.
    private(set) var drills: [Header] = []
    /// Including those of discarded blocks.
    private(set) var logs: [Log] = []

    init(_ claimant: Claimant, members: Int = 4) throws {
        self.claimant = claimant
        sample = try SampleChain(
            members: members,
            changingRules: { rules in
                rules.pocFund = SystemAddress.contributions
                (rules.hasCouncilVotes, rules.hasParameterVotes, rules.economy) = (true, true, EconomyRules())
                if claimant != .rangerOnOldChain { rules.features = [.safeSlashing] }
            })
        spec = sample.spec
        history = [(sample.head, sample.ledger, sample.genesis.council)]
        startValidator()
        startRanger()
    }

    var height: Height { Height(history.count - 1) }
    var ledger: MemoryLedger { history[history.count - 1].ledger }
    var council: Council { history[history.count - 1].council }
    /// The validator with the agent.
    var member: CouncilMember { sample.genesis.council.members[1] }
    private var key: NodeKey { sample.nodeKeys[1] }
    private var head: Block { history[history.count - 1].block }
    private var ancestry: Ancestry { Ancestry(after: head, council: council, under: spec.rules) }

    func stakeLeft() throws -> UInt256 {
        try ledger.storage(SystemAddress.staking, StakingSlots.slot(.staked, of: member.address, member.rewardAddress))
    }

    // MARK: Operations

    mutating func stopValidator() { validator = nil }
    mutating func startValidator() { validator = agent(sample.accountKeys[0], of: key) }
    mutating func stopRanger() { ranger = nil }
    mutating func startRanger(reversed: Bool = false) {
        if reversed { reports.reverse() }
        ranger = agent(sample.accountKeys[1], of: nil)
    }
    mutating func planDrill() { validator?.planDrill() }

    private func agent(_ account: AccountKey, of key: NodeKey?) -> StakingAgent {
        var agent = StakingAgent(account, of: key, in: economy)
        for (proof, fault) in reports {
            agent.note(proof, showing: fault, judgedBy: sample.genesis.council, isOwn: true)
        }
        return agent
    }

    mutating func rollBack(to height: Height, keepsTransactions: Bool = false) {
        history.removeSubrange(Int(height + 1)...)
        let recovery = spec.eras.next(
            from: height, head.hash, council, decidedAt: 0, keepsTransactions: keepsTransactions)
        spec.eras.begin(Decision(recovery, seals: []))
        validator?.rollBack()
        ranger?.rollBack()
    }

    /// Requests a drill, and stops at the block that has the height of the drill.
    mutating func growUntilDrillIsSent() throws {
        let count = drills.count
        planDrill()
        for _ in 0..<100 where drills.count == count { try grow() }
        try #require(drills.count == count + 1)
    }

    /// The validator signs two commits for the next height.
    mutating func doubleCommit() throws {
        let votes = [1, 2].map { signed(.commit(height: height + 1, round: 0, block: keccak256([$0]))) }
        try report(proveContradiction(votes[0], votes[1]))
    }

    /// The validator proposes two blocks in round 0 of `height`.
    mutating func doubleProposal(at height: Height, of block: Hash32 = keccak256([1]), by signer: Int = 1) throws {
        let votes = [block, keccak256([2])].map { block in
            signed(
                .proposal(height: height, round: 0, block: block, content: keccak256(block.bytes)),
                by: sample.nodeKeys[signer])
        }
        try report(proveContradiction(votes[0], votes[1]))
    }

    /// Waits for the validator's turn, in which it proposes an empty block with a wrong state root.
    mutating func proposeInvalidBlock() throws {
        while ancestry.committee.proposer(height: height + 1, round: 0) != member { try grow() }
        let block = try emptyBlock(stateRoot: keccak256([1]))
        let vote = signed(.proposal(of: block, round: 0))
        try report(proveInvalid(block, by: .proposed(vote), after: ancestry, reading: ledger, on: spec))
    }

    /// Requests a drill, and stops before the block that has the height of the drill.
    mutating func growUntilDrillIsDue() throws -> DrillSecret {
        planDrill()
        for _ in 0..<100 where validator?.drill?.dueBlock?.height != height + 1 { try grow() }
        return try #require(validator?.drill?.secret)
    }

    /// Calls the Rangers contract from a third account in the next block, and returns whether that succeeded.
    mutating func call(_ data: Bytes) throws -> Bool {
        let nonce = try ledger.account(sample.accountKeys[2].address)?.nonce
        var content = try sample.content(from: 2, to: SystemAddress.rangers, value: 0, nonce: nonce)
        (content.gasLimit, content.data) = (1_000_000, data)
        let block = try build([sample.candidate(content, from: 2)])
        append(block)
        return try #require(block.receipts.first).succeeded
    }

    /// Seals a block with a wrong state root for the next height. The validator with the agent is number 1.
    mutating func sealInvalidBlock(by signers: [Int], stateRoot: Hash32 = keccak256([1])) throws {
        let block = try emptyBlock(stateRoot: stateRoot)
        let commit = Vote.commit(height: block.number, round: 0, block: block.hash)
        let certificate = CommitCertificate(
            height: block.number, round: 0, block: block.hash,
            commits: signers.map { signed(commit, by: sample.nodeKeys[$0]) })
        try report(proveInvalid(block, by: .sealed(certificate), after: ancestry, reading: ledger, on: spec))
    }

    mutating func grow(_ count: Int = 1) throws {
        for _ in 0..<count {
            let transactions = try runAgents()
            let block = try build(transactions)
            if let due = validator?.drill?.dueBlock, due.height == block.number {
                try sendDrill(stateRoot: due.stateRoot, besides: block.block)
            }
            append(block)
        }
    }

    /// The agents' next transactions miss `count` blocks.
    mutating func grow(delayingTransactionsBy count: Int) throws {
        var transactions = try runAgents()
        for _ in 0..<count {
            append(try build([]))
            transactions += try runAgents()
        }
        append(try build(transactions))
    }

    private mutating func append(_ block: ValidatedBlock) {
        var next = ledger
        next.apply(block)
        logs += block.receipts.flatMap(\.logs)
        history.append((block.block, next, block.block.extension.nextCouncil ?? council))
    }

    // MARK: What the nodes do

    private mutating func runAgents() throws -> [SentTransaction] {
        // A host runs its agent only after it has appended a block.
        guard spec.eras.latest?.height != height else { return [] }
        let (head, ledger, archive) = (ChainHead(head, certificate: nil), ledger, Archive(council: council))
        let (own, known) = (spec, claimant == .greedyOnNewChain ? sample.spec : spec)
        let sent = [
            try validator?.act(after: head, reading: ledger, archive, on: own),
            try ranger?.act(after: head, reading: ledger, archive, on: known),
        ]
        return zip(sent, sample.accountKeys).compactMap { sent, key in
            sent.map { SentTransaction($0, from: key.address) }
        }
    }

    private func build(_ transactions: [SentTransaction]) throws -> ValidatedBlock {
        let ancestry = ancestry
        let request = BuildRequest(
            ancestry: ancestry, beneficiary: ancestry.committee.proposer(height: height + 1, round: 0).rewardAddress,
            timestampMilliseconds: head.extension.timestampMilliseconds + 1_000, candidates: transactions)
        return try Validation.build(request, reading: ledger, on: spec)
    }

    private func emptyBlock(stateRoot: Hash32) throws -> Block {
        let block = try build([]).block
        var header = block.header
        header.stateRoot = stateRoot
        return Block(header: header, transactions: [], extension: block.extension)
    }

    private mutating func sendDrill(stateRoot: Hash32, besides real: Block) throws {
        let block = try emptyBlock(stateRoot: stateRoot)
        let votes = [signed(.drill(of: block)), signed(.proposal(of: real, round: 0))]
        drills.append(block.header)
        validator?.noteDrill(block.header)
        try report(proveInvalid(block, by: .proposed(votes[0]), after: ancestry, reading: ledger, on: spec))
        let pair = try #require(proveContradiction(votes[0], votes[1])).inEra(of: spec.eras.latest)
        guard spec.rules.hasSafeSlashing else { return try report(pair) }
        let fault = try? verify(pair, on: spec, scheme: P256())
        #expect(fault == nil)
    }

    private func signed(_ vote: Vote, by signer: NodeKey? = nil) -> SignedVote {
        SignedVote(vote, by: signer ?? key, chain: spec.eras.identity)
    }

    private mutating func report(_ proof: FaultProof?) throws {
        let proof = try #require(proof).inEra(of: spec.eras.latest)
        let fault = try verify(proof, on: spec, scheme: P256())
        let council = council
        reports.append((proof, fault))
        ranger?.note(proof, showing: fault, judgedBy: council, isOwn: true)
    }
}
