import ArgumentParser
import Chain
import ChainAccess
import ChainClient
import Commands
import Configuration
import JSON
import Launcher
import NodeAPI
import NodeHost
import Primitives
import ServiceHost
import ShardContracts
import ShardService

struct ShardsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "shards", abstract: "Show the shards' load and placement, and move or pin accounts.",
        subcommands: [
            ShardsStatusCommand.self, ShardsLocateCommand.self, ShardsMoveCommand.self, ShardsPinCommand.self,
            ShardsBalancerCommand.self, ShardsKillRouterCommand.self, ShardsRunCommand.self,
        ], defaultSubcommand: ShardsStatusCommand.self)
}

struct ShardsStatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status", abstract: "Show each shard's load, the busiest accounts and the latest moves.")

    @OptionGroup var options: ChainCommandOptions

    func run() async throws {
        let network: ShardNetwork = try await .init(options.network.open())
        let status: RouterStatus = try await network.ask(ShardAPI.status())
        let isBalancing: Bool? = network.root.local == nil ? nil : try network.isBalancing()
        options.print(
            status.json.setting([
                "url": .string(network.routerURL), "balancer": isBalancing.map(JSONValue.bool) ?? .null,
            ]),
            or: ShardOverview(status, in: network).lines(isBalancing: isBalancing).joined(separator: "\n"))
    }
}

/// An account on the command line: an address, or the number of a development account.
struct ShardAccountOptions: ParsableArguments {
    @Argument(help: "An address, or the number of a development account. A contract stands for its whole group.")
    var account: AccountArgument
    @OptionGroup var service: ChainCommandOptions

    func resolve() async throws -> (network: ShardNetwork, location: AccountLocation) {
        let network: ShardNetwork = try await .init(service.network.open())
        return (network, try await network.locate(account.address(in: network.root)))
    }

    /// Prints where the group is now.
    func report(on owner: Address, in network: ShardNetwork) async throws {
        let location: AccountLocation = try await network.locate(owner)
        let isPinned: Bool = try await network.root.chainClient().read(
            ShardOrdersABI.isPinned, owner, of: SystemAddress.shards)
        service.print(
            [
                "owner": .string(owner.hex), "shard": .integer(Int64(location.shard)),
                "isMoving": .bool(location.isMoving),
                "isPinned": .bool(isPinned),
            ],
            or: "the group of \(owner) is \(location.isMoving ? "leaving" : "on") shard \(location.shard)"
                + (isPinned ? ", and is pinned" : ""))
    }
}

struct ShardsLocateCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "locate", abstract: "Show an account's shard and group.")

    @OptionGroup var options: ShardAccountOptions

    func run() async throws {
        let (network, location) = try await options.resolve()
        try await options.report(on: location.owner, in: network)
    }
}

struct ShardsMoveCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "move", abstract: "Move an account to another shard, with all contracts that it has created.")

    @OptionGroup var options: ShardAccountOptions
    @Option(help: ArgumentHelp("The number of the shard.", valueName: "shard"))
    var to: Int
    @Flag(help: "Also pin it, so that the balancer leaves it there.")
    var pin = false

    func run() async throws {
        let (network, found) = try await options.resolve()
        try checkOption(to, 1...Int(network.rules.count), "to")
        // Only the files tell which accounts belong to services, and must stay.
        _ = try network.directory()
        let (target, pins) = (UInt8(to), pin)
        try await interruptible {
            if pins { try await Submissions.preparing { try await network.setPinned(true, found.owner) } }
            try await network.wait(for: "an earlier move to end") { try await !network.locate(found.owner).isMoving }
            let location: AccountLocation = try await network.locate(found.owner)
            if location.shard != target { try await network.move(location, to: target) }
        }
        try await options.report(on: found.owner, in: network)
    }
}

struct ShardsPinCommand: ActionCommand {
    static let configuration = CommandConfiguration(
        commandName: "pin", abstract: "Keep the balancer from moving an account and its contracts.")

    @OptionGroup var options: ShardAccountOptions
    @Flag(help: "Let the balancer move it again.")
    var undo = false

    func run() async throws {
        let (network, location) = try await options.resolve()
        try await network.setPinned(!undo, location.owner)
        try await options.report(on: location.owner, in: network)
    }
}

struct ShardsBalancerCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "balancer", abstract: "Turn the balancer on or off.")

    enum Setting: String, CaseIterable, ExpressibleByArgument { case on, off }

    @Argument(help: "Whether busy accounts move at the end of each epoch.")
    var setting: Setting
    @OptionGroup var options: ServiceOptions

    func run() throws {
        let settings: JSONValue = RouterConfiguration(isBalancing: setting == .on).json
        try SettingsFile.write(settings.json(pretty: true), to: ShardNetwork(options.folder.network()).routerConfigPath)
        options.print(settings, or: "the balancer is \(setting.rawValue)")
    }
}

struct ShardsKillRouterCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kill-router", abstract: "End the router at once, as a crash would. `up` starts it again.",
        shouldDisplay: false)

    @OptionGroup var options: ServiceOptions

    func run() async throws {
        let wasRunning: Bool = try await ShardNetwork(options.folder.network()).routerProcess.kill() == .killed
        options.print(
            ["killed": .bool(wasRunning)], or: wasRunning ? "the router was killed" : "the router was not running")
    }
}

struct ShardsRunCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run", abstract: "Run the router in the foreground, as `up` does in the background.")

    @Option(
        help: ArgumentHelp(
            "The router's configuration: shards-router/config.json in the network's directory.", valueName: "file"))
    var config: String
    @Option(
        name: .customLong("data-dir"),
        help: ArgumentHelp(
            "Where to keep accepted transactions (default: beside the configuration).", valueName: "directory"))
    var data: String?

    func run() async throws {
        let launch = try ServiceLaunch(.shards, config: config)
        guard let network = try ShardNetwork(around: launch.network), let first = network.root.record.nodes.first else {
            throw ValidationError("--config: the network in \(launch.network.folder.path) has no shards")
        }
        let (record, node) = (
            network.root.record, try NodeConfiguration(file: network.directory().folder.configPath(of: first.name))
        )
        let settings = ShardRouter.Settings(
            rules: network.rules, listen: Endpoint(host: node.rpc.host, port: network.routerEndpoint.port),
            hostNames: node.rpcHostNames + [network.routerEndpoint.host], origins: node.rpcOrigins,
            token: launch.network.folder.rpcToken,
            keys: try node.developmentAccounts?.keys ?? [],
            poolPath: (data.map { $0 + "/" } ?? launch.folder.path("")) + "transactions.sqlite")
        // Validators may have sealed an invalid block, at which rangers stop.
        let router = try ShardRouter(
            settings, root: (record.rangers + record.council).map { RPCAddress($0.rpc) }, rootID: record.chainID,
            rangers: network.rules.numbers.map(network.rangers)
        ) { launch.log($0) }
        let duties = try ShardOperator(network, router: router) { launch.log($0) }
        try await interruptible {
            try await withThrowingDiscardingTaskGroup { group in
                group.addTask { await duties.run() }
                group.addTask { try await router.run() }
            }
        }
    }
}
