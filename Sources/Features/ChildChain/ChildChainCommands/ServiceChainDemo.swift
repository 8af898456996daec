import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Configuration
import FaultCatalog
import Launcher
import Primitives

/// The story of four chains on real processes: one of them forges money, and nobody else loses any. Each step happens, is
/// checked against the chains, and is told in a sentence or two.
struct ServiceChainDemo: Sendable {
    let folder: NetworkFolder
    let executable: String
    private let narrator: DemoNarrator

    init(_ folder: NetworkFolder, executable: String, narrator: DemoNarrator) {
        (self.folder, self.executable, self.narrator) = (folder, executable, narrator)
    }

    private static let blockTime = Duration.milliseconds(250)
    /// For what takes some blocks of several chains, on a machine that has much to do.
    private static let patience = Duration.seconds(60)
    private static let interval = Duration.milliseconds(50)

    /// One of the chains.
    private struct Stage: Sendable {
        let name: String
        let network: LocalNetwork
        let client: ChainClient
    }

    /// - Parameter basePort: Of the chain at the top; 0 finds free ports, as the others do.
    func run(basePort: Int) async throws {
        let main = try await up("main", folder, below: nil, basePort: basePort)
        try await narrator.step("Start three child chains and deposit KLAY on them")
        let shop = try await up("shop", folder.child("shop"), below: main)
        let game = try await up("game", folder.child("game"), below: main)
        let arena = try await up("arena", folder.child("game/arena"), below: game)
        let people = main.network.record.accounts.map(\.address)
        guard let last = people.last else {
            throw TestnetError.operation("cannot run the demo", reason: "the network has no funded accounts")
        }
        try await until("the deposits to arrive") { () throws(ChainError) in
            for chain in [shop, game, arena] where try await chain.client.balance(of: last).isZero { return false }
            return true
        }
        let before = try await wealth(of: people, on: [shop, game, arena])
        narrator.say(
            "There are four chains, each with its own council: shop and game are child chains of main, and arena is a "
                + "child chain of game. \(people.count.counted("user")) deposited a tenth of their parent chain "
                + "balance on each child chain, which now hold \(before.sum.formattedKLAY) together.")
        try await narrator.step("A quorum of game's validators forges KLAY")
        try await offence(of: game, below: main)
        let after = try await wealth(of: people, on: [shop, game, arena])
        try check(after == before, "all balances on the child chains are unchanged")
        narrator.say(
            "All user balances are unchanged: on shop, on game, and on arena, although its parent chain was rolled "
                + "back."
        )
        try await narrator.step("A user withdraws from arena to main")
        try await home(last, main, game, arena)
    }

    private func up(
        _ name: String, _ folder: NetworkFolder, below parent: Stage?, basePort: Int = 0
    ) async throws -> Stage {
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers, wishes.blockTime, wishes.basePort) = (4, 1, Self.blockTime, basePort)
        wishes.children = true
        if let parent {
            wishes.parentNode = parent.network.record.nodes[0].url
            wishes.parent = try await parent.client.placement()
        }
        let (network, _) = try await Up(folder, executable: executable).run(wishes) { _ in }
        _ = try await network.settle()
        narrator.showDashboard(of: network, named: name)
        return Stage(name: name, network: network, client: network.chainClient())
    }

    /// What each of some people has on each of some chains, in peb.
    private struct Wealth: Equatable {
        var amounts: [[UInt256]] = []
        var sum: UInt256 { amounts.joined().reduce(0, &+) }
    }

    private func wealth(of people: [Address], on chains: [Stage]) async throws -> Wealth {
        var wealth = Wealth()
        for chain in chains {
            var balances: [UInt256] = []
            for person in people { balances.append(try await chain.client.balance(of: person)) }
            wealth.amounts.append(balances)
        }
        return wealth
    }

    private func offence(of game: Stage, below main: Stage) async throws {
        let height: Height = try await FaultLab(game.network).inject(
            .hiddenMint, level: .sealed, at: .ahead(4), seed: 1)
        var found: RegistryCall.Verdict?
        try await until("main to accept the fault proof") { () throws(ChainError) in
            found = try await main.client.verdict(
                on: game.client.chainID, ending: game.client.genesis().hash, through: main.client.height())
            return found != nil
        }
        guard let verdict = found else { return }
        try await until("game to resume") { () throws(ChainError) in
            for node in game.network.record.nodes
            where try await ChainClient([RPCAddress(node.rpc)]).height() <= height { return false }
            return true
        }
        let names = verdict.guilty.map { address in
            game.network.record.nodes.first { $0.address == address }?.name ?? address.hex
        }
        narrator.say(
            "On game, \(names.joined(separator: ", ")) sealed block \(height), which creates KLAY out of nothing. A "
                + "ranger submitted the fault proof to main, and main rolled game back to block "
                + "\(verdict.recovery.height). The guilty validators were removed from the council and slashed by "
                + "\((verdict.toFinder &+ verdict.toFinder).formattedKLAY): half went to the reporter and half was "
                + "burned. The game chain is live again without them.")
    }

    /// Somebody takes all money from the lowest chain to the highest.
    private func home(_ person: Address, _ main: Stage, _ game: Stage, _ arena: Stage) async throws {
        guard let key = try main.network.developmentKeys().last else { return }
        let begin = try await main.client.balance(of: person)
        var carried: UInt256 = 0
        for (chain, next) in [(arena, game), (game, main)] {
            let own = chain.client
            let (amount, there) = (try await own.balance(of: person), try await next.client.balance(of: person))
            try await own.send(.transfer(amount, to: person, on: next.client.chainID), from: key)
            try await until("\(amount.formattedKLAY) to arrive on \(next.name)") { () throws(ChainError) in
                try await next.client.balance(of: person) == there &+ amount
            }
            carried = amount
        }
        try check(try await main.client.balance(of: person) == begin &+ carried, "the whole withdrawal arrives on main")
        narrator.say(
            "The user withdrew everything from arena to game, and then from game to main: \(carried.formattedKLAY) "
                + "arrived."
        )
    }

    private func until(
        _ what: String, _ condition: () async throws(ChainError) -> Bool
    ) async throws {
        try await LocalNetwork(folder).wait(
            within: Self.patience, every: Self.interval, orSay: "the demo failed",
            "timed out after \(Self.patience.text) waiting for \(what)"
        ) { () throws(TestnetError) in try await onChain(condition) }
    }
}
