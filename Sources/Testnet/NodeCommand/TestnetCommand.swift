import ArgumentParser
import Client
import Configuration
import Testnet

/// `firetower testnet …`: the commands for networks by their longer form. All are also those of the program itself.
struct TestnetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "testnet",
        abstract: "The commands for networks by their longer form: `testnet up` is `up`.",
        subcommands: forNetworks + forNodes + forFaults + forTheLab)

    static let forNetworks: [any ParsableCommand.Type] = [
        UpCommand.self, StatusCommand.self, WatchCommand.self, LogsCommand.self, LoadCommand.self, FundCommand.self,
        VoteCommand.self, DownCommand.self, RewindCommand.self, SnapshotCommand.self, ResetCommand.self,
        PrepareCommand.self,
    ]
    static let forNodes: [any ParsableCommand.Type] = [
        AddCommand.self, RemoveCommand.self, StopCommand.self, StartCommand.self, RestartCommand.self,
        KillCommand.self, PauseCommand.self, ResumeCommand.self, ResyncCommand.self,
    ]
    static let forFaults: [any ParsableCommand.Type] = [
        InjectCommand.self, FaultsCommand.self, RecoverCommand.self, PartitionCommand.self, DelayCommand.self,
        HealCommand.self, DrillCommand.self,
    ]
    static let forTheLab: [any ParsableCommand.Type] = [
        LabCommand.self, RunScenarioCommand.self, DemoCommand.self, ContributionsCommand.self,
    ]
}

/// Where the network is.
struct FolderOptions: ParsableArguments {
    @Option(name: .customLong("dir"), help: "The network's folder.")
    var directory = Invocation.usualDirectory
    @Option(
        help: ArgumentHelp(
            "A chain below the one in that folder, by its name: shop, or shop/till for one below that.",
            valueName: "name"))
    var child: String?

    func validate() throws {
        // As a shell leaves it of a variable that is not set.
        guard !directory.isEmpty else { throw ValidationError("--dir: expected a folder's path, found nothing") }
        do {
            _ = try child.map(NetworkFolder(directory).child)
        } catch {
            throw ValidationError("--child: \(error)")
        }
    }

    var folder: NetworkFolder {
        let own = NetworkFolder(directory)
        // It was read before, by `validate`.
        return child.flatMap { try? own.child($0) } ?? own
    }

    /// The network above the child; nil where none was asked for.
    var above: NetworkFolder? {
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

    func network() throws -> LocalNetwork { try LocalNetwork(folder) }
}

/// Which program the nodes run.
struct ExecutableOptions: ParsableArguments {
    @Option(help: ArgumentHelp("The program that nodes run: another build of node.", valueName: "path"))
    var executable: String?

    func path() throws -> String { try executable ?? ThisProgram.path() }
}

/// A single node, by name.
struct NodeOptions: ParsableArguments {
    @Argument(help: "A node's name: cn1, rn2.")
    var node: String

    @OptionGroup var options: FolderOptions

    func resolve() throws -> (network: LocalNetwork, node: NodeRecord) {
        let network = try options.network()
        return (network, try network.record.node(node))
    }
}

/// A duration on the command line: "1s", "250ms", "0".
struct DurationArgument: ExpressibleByArgument {
    let duration: Duration

    init?(argument: String) {
        guard let duration = Duration(text: argument) else { return nil }
        self.duration = duration
    }

    init(_ duration: Duration) {
        self.duration = duration
    }

    var defaultValueDescription: String { duration.text }
}

struct UpCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "up", abstract: "Starts a network and waits until every node has block 1; resumes a stopped one.",
        discussion: "\(ports)\n\n\(NodeLimit.help)")

    private static let ports = """
        Ports: the first node answers clients at the base port, 8545, and each further node at the next one. \
        WebSocket is 1,000 above, and where nodes reach each other 2,000 above. A second network beside this one: \
        up --dir other --base-port 8645. Stay below 30,000: systems give higher ports to outgoing connections. \
        A stopped network moves to another base port with its chain: up --base-port 21000.
        """

    @Option(help: ArgumentHelp("Validators, cn1… (default: 4).", valueName: "number"))
    var council: Int?
    @Option(help: ArgumentHelp("Rangers, who check them, rn1… (default: 2).", valueName: "number"))
    var rangers: Int?
    @Option(
        help: ArgumentHelp(
            "The least time between two blocks; 0 is as fast as it goes (default: 1s).", valueName: "time"))
    var blockTime: DurationArgument?
    @Option(
        help: ArgumentHelp(
            "Where the first node answers; 0 finds free ports for a new network (default: 8545).", valueName: "port"))
    var basePort: Int?
    @Flag(name: .customLong("locked"), help: "A new network's nodes sign for nobody: eth_accounts is empty.")
    var isLocked = false
    @Flag(
        name: .customLong("economy"),
        help: "Members of a new network have stakes to lose, and whoever contributes is paid.")
    var hasEconomy = false
    @Flag(
        name: .customLong("children"),
        help: "Other chains can stand below the new one, whatever the manifest says; usual where it says nothing.")
    var canHaveChildren = false
    @Option(
        help: ArgumentHelp(
            "Has a new chain stand below another one, which judges it: JSON-RPC of a node there.", valueName: "url"))
    var parent: String?
    @Option(help: ArgumentHelp("Settings of the network; the options above override them.", valueName: "file"))
    var manifest: String?
    @Option(
        help: ArgumentHelp(
            "How long to wait without any progress (default: 60s, and more where blocks are slow).", valueName: "time"))
    var timeout: DurationArgument?
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var options: FolderOptions

    func validate() throws {
        func check(_ value: Int?, _ range: ClosedRange<Int>, _ name: String) throws {
            guard let value, !range.contains(value) else { return }
            throw ValidationError("--\(name): expected \(range.lowerBound) to \(range.upperBound), found \(value)")
        }
        try check(council, 1...TestnetManifest.councilMax, "council")
        try check(rangers, 0...TestnetManifest.rangersMax, "rangers")
        if basePort != 0 { try check(basePort, 1024...TestnetManifest.basePortMax, "base-port") }
    }

    func run() async throws {
        var wishes = Up.Wishes()
        wishes.manifest = try manifest.map { try TestnetManifest(file: $0) }
        wishes.council = council
        wishes.rangers = rangers
        wishes.blockTime = blockTime?.duration
        wishes.basePort = basePort
        wishes.locksAccounts = isLocked
        (wishes.hasEconomy, wishes.canHaveChildren) = (hasEconomy, canHaveChildren)
        let isNew = try !options.folder.holdsNetwork()
        wishes.parentNode = try parent ?? options.parentNode()
        if Container.isOurs, wishes.manifest?.document["rpcHost"] == nil { wishes.rpcHost = Container.rpcHost }
        let (network, outcome) = try await start(wishes, isNew: isNew)
        if let first = network.record.nodes.first { say("watch it in a browser: \(first.url)\n") }
        for line in Reports.nodes(network) { say(line) }
        say("")
        for line in Reports.accounts(network) { say(line) }
        say("")
        let reader = StatusReader(network)
        let condition = ChainCondition(await reader.read(), in: ChainSurroundings(network))
        reader.close()
        switch outcome {
        case .alreadyRunning:
            say("already running: every node's process exists. \(condition.text)")
        case .started(let resumed, let height, let startToBlock):
            let seconds = startToBlock.seconds(digits: 2)
            if condition.cause != .fault, condition.cause != .halted {
                say(
                    "\(resumed ? "resumed" : "up"): block \(height) reached every started node \(seconds) s after "
                        + "the first process")
            } else {
                say("up \(seconds) s after the first process started. \(condition.text)")
            }
        }
        try await settle(network, isNew: isNew)
        say("for scripts: \(network.folder.recordPath), \(network.folder.environmentPath)")
        if Container.isOurs { try await Container.keep(network.folder) }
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
        guard let node = wishes.parentNode, isNew else { return try await run(wishes) }
        func placed(besides taken: [UInt64]) async throws -> Up.Wishes {
            var wishes = wishes
            wishes.parent = try await ChainEnd(RPCAddress(option: "parent", node)).placement(besides: taken)
            if options.child != nil, wishes.manifest?.document["basePort"] == nil { wishes.basePort = basePort ?? 0 }
            try wishes.merged.requireMoneyFromAbove()
            return wishes
        }
        guard let above = options.above else { return try await run(placed(besides: [])) }
        return try await above.placing { try await run(placed(besides: $0)) }
    }

    /// Sees to the chain's place among others.
    private func settle(_ network: LocalNetwork, isNew: Bool) async throws {
        do {
            if try await interruptible({ () throws(TestnetError) in try await network.settle() }) {
                say(
                    "chain \(network.record.chainID) stands below its parent now. In some seconds each account has a tenth "
                        + "of what it has there")
                if network.record.rangers.isEmpty {
                    Console.complain("without a ranger nobody shows the parent what its council seals wrongly\n")
                }
            }
        } catch {
            if isNew || error is ExitCode { throw error }
            // It goes on without: what the two have to tell each other waits.
            Console.complain("between it and its parent: \(error)\n")
        }
        for (name, child) in network.folder.children {
            let isUp = (try? LocalNetwork(child).runningNodes.isEmpty) == false
            say("below it: \(name)" + (isUp ? "" : ", which is stopped: \(Invocation.testnet("up", in: child.path))"))
        }
    }
}

struct DownCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "down", abstract: "Stops every node; `up` goes on with the same chain.")

    @OptionGroup var options: FolderOptions

    func run() async throws {
        try await options.folder.down { say($0) }
    }
}

struct ResetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset", abstract: "Stops every node and removes the network's folder.",
        discussion: "With --child it first brings home what people have on the chain, as far as their keys are here.")

    @Flag(help: "Leave what people have on a child to its parent.")
    var now = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        if options.child != nil, !now, try options.folder.holdsNetwork() {
            let folder = options.folder
            do {
                try await interruptible { () throws(TestnetError) in try await folder.goHome { say($0) } }
            } catch let error as TestnetError {
                if case .waitGivenUp = error { throw error }
                throw TestnetError.operation(
                    "the chain is still there, for people would lose what they have on it",
                    reason: "\(error). \(Invocation.testnet("reset --now", in: folder.path)) removes it all the same")
            }
        }
        try await options.folder.reset { say($0) }
    }
}

/// Runs `work` to its end, which Ctrl-C or SIGTERM brings about early: the command then fails as shells expect.
func interruptible<Value: Sendable>(
    _ work: @Sendable @escaping () async throws(TestnetError) -> Value
) async throws -> Value {
    let result = await untilInterrupted { () async -> Result<Value, TestnetError> in
        do throws(TestnetError) { return .success(try await work()) } catch { return .failure(error) }
    }
    if case .failure(let error) = result, case .interrupted = error {
        say(error.description)
        // 128 and the number of SIGINT.
        throw ExitCode(130)
    }
    return try result.get()
}

/// Prints a line at once, also into a pipe.
func say(_ line: String) {
    Console.print(line)
}
