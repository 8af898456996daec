import Chain
import ChainAccess
import Commands
import Configuration
import JSON
import Launcher
import PlasmaAgents
import PlasmaService
import Primitives
import ServiceHost

/// Coins change hands and exit at once. Then a former owner and the operator try to take one.
struct PlasmaDemo {
    private let fleet: PlasmaFleet
    private let narrator: DemoNarrator

    private static let coinCount = 10

    init(_ stage: Demo.Stage) async throws {
        var wishes = Up.Wishes()
        (wishes.rangers, wishes.blockTime, wishes.basePort) = (1, .milliseconds(500), stage.basePort)
        let (network, _) = try await Up(stage.folder, executable: stage.executable).run(wishes) { _ in }
        (fleet, narrator) = (PlasmaFleet(network: network, executable: stage.executable), stage.narrator)
    }

    func run() async throws {
        narrator.showDashboard(of: fleet.network)
        try await narrator.step("Alice deposits KLAY, and gets coins")
        try await fleet.up(period: PlasmaFleet.shortPeriod)
        let coins = try await fleet.deposit(UInt64(Self.coinCount).klay, coins: Self.coinCount, into: "alice")
        narrator.say("Alice has \(coins.summary). Each has its own place in the Merkle tree of every Plasma block.")
        try await narrator.step("The coins change hands off chain")
        try await trade(coins)
        try await narrator.step("Bob exits a coin")
        try await exit(Array(coins.prefix(1)))
        let faults: [(String, PlasmaFault)] = [
            ("Alice exits a coin that she has spent", .spentExit),
            ("The operator forges a coin's history", .forgedHistory),
            ("The operator withholds a block", .withheldBlock),
        ]
        for (title, fault) in faults {
            try await narrator.step(title)
            var run = try PlasmaFaultRun(fault, in: fleet)
            narrator.say(try await run.inject() + ".")
            let outcome = try await run.awaitOutcome()
            try check(outcome.isStopped, "Bob keeps the coin or is paid for it")
            narrator.say(outcome.lines.joined(separator: "\n"))
        }
    }

    private func trade(_ coins: [CoinReport]) async throws {
        try await fleet.pay(Array(coins.prefix(3)), from: "alice", to: "bob")
        try await fleet.pay(Array(coins.suffix(2)), from: "alice", to: "bob")
        try await fleet.pay(Array(coins.prefix(1)), from: "bob", to: "alice")
        try await fleet.pay(Array(coins.prefix(1)), from: "alice", to: "bob")
        let coin = try await fleet.wallet("bob").request(WalletAPI.coin(coins[0].id))
        try check(coin.history?.owners.count == 4, "Bob has verified three transfers of the coin")
        narrator.say(coin.lines.joined(separator: "\n"))
        narrator.say("The chain has only one root for each block. Bob has proofs for his own coins, and for no others.")
    }

    private func exit(_ coins: [CoinReport]) async throws {
        let (chain, contract) = (fleet.view.chainClient(), try fleet.contract())
        let first: Height = try await chain.height() + 1
        try await fleet.wallet("bob").request(WalletAPI.exit((coins: coins.map(\.id), force: false)))
        try check(try await fleet.waitForExits(coins, of: "bob").count == coins.count, "Bob is paid")
        let logs = try await chain.allLogs(
            matching: LogQuery(contract: contract.address, topics: []), in: first...chain.height())
        var gas: Gas = 0
        for transaction in Set(logs.map(\.transaction)) {
            gas += try await chain.receipt(of: transaction)?.gasUsed ?? 0
        }
        narrator.say(
            "Bob started the exit in block \(logs.first?.height ?? 0) of the chain. In block \(logs.last?.height ?? 0) he proved "
                + "the coin's whole history and was paid \(coins.total.formattedKLAY), for \(gas.grouped) gas. Nobody had to wait "
                + "for a challenge.")
    }
}
