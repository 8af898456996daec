package import Chain
import ChainAccess
import Crypto
package import PlasmaAgents
package import Primitives
package import Simulator

/// Wallets that deposit, pay, truncate and crash, with or without a thief, and then exit all their coins.
package struct PlasmaParties: Sendable {
    package var nodes: SimulatedPlasmaNodes
    private var thief: PlasmaThief?
    private var audit: PlasmaAudit
    private var generator: SeededGenerator
    private let hasCrashes: Bool
    private var coins: [CoinID] = []
    private var stepsSinceBusy = 0
    /// What the run is still waiting for. Nil if nothing.
    package private(set) var unfinished: String? = "the wallets are busy"

    package static let challengePeriod: UInt64 = 12
    /// The last one is the thief's.
    private static let names = ["alice", "bob", "carol", "mallory"]
    private static let keys: [AccountKey] = (0...names.count).map { SimulatedNetwork.rangerAccount(400 + $0) }
    private static let coinsMax = 5
    /// Steps of the last phase before the exits of signed and unverified coins are forced.
    private static let patienceSteps = 8

    package static var genesisAccounts: [GenesisAccount] {
        keys.map { GenesisAccount(address: $0.address, balance: SimulatedNetwork.klay(1_000)) }
    }

    /// - Parameter code: The creation code of contracts/PlasmaCash.vy.
    package static func contract(_ compiled: CompiledCode) throws -> PlasmaContract {
        try PlasmaContract(
            code: compiled("contracts", "PlasmaCash", "plasma"), operator: keys[names.count].address,
            challengePeriod: challengePeriod,
            chainID: SimulatedNetwork.chainID)
    }

    package init(_ contract: PlasmaContract, hasThief: Bool, drawingFrom generator: SeededGenerator) {
        var generator = generator
        nodes = SimulatedPlasmaNodes(
            contract, operator: Self.keys[Self.names.count], wallets: Array(zip(Self.names, Self.keys)),
            generator: SeededGenerator(seed: generator.next()))
        if hasThief {
            thief = PlasmaThief(
                key: Self.keys[Self.names.count - 1], generator: SeededGenerator(seed: generator.next()))
        }
        audit = PlasmaAudit(honest: Self.keys.prefix(Self.names.count - (hasThief ? 1 : 0)).map(\.address))
        (hasCrashes, nodes.loss) = (generator.chance(50), generator.oneOf([0, 0, 50]))
        self.generator = generator
    }

    package mutating func step(in world: inout World, isBusy: Bool, view: (World) -> SimulatedChainView?) async {
        guard let view = view(world) else { return }
        await nodes.step(at: UInt64(world.now.milliseconds), on: view)
        observe()
        if isBusy { await act(on: view) } else { await windUp() }
        observe()
        if !isBusy, let violation = check(on: view) { world.oracle.report(violation) }
        world.accept(view)
        for line in nodes.lines where world.keepsTrace { world.log(line) }
        nodes.lines = []
    }

    private mutating func observe() {
        for wallet in nodes.wallets.compactMap(\.node) { audit.observe(wallet.book, isHostile: thief != nil) }
    }

    private mutating func act(on view: SimulatedChainView) async {
        for index in nodes.wallets.indices where generator.chance(45) { await request(of: index) }
        if hasCrashes, generator.chance(25) {
            let records = generator.oneOf(nodes.wallets.map(\.records) + [nodes.operatorHost.records])
            records.planCrash(inWrite: generator.pick(1...3), isAfterWrite: generator.chance(50))
        }
        do { try await thief?.act(on: coins, &nodes, view) } catch { nodes.lines.append("the thief: \(error)") }
    }

    private mutating func request(of index: Int) async {
        guard let book = nodes.wallets[index].node?.book else { return }
        let (owned, choice) = (
            book.sortedCoins.filter { book.status(of: $0) == .owned }.map(\.id), generator.pick(0...19)
        )
        let (target, name) = (generator.oneOf(nodes.wallets), nodes.wallets[index].name)
        guard !owned.isEmpty else {
            guard coins.count < Self.coinsMax, choice < 10 else { return }
            var (made, salt): ([CoinID], UInt64) = ([], generator.next())
            await nodes.withWallet(index) {
                made = try $0.deposit(SimulatedNetwork.klay(2), coins: choice < 8 ? 1 : 2, salt: salt)
            }
            return coins += made
        }
        let coin = generator.oneOf(owned)
        nodes.lines.append(
            "\(name) \(choice == 0 ? "exits" : choice <= 2 ? "truncates" : "pays \(target.name)") \(coin.coinText)")
        await nodes.withWallet(index) { wallet in
            switch choice {
            case 0: try wallet.exit([coin], force: false)
            case 1...2: try wallet.truncate([coin])
            default: try wallet.pay([coin], to: target.key.address)
            }
        }
    }

    private mutating func windUp() async {
        stepsSinceBusy += 1
        nodes.loss = 0
        nodes.operatorHost.records.cancelCrash()
        let force: Bool = thief != nil && stepsSinceBusy > Self.patienceSteps
        for (index, host) in nodes.wallets.enumerated() where audit.honest.contains(host.key.address) {
            host.records.cancelCrash()
            guard let book = nodes.wallets[index].node?.book else { continue }
            let due: [CoinStatus] = force ? [.owned, .sending, .unverified] : [.owned]
            let coins: [CoinID] = book.sortedCoins.filter { due.contains(book.status(of: $0)) }.map(\.id)
            if !coins.isEmpty { await nodes.withWallet(index) { try $0.exit(coins, force: force) } }
        }
    }

    /// It audits when the honest wallets are at rest, and now and then before.
    private mutating func check(on view: SimulatedChainView) -> Oracle.Violation? {
        unfinished =
            nodes.wallets.lazy.filter { [audit] in audit.honest.contains($0.key.address) }.compactMap { host in
                guard let book = host.node?.book, book.ledger.isDeployed else { return "\(host.name) is not running" }
                let resting: [CoinStatus] = [.exited, .gone, .sent]
                return book.sortedCoins.first { $0.isAccepted && !resting.contains(book.status(of: $0)) }
                    .map { "coin \($0.id.coinText) of \(host.name) is \(book.status(of: $0).rawValue)" }
            }.first
        guard unfinished == nil || stepsSinceBusy.isMultiple(of: 32) else { return nil }
        do {
            let (loss, unpaid) = try audit.check(nodes, on: view)
            unfinished = unfinished ?? unpaid
            return loss.map(Oracle.Violation.coinLoss)
        } catch {
            return .coinLoss("the audit has failed: \(error)")
        }
    }
}
