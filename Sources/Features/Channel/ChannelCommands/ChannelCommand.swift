import ArgumentParser
import Chain
import ChannelAgents
import ChannelService
import Commands
import JSON
import Launcher
import Primitives
import ServiceHost

struct ChannelCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "channel", abstract: "Run payment channels: pay off chain, directly or over hubs.",
        groupedSubcommands: [
            CommandGroup(
                name: "Payment",
                subcommands: [
                    ChannelStatusCommand.self, ChannelPayCommand.self, ChannelInvoiceCommand.self,
                    ChannelOpenCommand.self,
                    ChannelDepositCommand.self, ChannelWithdrawCommand.self, ChannelCloseCommand.self,
                ]),
            CommandGroup(
                name: "Node",
                subcommands: [
                    ChannelUpCommand.self, ChannelDownCommand.self, ChannelAddCommand.self, ChannelStartCommand.self,
                    ChannelKillCommand.self, ChannelInjectCommand.self, ChannelRunCommand.self,
                ]),
        ])
}

extension ServiceOptions {
    func fleet() async throws -> ChannelFleet { try await open() }

    func printStatus(of fleet: ChannelFleet) async throws {
        let overview = try await ChannelOverview(of: fleet)
        let lines: [String] = try overview.lines()
        print(overview.json, or: lines.joined(separator: "\n"))
    }
}

struct ChannelUpCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Start channel nodes beside a running network.",
        discussion: """
            The first time, it deploys the contracts and starts the users alice and bob, the hubs hub1 and hub2, and the \
            watchtower tower. Each user gets a channel with each hub, with 100 KLAY on each side. Later it starts the \
            nodes that exist.
            """)

    @Option(
        name: .customLong("settlement-timeout"),
        help: ArgumentHelp("The settlement timeout, in blocks and in seconds (default: 80).", valueName: "number"))
    var timeout: UInt64?
    @Flag(help: "Start only the watchtower. Use `channel add` and `channel open` to build your own topology.")
    var empty = false
    @Flag(help: "Start on a child chain, although the contracts' KLAY cannot be withdrawn if that is frozen.")
    var force = false
    @OptionGroup var options: ServiceOptions

    func validate() throws { try checkOption(timeout, ChannelContracts.timeouts, "settlement-timeout") }

    func run() async throws {
        let fleet = try await options.fleet()
        try fleet.requireRunningNetwork()
        try fleet.requireRootChain(unless: force)
        try await fleet.creating { try await start(fleet) }
        try await options.printStatus(of: fleet)
    }

    private func start(_ fleet: ChannelFleet) async throws {
        let existing = try fleet.settlementTimeout()
        if let existing, let timeout, existing != timeout {
            throw ValidationError(
                "--settlement-timeout: the existing channel nodes have \(existing), which cannot be changed")
        }
        let chosen: UInt64 = existing ?? timeout ?? ChannelContracts.defaultTimeout
        if existing == nil || fleet.defaultTower.isUnfinished, !empty {
            try await fleet.startDefaultTopology(timeout: chosen)
        } else {
            try await fleet.deployContracts(timeout: chosen)
            if existing == nil {
                try fleet.create(
                    "tower", role: .watchtower, fee: ForwardingFee(flat: 0, rate: 0), timeout: chosen)
            }
            if fleet.defaultTower.isUnfinished { try fleet.defaultTower.setUnfinished(false) }
            try await fleet.start(fleet.nodes)
        }
    }
}

struct ChannelDownCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "down", abstract: "Stop all channel nodes until the next `channel up`. Their channels stay open.")

    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.disable(options.fleet()) }
}

extension ChannelRole: ExpressibleByArgument {}

struct ChannelAddCommand: ActionCommand {
    static let configuration = CommandConfiguration(commandName: "add", abstract: "Create and start a channel node.")

    @Argument(help: "A name in lower case.")
    var name: String
    @Option(help: "What the node does.")
    var role = ChannelRole.user
    @Option(help: ArgumentHelp("A development account to use (default: an account of its own).", valueName: "number"))
    var account: Int?
    @Option(help: ArgumentHelp("What a hub keeps of each payment that it forwards.", valueName: "KLAY"))
    var flatFee = KLAYArgument(0)
    @Option(help: ArgumentHelp("What a hub keeps besides, in millionths of the amount.", valueName: "number"))
    var feeRate: UInt64 = 4_000
    @OptionGroup var options: ServiceOptions

    func validate() throws { try checkOption(feeRate, 0...ForwardingFee.rateMax, "fee-rate") }

    func run() async throws {
        let fleet = try await options.fleet()
        guard let timeout = try fleet.settlementTimeout() else {
            throw TestnetError.operation(
                "there are no channel nodes", reason: "run \(fleet.network.command("channel up"))")
        }
        try await fleet.creating {
            try fleet.create(
                name, role: role, fee: ForwardingFee(flat: flatFee.peb, rate: feeRate), account: account,
                timeout: timeout)
        }
        try await fleet.start([fleet.node(name)])
        try await options.printStatus(of: fleet)
    }
}

struct ChannelStartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a channel node that has stopped, or end its injected fault.")

    @Argument(help: "The name of a channel node.")
    var node: String
    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.start(node, in: options.fleet()) }
}

struct ChannelKillCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "kill", abstract: "Kill a channel node (SIGKILL).")

    @Argument(help: "The name of a channel node.")
    var node: String
    @OptionGroup var options: ServiceOptions

    func run() async throws { try await options.kill(node, in: options.fleet()) }
}

struct ChannelRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run a channel node in the foreground, as `channel start` does in the background."
    )

    @Option(
        help: ArgumentHelp("The node's configuration, such as .testnet/channel-alice/config.json.", valueName: "file"))
    var config: String
    @Option(help: ServiceLaunch.dataDirectoryHelp)
    var dataDir: String?

    func run() async throws {
        let launch = try ServiceLaunch(.channel, config: config, dataDirectory: dataDir)
        let genesisHash = try launch.network.genesis().hash
        try await interruptible {
            try await ChannelHost.run(
                launch.folder, on: launch.chain, genesisHash: genesisHash, contractChainID: launch.contractChainID,
                allowsFaults: launch.allowsFaults
            ) { launch.log($0) }
        }
    }
}
