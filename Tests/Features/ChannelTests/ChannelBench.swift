import ChainAccess
import Configuration
import Primitives
import Testing

@testable import ChannelAgents
@testable import ChannelSimulator
@testable import Simulator

/// Simulated channel nodes on a chain without faults. Alice pays Bob over hub1 and hub2, or over hub3.
struct ChannelBench {
    var world: World
    var network: SimulatedChannelNetwork

    static func contracts() throws -> ChannelContracts { try ChannelParties.contracts(ShippedFile.compiled) }

    /// - Parameter channels: The first of each pair deposits 1,000 peb.
    init(channels: [(Int, Int)], hasCheatCodes: Bool = false) async throws {
        var scenario = SimulatedScenario(seed: Seed(1))
        (scenario.council, scenario.rangers, scenario.transfers, scenario.blockTime) = (1, 0, 0, .seconds(1))
        world = Simulation.channelWorld(scenario, contracts: try Self.contracts())
        if hasCheatCodes {
            let accounts = try Self.contracts().proxy.genesisAccounts + ChannelParties.genesisAccounts
            let genesis = SimulatedNetwork.rootGenesis(council: 1, features: [.cheatCodes], extra: accounts)
            world = World(scenario, on: SimulatedNetwork.Origin(genesis, hasElectedCouncil: true))
        }
        network = SimulatedChannelNetwork(
            ChannelParties.members(try Self.contracts()), generator: SeededGenerator(seed: 1))
        await run(seconds: 1)
        for (one, other) in channels {
            try ask(one) { [partner = account(other)] in try $0.open(with: partner, deposit: 1_000) }
        }
        await run(seconds: 6)
        try #require(network.isAtRest)
    }

    func account(_ member: Int) -> Address { network.members[member].account }

    @discardableResult
    mutating func ask<Value>(_ member: Int, _ request: (inout ChannelNode) throws -> Value) throws -> Value {
        var node = try #require(network.members[member].node)
        defer { network.members[member].node = node }
        return try request(&node)
    }

    mutating func run(seconds: Int) async {
        for _ in 0..<4 * seconds {
            let now = world.now + .milliseconds(250)
            _ = world.run(until: now)
            world.now = now
            let view = world.view()
            await network.step(at: UInt64(now.milliseconds), on: view) { _ in }
            if let view { world.accept(view) }
        }
    }

    /// Returns the payment after it has had some time.
    @discardableResult
    mutating func pay(_ payer: Int, _ target: Int, _ amount: UInt256, id: UInt64, seconds: Int = 2) async throws
        -> ChannelPayment
    {
        try ask(payer) { [target = account(target)] in try $0.pay(target, amount: amount, id: id) }
        await run(seconds: seconds)
        return try #require(try ask(payer) { $0.payment(id) })
    }

    func channel(of member: Int, with partner: Int) throws -> (book: ChannelBook, index: Int) {
        let book = try #require(network.members[member].node?.book)
        return (book, try #require(book.index(with: account(partner))))
    }

    /// What the member has gained in its channel, on chain if that is paid out.
    func net(of member: Int, with partner: Int) throws -> Int {
        let (book, index) = try channel(of: member, with: partner)
        let result = book.result(of: index)
        return try #require(result.gained.asInt) - #require(result.lost.asInt)
    }

    func isPaidOut(_ member: Int, _ partner: Int) throws -> Bool {
        let (book, index) = try channel(of: member, with: partner)
        return book.onChain(index)?.isFinished == true
    }
}
