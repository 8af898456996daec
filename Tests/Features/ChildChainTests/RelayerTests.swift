import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import FaultCatalog
import FaultProofs
import Misconduct
import NativeCalls
import Node
import Primitives
import Testing

@testable import ChildChainSimulator
@testable import Simulator

/// The shipping relayer between two honest simulated chains.
@Suite struct RelayerTests {
    private static let delivery = "relayed message 1 from chain \(ChainPair.parentID) to chain \(ChainPair.childID)"

    @Test func `reprices a pending checkpoint after the base fee rises`() async throws {
        var pair = try await ChainPair(relayers: 1, checkpointInterval: 1)
        let first = try #require(await pair.step().parent.first)
        #expect(try await pair.step().parent.isEmpty, "a pending checkpoint is not sent again")

        let baseFee: UInt256 = 25_000_000_000
        let second = try #require(await pair.step(parentBaseFee: baseFee).parent.first)
        #expect(second.nonce == first.nonce && second.data == first.data)
        #expect(first.maxFeePerGas < baseFee && second.maxFeePerGas >= baseFee)

        try await pair.run { $0.log.contains { $0.hasPrefix("submitted a checkpoint") } }
        let view = try #require(pair.parent.view())
        let progress = try view.progress(of: .zero, transactions: [first.hash, second.hash])
        // The proposer may have taken the first version already.
        #expect(progress.receipts.map(\.succeeded) == [true])
    }

    @Test func `sends a lost transaction again`() async throws {
        var pair = try await ChainPair(relayers: 1)
        pair.sendMessage()
        try await pair.run(relaying: false) { $0.parent.sight().letters(to: ChainPair.childID).sent == 1 }
        let lost = try await pair.step(losingTransactions: true).child
        #expect(lost.count == 1 && pair.log.isEmpty)
        #expect(try await pair.step().child == lost)

        try await pair.run { $0.log.contains(Self.delivery) }
        #expect(pair.child.sight().account(ChainPair.user.address).balance == ChainPair.amount)
    }

    @Test func `two relayers deliver each message once`() async throws {
        var pair = try await ChainPair(relayers: 2)
        for nonce in UInt64(0)..<3 {
            pair.sendMessage()
            try await pair.run { $0.child.sight().letters(to: ChainPair.parentID).received == nonce + 1 }
        }
        try await pair.run { $0.relayers.allSatisfy { $0.pendingCount == 0 && $0.problems.isEmpty } }
        #expect(pair.log.count { $0.hasPrefix("relayed") } == 3)
        #expect(pair.log.count { $0 == Self.delivery } == 1)
        #expect(pair.child.sight().account(ChainPair.user.address).balance == ChainPair.amount * 3)
    }

    @Test func `a stale delivery cannot force a child to roll back again`() async throws {
        var pair = try await ChainPair(relayers: 1)
        let kept = pair.parent.sight().height
        pair.sendMessage()
        try await pair.run(relaying: false) { $0.parent.sight().letters(to: ChainPair.childID).sent == 1 }
        let stale = try #require(await pair.step().child.first)
        try await pair.run { $0.log.contains(Self.delivery) }
        try await pair.rollBackParent(to: kept)
        let record = try #require(try await pair.requiredRollback())
        #expect(
            record.rootEra == 1
                && record.decidedAt == pair.parent.view()?.recoveryRecord(at: .pending)?.recovery.decidedAt)
        #expect(try RecoveryRecord(rlp: record.rlp) == record)
        pair.child.plan(.decided(pair.child.signed(record)), for: 0, at: pair.child.now)
        try await pair.run(relaying: false) { $0.child.view()?.recoveryRecord(at: .latest) != nil }

        pair.child.send(ContractCall(to: stale.to, data: stale.data), gas: stale.gasLimit, from: ChainPair.user)
        try await pair.run(relaying: false) { $0.child.sight().account(ChainPair.user.address).nonce == 1 }
        #expect(pair.child.sight().letters(to: ChainPair.parentID).received == 0)
        #expect(try await pair.requiredRollback() == nil)

        pair.sendMessage()
        try await pair.run { $0.child.sight().account(ChainPair.user.address).balance == ChainPair.amount }
    }

    @Test func `stages the proof of a large forged block, also after a restart`() async throws {
        let forgery = Injection(fault: .wrongStateRoot, level: .sealed, height: 12, seed: 1)
        var pair = try await ChainPair(relayers: 1, injecting: forgery)
        let fresh = pair.relayers
        try await pair.run { $0.child.sight().height == forgery.height - 1 }
        for index in 0..<2 {
            let call = ContractCall(to: ChainPair.user.address, data: Bytes(repeating: 0, count: 90_000))
            let key = SimulatedNetwork.wallet(index)
            let content = SimulatedNetwork.content(of: call, nonce: 0, gas: 1 << 24, under: pair.child.genesis.rules)
            let large = Transaction.signed(content, by: key)
            for machine in pair.child.machines.indices { pair.child.offer(large.envelope, at: machine) }
        }
        try await pair.run { $0.uploads == 2 }
        pair.relayers = fresh
        try await pair.run {
            $0.parent.sight().read(RegistryABI.child, ChainPair.childID, of: SystemAddress.chainRegistry)?.3 == 1
        }
    }
}

/// A parent and its registered child, with one validator each, and relayers between them.
private struct ChainPair {
    var parent, child: World
    var relayers: [Relayer] = []
    var log: [String] = []
    /// Transactions of relayers that upload a part of a proof.
    private(set) var uploads = 0
    private var now = Duration.zero

    static let parentID = SimulatedNetwork.chainID
    static let childID = parentID + 1
    static let user = SimulatedNetwork.wallet(0)
    static let amount = SimulatedNetwork.klay(5)
    private static let timeMax = Duration.seconds(60)

    init(relayers count: Int, checkpointInterval: Height = 1_000, injecting fault: Injection? = nil) async throws {
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.council, scenario.rangers, scenario.transfers) = (1, 0, 0)
        var rules = SimulatedNetwork.treeRules(chainID: Self.parentID, root: nil, features: [])
        rules.hasFixedBaseFee = true
        let wallets = (0..<4).map {
            GenesisAccount(address: SimulatedNetwork.wallet($0).address, balance: SimulatedNetwork.klay(1_000))
        }
        let genesis = SimulatedNetwork.genesis(council: 1, rules, wallets)
        parent = World(scenario, on: SimulatedNetwork.Origin(genesis))
        if let fault { (scenario.council, scenario.rangers, scenario.injections) = (4, 1, [fault]) }
        let childGenesis = SimulatedNetwork.childGenesis(council: scenario.council, below: [genesis])
        child = World(scenario, on: SimulatedNetwork.Origin(childGenesis))
        try await run { $0.parent.sight().height > 0 && $0.child.sight().height > 0 }
        let call = ContractCall.registry(
            RegistryCall.register(child.genesis, window: 2), value: SimulatedNetwork.klay(400))
        parent.send(call, gas: 4_000_000, from: SimulatedNetwork.wallet(1))
        try await run { $0.parent.sight().isRegistered(Self.childID) }
        let lineage = try await LineageGenesis(
            of: ChainLineage(ancestors: [#require(parent.view())], child: #require(child.view())))
        relayers = (0..<count).map {
            Relayer(key: SimulatedNetwork.wallet(2 + $0), genesis: lineage, checkpointInterval: checkpointInterval)
        }
    }

    mutating func sendMessage() {
        let call = ContractCall.transfer(Self.amount, to: Self.user.address, on: Self.childID)
        parent.send(call, gas: 300_000, from: Self.user)
    }

    mutating func rollBackParent(to height: Height) async throws {
        let blocks = parent.sight().height - height
        let isDecided = parent.decide(at: 0, back: blocks, keepsTransactions: false)
        try #require(isDecided)
        try await run(relaying: false) { $0.parent.view()?.recoveryRecord(at: .latest) != nil }
    }

    func requiredRollback() async throws -> RecoveryRecord? {
        let chains = try ChainLineage(ancestors: [#require(parent.view())], child: #require(child.view()))
        return try await ParentFollower.rollbackWithRoot(on: chains, LineageGenesis(of: chains))
    }

    /// Steps every relayer once while no time passes, and returns what they submitted.
    mutating func step(
        parentBaseFee: UInt256 = 0, losingTransactions: Bool = false
    ) async throws -> (parent: [Transaction], child: [Transaction]) {
        let (above, below) = try (#require(parent.view()), #require(child.clientView()))
        let chains = ChainLineage(
            ancestors: [FixedFeeView(base: above, baseFee: parentBaseFee)], child: FixedFeeView(base: below, baseFee: 0)
        )
        for index in relayers.indices {
            let lines = await relayers[index].step(on: chains, at: now)
            log += lines
        }
        uploads += above.submitted.count {
            $0.transaction.data.starts(with: ProofStaging.upload.data((.zero, 0, [])).prefix(4))
        }
        if !losingTransactions {
            parent.accept(above)
            child.accept(below)
        }
        return (above.submitted.map(\.transaction), below.submitted.map(\.transaction))
    }

    mutating func run(relaying: Bool = true, until isDone: (ChainPair) -> Bool) async throws {
        while !isDone(self) {
            try #require(now < Self.timeMax, "\(log), \(relayers.map(\.problems))")
            now += .milliseconds(100)
            _ = parent.run(until: now)
            _ = child.run(until: now)
            if relaying { _ = try await step() }
        }
    }
}

/// Reports another base fee than the simulated chain, whose own is fixed.
private struct FixedFeeView: ChainView {
    let base: SimulatedChainView
    let baseFee: UInt256

    func fees() -> FeeLevel { FeeLevel(baseFee: baseFee, suggestedPrice: baseFee) }

    var chainID: UInt64 { base.chainID }
    func summary(of block: BlockID) -> BlockSummary? { base.summary(of: block) }
    func summary(ofBlockWithHash hash: Hash32) -> BlockSummary? { base.summary(ofBlockWithHash: hash) }
    func sealedBlock(at height: Height) throws(ChainError) -> CertifiedBlock { try base.sealedBlock(at: height) }
    func genesis() -> Genesis { base.genesis() }
    func council(sealing block: BlockID) -> Council { base.council(sealing: block) }
    func recoveryRecord(at block: BlockID) -> Decision? { base.recoveryRecord(at: block) }
    func haltProof() -> FaultProof? { base.haltProof() }
    func balance(of account: Address, at block: BlockID) throws(ChainError) -> UInt256 {
        try base.balance(of: account, at: block)
    }
    func nonce(of account: Address, at block: BlockID) throws(ChainError) -> UInt64 {
        try base.nonce(of: account, at: block)
    }
    func code(of account: Address, at block: BlockID) throws(ChainError) -> Bytes {
        try base.code(of: account, at: block)
    }
    func storage(of contract: Address, _ slots: [UInt256], at block: BlockID) throws(ChainError) -> [UInt256] {
        try base.storage(of: contract, slots, at: block)
    }
    func witness(of contract: Address, _ slots: [UInt256], at height: Height) throws(ChainError) -> [Bytes] {
        try base.witness(of: contract, slots, at: height)
    }
    func call(_ calls: [ContractCall], at block: BlockID) throws(ChainError) -> [Bytes] {
        try base.call(calls, at: block)
    }
    func logs(matching query: LogQuery, in heights: ClosedRange<Height>) -> [ChainLog] {
        base.logs(matching: query, in: heights)
    }
    func estimateGas(of call: ContractCall, from sender: Address) throws(ChainError) -> Gas {
        try base.estimateGas(of: call, from: sender)
    }
    func progress(of account: Address, transactions: [Hash32]) throws(ChainError) -> AccountProgress {
        try base.progress(of: account, transactions: transactions)
    }
    func submit(_ transaction: Transaction) throws(ChainError) { try base.submit(transaction) }
}
