import ArgumentParser
import Chain
import ChainClient
import Configuration
import JSON
import Launcher
import ToolProfiles

struct UpCommand: ResultCommand {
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
        name: [.customLong("validators"), .long],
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
        defaultAsFlag: HistoryLimit.usual,
        help: ArgumentHelp("Keep the state of only this many recent blocks. Off unless given.", valueName: "blocks"))
    var pruneHistory: UInt64? = nil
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
    @OptionGroup var genesis: GenesisOptions
    @OptionGroup(title: "Fork") var fork: ForkOptions
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var place: FolderOptions
    @OptionGroup var format: FormatOptions

    private var options: FolderOptions { place.withoutSearch }

    func validate() throws {
        if let like, EmulatedTool(rawValue: like) == nil {
            throw ValidationError("--like: expected anvil or hardhat, found \(like)")
        }
        try checkOption(council, 1...TestnetManifest.councilMax, "validators")
        try checkOption(rangers, 0...TestnetManifest.rangersMax, "rangers")
        try checkShardCount(shards)
        try checkOption(pruneHistory, HistoryLimit.range, "prune-history")
        if basePort != 0 { try checkOption(basePort, 1024...TestnetManifest.basePortMax, "base-port") }
    }

    func result() async throws -> JSONValue {
        place.noteSkippedNetwork()
        genesis.warnOfHardfork()
        var wishes = Up.Wishes()
        wishes.manifest = try manifest.map { try TestnetManifest(file: $0) }
        (wishes.council, wishes.genesis) = (council, genesis.choices)
        wishes.fork = fork.settings(over: wishes.manifest?.fork)
        wishes.genesis.chainID = wishes.genesis.chainID ?? fork.chainID
        (wishes.rangers, wishes.shards) = (rangers, shards.map(UInt8.init))
        wishes.blockTime = blockTime?.duration
        (wishes.basePort, wishes.pruneHistory) = (basePort, pruneHistory)
        (wishes.locksAccounts, wishes.tool) = (isLocked, like.flatMap { EmulatedTool(rawValue: $0) })
        (wishes.hasEconomy, wishes.canHaveChildren) = (hasEconomy, canHaveChildren)
        let isNew = try !options.folder.holdsNetwork()
        wishes.parentNode = try parent ?? options.parentNode()
        if Container.isOurs, wishes.manifest?.document["rpcHost"] == nil { wishes.rpcHost = Container.rpcHost }
        // The kernel drops a signal for the first process of a container while that has no handler.
        let containerEnd = Container.isOurs ? StopSignals() : nil
        for hook in Feature.installed.compactMap(\.beforeUp) where !isNew { try await hook(options.network()) }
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
        try showHowToContinue(with: network, isNew: isNew)
        guard let containerEnd else { return try network.overview() }
        if format.json { sayJSON(try network.overview()) }
        try await Container.keep(network.folder, until: containerEnd)
        throw ExitCode.success
    }

    private func showHowToContinue(with network: LocalNetwork, isNew: Bool) throws {
        let entry: EntryPoint? = try network.entryPoint()
        if let url = entry?.url ?? network.record.nodes.first?.url {
            let chainID: UInt64 = entry?.chainID ?? network.record.chainID
            say("for a wallet: network name Firetower, RPC URL \(url), chain id \(chainID), currency symbol KLAY")
        }
        say("for scripts: \(network.folder.recordPath), \(network.folder.environmentPath)")
        guard isNew else { return }
        say("to try next: \(network.command("status")), or \(network.command("inject double-commit --wait 10s"))")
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
