import ABI
import Chain
import ChainAccess
import Configuration
import Crypto
import OffChain
import Primitives
import Testing

@testable import PlasmaAgents
@testable import PlasmaSimulator
@testable import Simulator

struct PlasmaWalletTests {
    private let contract: PlasmaContract
    private var world: World
    private var nodes: SimulatedPlasmaNodes
    private var coin: CoinID = 0

    /// Wallet 0 has deposited a coin.
    init() async throws {
        contract = try PlasmaParties.contract(ShippedFile.compiled)
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.council, scenario.rangers, scenario.transfers, scenario.blockTime) = (1, 0, 0, .seconds(1))
        world = World(scenario, funding: contract.proxy.genesisAccounts + PlasmaParties.genesisAccounts)
        nodes = PlasmaParties(contract, hasThief: false, drawingFrom: SeededGenerator(seed: 1)).nodes
        nodes.loss = 0
        try await run(seconds: 2)
        coin = try #require(nodes.wallets[0].node?.deposit(5, coins: 1, salt: 1).first)
        try await run(seconds: 3)
    }

    private mutating func run(seconds: Int) async throws {
        for _ in 0..<4 * seconds {
            let end = world.now + .milliseconds(250)
            _ = world.run(until: end)
            world.now = end
            let view = try #require(world.view())
            await nodes.step(at: UInt64(end.milliseconds), on: view)
            world.accept(view)
        }
    }

    private mutating func payWallet1() throws {
        let recipient = nodes.wallets[1].key.address
        try nodes.wallets[0].node?.pay([coin], to: recipient)
    }

    private func status(in wallet: Int) -> CoinStatus? {
        nodes.wallets[wallet].node.flatMap { node in node.book.coins[coin].map(node.book.status(of:)) }
    }

    private func heights(of event: Hash32) throws -> [Height] {
        try #require(world.view()).logs(matching: LogQuery(contract: nil, topics: [[event]]), in: 0 ... .max).map(
            \.height)
    }

    @Test mutating func `an exit with a complete history takes two blocks`() async throws {
        try payWallet1()
        try await run(seconds: 3)
        #expect(status(in: 0) == nil)
        // More entries than one transaction takes.
        let junk = CoinTransfer(
            coin, previous: 0, to: .zero, signedBy: nodes.operatorHost.key, in: nodes.contract.domain)
        for _ in 0..<PlasmaLimits.entriesPerCallMax { _ = try nodes.operatorHost.node?.forge(junk, withholding: false) }
        try await run(seconds: 4)
        try nodes.wallets[1].node?.exit([coin], force: false)
        try await run(seconds: 3)
        #expect(status(in: 1) == .exited)
        #expect(try heights(of: PlasmaABI.paid.topic) == heights(of: PlasmaABI.started.topic).map { $0 + 1 })
    }

    @Test mutating func `a coin that was paid under another chain id returns to its depositor`() async throws {
        func restart(with contract: PlasmaContract) {
            let old = nodes
            nodes = SimulatedPlasmaNodes(
                contract, operator: old.operatorHost.key, wallets: [], generator: old.generator)
            (nodes.operatorHost, nodes.wallets) = (old.operatorHost, old.wallets)
            nodes.stopAll()
        }
        restart(
            with: try PlasmaContract(
                code: ShippedFile.compiled("contracts", "PlasmaCash", in: "plasma"), operator: contract.operatorAccount,
                challengePeriod: contract.challengePeriod, chainID: SimulatedNetwork.chainID + 1))
        try await run(seconds: 1)
        try payWallet1()
        try await run(seconds: 3)
        try #require([status(in: 0), status(in: 1)] == [nil, .owned])

        restart(with: contract)
        try nodes.operatorHost.records.forgetVoidTransfers(of: nodes.operatorHost.key.address)
        for wallet in nodes.wallets { try wallet.records.forgetVoidTransfers(of: wallet.key.address) }
        try await run(seconds: 2)
        #expect([status(in: 0), status(in: 1)] == [.owned, nil])
        try payWallet1()
        try await run(seconds: 3)
        try nodes.wallets[1].node?.exit([coin], force: false)
        try await run(seconds: 3)
        #expect(status(in: 1) == .exited)
    }

    @Test mutating func `a signed transfer is never replaced, and its exit must be forced`() async throws {
        nodes.isCensoring = true
        try payWallet1()
        try await run(seconds: 2)
        var wallet = try #require(nodes.wallets[0].node)
        let (coin, other) = (coin, nodes.wallets[2].key.address)
        #expect(throws: WalletRefusal.wrongStatus(coin, .sending)) { try wallet.pay([coin], to: other) }
        #expect(throws: WalletRefusal.transferSigned(coin)) { try wallet.exit([coin], force: false) }
        try nodes.wallets[0].node?.exit([coin], force: true)
        try await run(seconds: 3)
        #expect(status(in: 0) == .exited)
    }

    @Test mutating func `a coin with a gap in its history is accepted only when the block is released`() async throws {
        nodes.isCensoring = true
        try payWallet1()
        let junk = CoinTransfer(
            coin ^ 1, previous: 0, to: .zero, signedBy: nodes.operatorHost.key, in: nodes.contract.domain)
        _ = try nodes.operatorHost.node?.forge(junk, withholding: true)
        nodes.isCensoring = false
        try await run(seconds: 5)
        #expect([status(in: 0), status(in: 1)] == [.sent, .unverified])
        nodes.operatorHost.node?.releaseBlocks()
        try await run(seconds: 2)
        #expect([status(in: 0), status(in: 1)] == [nil, .owned])
    }

    @Test(arguments: UInt64(1)...4) func `the rightful owner gets the coin`(seed: UInt64) async throws {
        let report = await Simulation.runPlasma(seed: Seed(seed), contract: contract)
        #expect(report.violation == nil)
        #expect(await Simulation.runPlasma(seed: Seed(seed), contract: contract).digest == report.digest)
    }
}

struct ExactChangeTests {
    @Test(arguments: [(6, [1, 2]), (8, [0, 1]), (11, [0, 1, 2]), (7, nil), (12, nil)] as [(UInt64, [Int]?)])
    func `coins add up exactly or not at all`(total: UInt64, expected: [Int]?) {
        #expect(exactChange(UInt256(total), from: [5, 3, 3]) == expected)
    }
}
