internal import Chain
internal import Client
internal import Configuration
internal import Primitives
internal import SystemContracts

/// The story of four chains on real processes: one of them forges money, and nobody else loses any. Each step happens, is
/// checked against the chains, and is told in a sentence or two.
public struct ServiceChainDemo: Sendable {
    let folder: NetworkFolder
    let executable: String
    private let tell: @Sendable (String) -> Void

    public init(_ folder: NetworkFolder, executable: String, tell: @escaping @Sendable (String) -> Void) {
        (self.folder, self.executable, self.tell) = (folder, executable, tell)
    }

    private static let blockTime = Duration.milliseconds(250)
    /// For what takes some blocks of several chains, on a machine that has much to do.
    private static let patience = Duration.seconds(60)
    private static let interval = Duration.milliseconds(50)

    /// One of the chains.
    private struct Stage: Sendable {
        let name: String
        let network: LocalNetwork
        let end: ChainEnd
    }

    /// - Parameter basePort: Of the chain at the top; 0 finds free ports, as the others do.
    public func run(basePort: Int) async throws(TestnetError) {
        let main = try await up("main", folder, below: nil, basePort: basePort)
        if let first = main.network.record.nodes.first { tell("Watch it in a browser: \(first.url)") }
        let shop = try await up("shop", folder.child("shop"), below: main)
        let game = try await up("game", folder.child("game"), below: main)
        let arena = try await up("arena", folder.child("game/arena"), below: game)
        let people = main.network.record.accounts.map(\.address)
        guard let last = people.last else {
            throw .operation("there is nobody to play with", reason: "it takes funded accounts")
        }
        try await until("the money arrives") { () throws(TestnetError) in
            for chain in [shop, game, arena] where try await chain.end.balance(of: last).isZero { return false }
            return true
        }
        let before = try await wealth(of: people, on: [shop, game, arena])
        tell(
            "Four chains, each with a council of its own: shop and game stand below main, and arena below game. "
                + "\(people.count) people have taken a tenth of their money along each time: \(before.sum.inShort) are below "
                + "main now.")
        try await offence(of: game, below: main)
        let after = try await wealth(of: people, on: [shop, game, arena])
        try check(after == before, "everybody below main has what they had")
        tell("All of them have what they had: on shop, on game, and on arena, whose parent has gone back under it.")
        try await home(last, main, game, arena)
    }

    private func up(
        _ name: String, _ folder: NetworkFolder, below parent: Stage?, basePort: Int = 0
    ) async throws(TestnetError) -> Stage {
        var wishes = Up.Wishes()
        (wishes.council, wishes.rangers, wishes.blockTime, wishes.basePort) = (4, 1, Self.blockTime, basePort)
        wishes.canHaveChildren = true
        if let parent {
            wishes.parentNode = parent.network.record.nodes[0].url
            wishes.parent = try await parent.end.placement()
        }
        let (network, _) = try await Up(folder, executable: executable).run(wishes) { _ in }
        _ = try await network.settle()
        return Stage(name: name, network: network, end: try await ChainEnd(RPCAddress(network.record.nodes[0].rpc)))
    }

    /// What each of some people has on each of some chains, in peb.
    private struct Wealth: Equatable {
        var amounts: [[UInt256]] = []
        var sum: UInt256 { amounts.joined().reduce(0, &+) }
    }

    private func wealth(of people: [Address], on chains: [Stage]) async throws(TestnetError) -> Wealth {
        var wealth = Wealth()
        for chain in chains {
            let asked = people.map { RPCRequest("eth_getBalance", .string($0.hex), "latest") }
            wealth.amounts.append(try await chain.end.results(asked).map(\.number))
        }
        return wealth
    }

    private func offence(of game: Stage, below main: Stage) async throws(TestnetError) {
        let order = FaultOrder(
            fault: "hidden-mint", level: "S", node: nil, height: .ahead(4), round: nil, seed: 1)
        let height = try await FaultLab(game.network).inject(order).height
        var found: RegistryCall.Verdict?
        try await until("main judges game") { () throws(TestnetError) in
            found = try await main.end.verdict(
                on: game.end.id, ending: game.end.genesis().hash, through: main.end.head())
            return found != nil
        }
        guard let verdict = found else { return }
        try await until("game goes on") { () throws(TestnetError) in
            for node in game.network.record.nodes
            where try await ChainEnd(RPCAddress(node.rpc)).head() <= height { return false }
            return true
        }
        let names = verdict.guilty.map { address in
            game.network.record.nodes.first { $0.address == address }?.name ?? address.hex
        }
        tell(
            "\(names.joined(separator: ", ")) of game have sealed a block \(height) with money that nobody had sent. A ranger "
                + "has shown main the proof, and main has sent game back to block \(verdict.continuation.height). The liars "
                + "have lost their seats and \((verdict.toFinder &+ verdict.toFinder).inShort): half is the finder's, half is "
                + "burnt. Game goes on without them.")
    }

    /// Somebody takes all money from the lowest chain to the highest.
    private func home(_ person: Address, _ main: Stage, _ game: Stage, _ arena: Stage) async throws(TestnetError) {
        guard let key = try LoadAccounts(network: main.network, client: main.end.client).payerKeys().last else {
            return
        }
        let begin = try await main.end.balance(of: person)
        var carried: UInt256 = 0
        for (chain, next) in [(arena, game), (game, main)] {
            let own = try await ChainEnd(RPCAddress(chain.network.record.nodes[0].rpc), key: key)
            let (amount, there) = (try await own.balance(of: person), try await next.end.balance(of: person))
            try await own.sendMoney(amount, to: next.end.id)
            try await until("\(amount.inShort) come to \(next.name)") { () throws(TestnetError) in
                try await next.end.balance(of: person) == there &+ amount
            }
            carried = amount
        }
        try check(try await main.end.balance(of: person) == begin &+ carried, "all money has come home")
        tell("One of them goes home with all money: \(carried.inShort), from arena over game to main.")
    }

    private func until(
        _ what: String, _ condition: () async throws(TestnetError) -> Bool
    ) async throws(TestnetError) {
        try await LocalNetwork(folder).wait(
            within: Self.patience, every: Self.interval, orSay: "the story does not go on",
            "not within \(Self.patience.text): \(what)", until: condition)
    }
}
