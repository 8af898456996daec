package import ArgumentParser
import Chain
import ChainClient
import Configuration
package import Launcher

/// `firetower testnet …`: the commands for networks by their longer form. All are also those of the program itself.
struct TestnetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "testnet",
        abstract: "The long form of the network commands: `testnet up` is the same as `up`.",
        subcommands: forNetworks + forNodes + forFaults + forTheLab)

    static let forNetworks: [any ParsableCommand.Type] =
        [
            UpCommand.self, StatusCommand.self, WaitCommand.self, WatchCommand.self, LogsCommand.self,
            TraceCommand.self,
            LoadCommand.self, FundCommand.self,
            VoteCommand.self, DownCommand.self, RollbackCommand.self, SnapshotCommand.self, ResetCommand.self,
            PrepareCommand.self,
        ] + Feature.commands(in: "Network")
    static let forNodes: [any ParsableCommand.Type] =
        [
            AddCommand.self, RemoveCommand.self, StopCommand.self, StartCommand.self, RestartCommand.self,
            KillCommand.self, PauseCommand.self, ResumeCommand.self, ResyncCommand.self,
        ] + Feature.commands(in: "Node")
    static let forFaults: [any ParsableCommand.Type] =
        [
            InjectCommand.self, FaultsCommand.self, RecoverCommand.self, PartitionCommand.self, DelayCommand.self,
            HealCommand.self,
        ] + Feature.commands(in: "Fault")
    static let forTheLab: [any ParsableCommand.Type] =
        [
            LabCommand.self, RunScenarioCommand.self, DemoCommand.self,
        ] + Feature.commands(in: "Lab")
}

/// Where the network is.
package struct FolderOptions: ParsableArguments {
    @Option(name: .customLong("dir"), help: "The network's directory.")
    package var directory = Invocation.usualDirectory
    @Option(
        help: ArgumentHelp(
            "Use a child chain of the network, such as shop, or shop/till for a child of that chain.",
            valueName: "name"))
    package var child: String?

    package init() {}

    package func validate() throws {
        // As a shell leaves it of a variable that is not set.
        guard !directory.isEmpty else { throw ValidationError("--dir: expected a directory, found an empty string") }
        do {
            _ = try child.map(NetworkFolder(directory).child)
        } catch {
            throw ValidationError("--child: \(error.readableDescription)")
        }
    }

    package var folder: NetworkFolder {
        let own = NetworkFolder(directory)
        // It was read before, by `validate`.
        return child.flatMap { try? own.child($0) } ?? own
    }

    /// The network above the child; nil where none was asked for.
    package var above: NetworkFolder? {
        guard let child else { return nil }
        let names = child.split(separator: "/").dropLast()
        let own = NetworkFolder(directory)
        return names.isEmpty ? own : try? own.child(names.joined(separator: "/"))
    }

    /// JSON-RPC of a node of the network above the child; nil where none was asked for.
    ///
    /// - Throws: Where there is no such network, or none of its nodes runs.
    func parentNode() throws -> String? {
        guard let above else { return nil }
        let parent = try LocalNetwork(above)
        guard let node = parent.record.nodes.first(where: parent.isRunning) else { throw parent.isDown }
        return node.url
    }

    package func network() throws -> LocalNetwork { try LocalNetwork(folder) }
}

/// Which program the nodes run.
struct ExecutableOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The program that the nodes run, such as another build (default: this program).", valueName: "path"))
    var executable: String?

    func path() throws -> String { try executable ?? ThisProgram.path() }
}

/// A single node, by name.
struct NodeOptions: ParsableArguments {
    @Argument(help: "The name of a node, such as cn1 or rn2.")
    var node: String

    @OptionGroup var options: FolderOptions

    func resolve() throws -> (network: LocalNetwork, node: NodeRecord) {
        let network = try options.network()
        return (network, try network.record.node(node))
    }
}

/// A duration on the command line: "1s", "250ms", "0".
package struct DurationArgument: ExpressibleByArgument {
    package let duration: Duration

    package init?(argument: String) {
        guard let duration = Duration(text: argument) else { return nil }
        self.duration = duration
    }

    package init(_ duration: Duration) {
        self.duration = duration
    }

    package var defaultValueDescription: String { duration.text }
}

struct UpCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Start a new network, or resume a stopped one and its child chains.",
        discussion: "\(ports)\n\n\(NodeLimit.help)")

    private static let ports = """
        Ports: the first node serves JSON-RPC on the base port, and each further node on the next port. A node's \
        WebSocket port is 1,000 higher, and its peer-to-peer port is 2,000 higher. Keep ports below 30000, because the \
        operating system uses higher ones for outgoing connections.

        To run a second network: up --dir other --base-port 8645
        To move a stopped network to other ports: up --base-port 21000
        """

    @Option(
        name: [.long, .customLong("validators")],
        help: ArgumentHelp("The number of validators, named cn1, cn2, … (default: 4).", valueName: "number"))
    var council: Int?
    @Option(help: ArgumentHelp("The number of rangers, named rn1, rn2, … (default: 2).", valueName: "number"))
    var rangers: Int?
    @Option(
        help: ArgumentHelp(
            "The minimum time between blocks; 0 means no delay (default: 1s).", valueName: "time"))
    var blockTime: DurationArgument?
    @Option(
        help: ArgumentHelp(
            "The JSON-RPC port of the first node; 0 picks free ports for a new network (default: 8545).",
            valueName: "port"))
    var basePort: Int?
    @Flag(
        name: [.customLong("locked"), .customLong("lock-accounts")],
        help: "Lock the development accounts: nodes sign no transactions, and eth_accounts is empty.")
    var isLocked = false
    @Flag(
        name: .customLong("economy"),
        help: "Enable staking, slashing and contribution rewards on a new network.")
    var hasEconomy = false
    @Flag(
        name: .customLong("children"),
        help: "Allow child chains on a new network, even if the manifest disables them. They are allowed by default.")
    var canHaveChildren = false
    @Option(
        help: ArgumentHelp(
            "Create this many shards below a new network, and a router on the port below the base port.",
            valueName: "number"))
    var shards: Int?
    @Option(
        help: ArgumentHelp(
            "Take the place of anvil or hardhat: use its client version, its chain id and automine.",
            valueName: "tool"))
    var like: String?
    @Option(
        help: ArgumentHelp(
            "Create a child chain of the chain whose JSON-RPC endpoint is at this URL.", valueName: "url"))
    var parent: String?
    @Option(
        help: ArgumentHelp("A JSON file with the network's settings. The options above override it.", valueName: "file")
    )
    var manifest: String?
    @Option(
        help: ArgumentHelp(
            "How long to wait without progress (default: 60s, or more with a long block time).", valueName: "time"))
    var timeout: DurationArgument?
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: FolderOptions

    func validate() throws {
        if let like, EmulatedTool(rawValue: like) == nil {
            throw ValidationError("--like: expected anvil or hardhat, found \(like)")
        }
        try checkOption(council, 1...TestnetManifest.councilMax, "council")
        try checkOption(rangers, 0...TestnetManifest.rangersMax, "rangers")
        try checkShardCount(shards)
        if basePort != 0 { try checkOption(basePort, 1024...TestnetManifest.basePortMax, "base-port") }
    }

    func run() async throws {
        var wishes = Up.Wishes()
        wishes.manifest = try manifest.map { try TestnetManifest(file: $0) }
        wishes.council = council
        (wishes.rangers, wishes.shards) = (rangers, shards.map(UInt8.init))
        wishes.blockTime = blockTime?.duration
        wishes.basePort = basePort
        (wishes.locksAccounts, wishes.tool) = (isLocked, like.flatMap { EmulatedTool(rawValue: $0) })
        (wishes.hasEconomy, wishes.canHaveChildren) = (hasEconomy, canHaveChildren)
        let isNew = try !options.folder.holdsNetwork()
        wishes.parentNode = try parent ?? options.parentNode()
        if Container.isOurs, wishes.manifest?.document["rpcHost"] == nil { wishes.rpcHost = Container.rpcHost }
        // The kernel drops a signal for the first process of a container while that has no handler.
        let containerEnd = Container.isOurs ? StopSignals() : nil
        let (network, outcome) = try await start(wishes, isNew: isNew)
        if let first = network.record.nodes.first { say("dashboard: \(first.url)\n") }
        for line in Reports.nodes(network) { say(line) }
        say("")
        for line in Reports.accounts(network) { say(line) }
        say("")
        let reader = StatusReader(network)
        let condition = ChainCondition(await reader.read(), in: ChainSurroundings(network))
        reader.close()
        switch outcome {
        case .alreadyRunning:
            say("all nodes are already running. \(condition.text)")
        case .started(let resumed, let height, let startToBlock):
            let seconds = startToBlock.seconds(digits: 2)
            if condition.cause != .fault, condition.cause != .halted {
                say(
                    "\(resumed ? "resumed" : "up"): block \(height) reached every started node \(seconds) s after the "
                        + "first one started")
            } else {
                say("up \(seconds) s after the first node started. \(condition.text)")
            }
        }
        for hook in Feature.installed.compactMap(\.afterUp) { try await hook(network, isNew) }
        try await ChildStarter(executable: try program.path(), deadline: timeout?.duration)
            .start(below: network, report: say)
        say("for scripts: \(network.folder.recordPath), \(network.folder.environmentPath)")
        if let containerEnd { try await Container.keep(network.folder, until: containerEnd) }
    }

    private func start(
        _ wishes: Up.Wishes, isNew: Bool
    ) async throws -> (network: LocalNetwork, outcome: Up.Outcome) {
        let up = Up(options.folder, executable: try program.path(), deadline: timeout?.duration)
        func run(_ wishes: Up.Wishes) async throws -> (network: LocalNetwork, outcome: Up.Outcome) {
            try await interruptible { () throws(TestnetError) in
                // Whoever reads what this prints, gets the page's address first.
                try await up.run(wishes) { Console.complain("\($0)\n") }
            }
        }
        guard wishes.parentNode != nil, isNew else { return try await run(wishes) }
        func placed(besides taken: [UInt64]) async throws -> Up.Wishes {
            var wishes = wishes
            if options.child != nil, wishes.manifest?.document["basePort"] == nil { wishes.basePort = basePort ?? 0 }
            for hook in Feature.installed.compactMap(\.beforeCreate) { wishes = try await hook(wishes, taken) }
            return wishes
        }
        guard let above = options.above else { return try await run(placed(besides: [])) }
        return try await above.placing { try await run(placed(besides: $0)) }
    }
}

struct DownCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "down", abstract: "Stop all nodes and keep their data. `up` resumes the same chain.")

    @OptionGroup var options: FolderOptions

    func run() async throws {
        try await options.folder.down { say($0) }
    }
}

struct ResetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset", abstract: "Stop all nodes and delete the network's directory.",
        discussion:
            "With --child, first withdraws funds to the parent chain for all accounts whose private keys are known "
            + "to the network.")

    @Flag(name: [.long, .customLong("force")], help: "With --child: delete the chain without withdrawing funds first.")
    var now = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        if options.child != nil, !now, try options.folder.holdsNetwork() {
            for hook in Feature.installed.compactMap(\.beforeChildReset).reversed() { try await hook(options.folder) }
        }
        try await options.folder.reset { say($0) }
    }
}

/// Runs `work` to its end, which Ctrl-C or SIGTERM brings about early: the command then fails as shells expect.
package func interruptible<Value: Sendable, Failure: Error>(
    _ work: @Sendable @escaping () async throws(Failure) -> Value
) async throws -> Value {
    let result = await untilInterrupted { () async -> Result<Value, any Error> in
        do { return .success(try await work()) } catch { return .failure(error) }
    }
    if case .failure(let error as TestnetError) = result, case .interrupted = error {
        say(error.description)
        // 128 and the number of SIGINT.
        throw ExitCode(130)
    }
    return try result.get()
}

/// Throws unless the value of the option `name` is absent or within `range`.
package func checkOption<Value: Comparable>(_ value: Value?, _ range: ClosedRange<Value>, _ name: String) throws {
    guard let value, !range.contains(value) else { return }
    throw ValidationError("--\(name): expected \(range.lowerBound) to \(range.upperBound), found \(value)")
}

func checkShardCount(_ count: Int?) throws {
    try checkOption(count, Int(ShardRules.counts.lowerBound)...Int(ShardRules.counts.upperBound), "shards")
}

/// Prints a line at once, also into a pipe.
package func say(_ line: String) {
    Console.print(line)
}
