import ArgumentParser
import Chain
import ChainAccess
import Commands
import JSON
import Launcher
import PlasmaAgents
import PlasmaService
import Primitives
import ServiceHost
import Waiting

struct PlasmaCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "plasma", abstract: "Run Plasma Cash: coins that change hands off chain, and can always exit.",
        groupedSubcommands: [
            CommandGroup(
                name: "Coin",
                subcommands: [
                    PlasmaDepositCommand.self, PlasmaPayCommand.self, PlasmaCoinsCommand.self,
                    PlasmaHistoryCommand.self,
                    PlasmaTruncateCommand.self, PlasmaExitCommand.self,
                ]),
            CommandGroup(
                name: "Node",
                subcommands: [
                    PlasmaUpCommand.self, PlasmaDownCommand.self, PlasmaStatusCommand.self, PlasmaWatchCommand.self,
                    PlasmaAddCommand.self, PlasmaStartCommand.self, PlasmaKillCommand.self, PlasmaInjectCommand.self,
                    PlasmaRunCommand.self,
                ]),
        ])
}

extension ServiceOptions {
    func plasma() async throws -> PlasmaFleet { try await open() }

    fileprivate func printStatus(of fleet: PlasmaFleet) async throws {
        let reports = try await fleet.reports()
        var table: Table = Table("node", "state", "holds", "API")
        for report in reports {
            guard let status = report.status else {
                table.add(report.name, "down")
                continue
            }
            let holds: String? =
                if report.name == PlasmaFleet.operatorName {
                    try OperatorAPI.status.result.read(status).details.map {
                        "\($0.submitted.counted("block")), \($0.coins.counted("coin")), "
                            + $0.openExits.counted("open exit")
                    }
                } else {
                    try WalletAPI.status.result.read(status).details.map {
                        "\($0.coinCount.counted("coin")), can spend \($0.owned.formattedKLAY)"
                    }
                }
            table.add(report.name, "running", holds ?? "?", report.url ?? "")
        }
        print(
            .array(reports.map(\.json)),
            or: reports.isEmpty
                ? "there are no Plasma nodes: run \(fleet.command("up"))"
                : (table.lines + fleet.findingLines(of: reports)).joined(separator: "\n"))
    }
}

struct PlasmaUpCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Start the operator and the wallets beside a running network.",
        discussion: "The first time, it deploys the contract and creates the operator and the wallets alice and bob.")

    @Option(help: ArgumentHelp("The challenge period, in blocks and in seconds (default: 60).", valueName: "number"))
    var challengePeriod: UInt64?
    @Flag(help: "Start on a child chain, although the contract's KLAY cannot be withdrawn if that is frozen.")
    var force = false
    @OptionGroup var options: ServiceOptions

    func validate() throws { try checkOption(challengePeriod, PlasmaContract.challengePeriods, "challenge-period") }

    func run() async throws {
        let fleet = try await options.plasma()
        if let existing = try fleet.configuration()?.challengePeriod, let challengePeriod, existing != challengePeriod {
            throw ValidationError("--challenge-period: the existing contract has \(existing), which cannot be changed")
        }
        try fleet.requireRootChain(unless: force)
        try await fleet.up(period: challengePeriod ?? PlasmaContract.defaultChallengePeriod)
        try await options.printStatus(of: fleet)
    }
}

struct PlasmaDownCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "down",
        abstract: "Stop all Plasma nodes until the next `plasma up`. Nobody watches their coins meanwhile.")

    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.disable(options.plasma()) }
}

struct PlasmaStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show the operator and the wallets.")

    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.printStatus(of: options.plasma()) }
}

struct PlasmaWatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Print what wallets receive, notice and challenge, until Ctrl-C.",
        discussion: "Wallets watch their coins whenever they run, with or without this command.")

    @Argument(help: "The wallets (default: all).")
    var wallets: [String] = []
    @OptionGroup var options: ServiceOptions

    private static let interval = Duration.milliseconds(200)

    func run() async throws {
        let (fleet, isJSON) = (try await options.plasma(), options.json)
        let chosen: [String] = try wallets.map { try fleet.wallet($0).folder.name }
        _ = try fleet.node(PlasmaFleet.operatorName)
        try await untilInterrupted { () -> Result<Void, any Error> in
            do { return .success(try await Self.follow(chosen, in: fleet, isJSON: isJSON)) } catch {
                return .failure(error)
            }
        }.get()
    }

    private static func follow(_ chosen: [String], in fleet: PlasmaFleet, isJSON: Bool) async throws {
        var (seen, silent): ([String: UInt64], Set<String>) = ([:], [])
        repeat {
            for node in try fleet.nodes
            where chosen.isEmpty ? node.name != PlasmaFleet.operatorName : chosen.contains(node.name) {
                do throws(ChainError) {
                    for event in try await ServiceClient(node).request(WalletAPI.events(seen[node.name] ?? 0)) {
                        seen[node.name] = event.id
                        say(isJSON ? String(decoding: event.json.json(), as: UTF8.self) : event.message)
                    }
                    silent.remove(node.name)
                } catch {
                    if !Task.isCancelled, silent.insert(node.name).inserted { Console.complain("warning: \(error)\n") }
                }
            }
        } while await Poll(every: interval).next()
    }
}

struct PlasmaAddCommand: ActionCommand {
    static let configuration = CommandConfiguration(commandName: "add", abstract: "Create and start a wallet.")

    @Argument(help: "A name in lower case.")
    var name: String
    @Option(help: ArgumentHelp("A development account to use (default: an account of its own).", valueName: "number"))
    var account: Int?
    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let fleet = try await options.plasma()
        _ = try fleet.node(PlasmaFleet.operatorName)
        try await fleet.creating { try fleet.create(name, account: account) }
        try await fleet.start([fleet.node(name)])
        try await options.printStatus(of: fleet)
    }
}

struct PlasmaStartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start",
        abstract: "Start a Plasma node that has stopped, or have the operator release withheld blocks.")

    @Argument(help: "A wallet, or `operator`.")
    var node: String
    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.start(node, in: options.plasma()) }
}

struct PlasmaKillCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "kill", abstract: "Kill a Plasma node (SIGKILL).")

    @Argument(help: "A wallet, or `operator`.")
    var node: String
    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.kill(node, in: options.plasma()) }
}

struct PlasmaRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run a Plasma node in the foreground, as `plasma start` does in the background.")

    @Option(
        help: ArgumentHelp("The node's configuration, such as .testnet/plasma-alice/config.json.", valueName: "file"))
    var config: String
    @Option(help: ServiceLaunch.dataDirectoryHelp)
    var dataDir: String?

    func run() async throws {
        let launch = try ServiceLaunch(.plasma, config: config, dataDirectory: dataDir)
        try await interruptible {
            try await runPlasmaNode(
                launch.folder, on: launch.chain, contractChainID: launch.contractChainID,
                allowsFaults: launch.allowsFaults
            ) {
                launch.log($0)
            }
        }
    }
}
