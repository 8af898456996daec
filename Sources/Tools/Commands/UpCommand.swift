import ArgumentParser
import Chain
import ChainClient
import Configuration
import Incidents
import JSON
import Launcher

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

    @OptionGroup var settings: UpSettingOptions
    @Option(
        help: ArgumentHelp("A JSON file with the network's settings. Other options override it.", valueName: "file")
    )
    var manifest: String?
    @Option(
        help: ArgumentHelp(
            "How long to wait without progress (default: 60s, or more with a long block time).", valueName: "time"))
    var timeout: DurationArgument?
    @Flag(help: "Keep running until Ctrl-C or SIGTERM, and then stop the network. For containers and supervisors.")
    var foreground: Bool = false
    @OptionGroup var genesis: GenesisOptions
    @OptionGroup(title: "Fork") var fork: ForkOptions
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var place: FolderOptions
    @OptionGroup var format: FormatOptions

    private var options: FolderOptions { place.withoutSearch }

    func result() async throws -> JSONValue {
        try await checkOverridingURL()
        place.noteSkippedNetwork()
        var wishes = Up.Wishes()
        wishes.manifest = try manifest.map { try TestnetManifest(file: $0) }
        wishes.options = try settings.values()
        wishes.options.copy(from: try genesis.values())
        wishes.fork = fork.settings(over: wishes.manifest?.fork)
        wishes.chainID = wishes.chainID ?? fork.chainID
        let isNew = try !options.folder.holdsNetwork()
        if wishes.parentNode == nil { wishes.parentNode = try options.parentNode() }
        if Container.isOurs || (foreground && Container.isParent), wishes.manifest?.isChosen(\.rpcHost) != true {
            wishes.rpcHost = Container.rpcHost
        }
        // The kernel drops a signal for the first process of a container while that has no handler.
        let signals: StopSignals? = foreground || Container.isOurs ? StopSignals() : nil
        if foreground { StopSignals.includeHangUp() }
        for hook in Feature.installed.compactMap(\.beforeUp) where !isNew { try await hook(options.network()) }
        let (network, outcome) = try await start(wishes, isNew: isNew)
        do {
            try await finish(starting: network, outcome, isNew: isNew)
        } catch  where signals != nil {
            // This process stands for the network, so no node may outlive it.
            try await network.folder.down { say($0) }
            throw error
        }
        guard let signals else { return try network.overview() }
        if format.json { sayJSON(try network.overview()) }
        say("the network is running; press Ctrl-C or send SIGTERM to stop it")
        say("stopping: \(await signals.first())")
        try await network.folder.down { say($0) }
        throw Verdict.yes
    }

    /// Refuses to start a local network in the place of the one that the environment selects.
    private func checkOverridingURL() async throws {
        guard place.urlFromEnvironment != nil else { return }
        let view: any NetworkView
        do { view = try await NetworkOptions.parse([]).openForControl() } catch {
            // The variable may name the network that this command is about to start.
            return Console.complain(
                "note: \(NetworkOptions.variable) leads to no running network; starting \(options.folder.path)\n")
        }
        _ = try view.requireLauncher(to: "start the network that \(NetworkOptions.variable) selects", instead: "up")
    }

    /// Reports on the chain, and starts its services and children.
    private func finish(starting network: LocalNetwork, _ outcome: Up.Outcome, isNew: Bool) async throws {
        if let first = network.record.nodes.first { say("dashboard: \(first.url)\n") }
        for line in Reports.nodes(network) { say(line) }
        say("")
        for line in Reports.accounts(network) { say(line) }
        say("")
        let diagnosis: Diagnosis = await network.diagnosis()
        switch outcome {
        case .alreadyRunning:
            say("all nodes are already running. \(network.pastable(diagnosis.text))")
        case .started(let resumed, let height, let startToBlock):
            let seconds = startToBlock.seconds(digits: 2)
            if diagnosis.cause != .fault, diagnosis.cause != .halted {
                say(
                    "\(resumed ? "resumed" : "up"): block \(height) reached every started node \(seconds) s after the "
                        + "first one started")
            } else {
                say("up \(seconds) s after the first node started. \(network.pastable(diagnosis.text))")
            }
        }
        for hook in Feature.installed.compactMap(\.afterUp) { try await hook(network, isNew) }
        try await ChildStarter(executable: try program.path(), deadline: timeout?.duration)
            .start(below: network, report: say)
        try showHowToContinue(with: network, isNew: isNew)
    }

    private func showHowToContinue(with network: LocalNetwork, isNew: Bool) throws {
        let entry: EntryPoint? = try network.entryPoint()
        if let url = entry?.url ?? network.record.nodes.first?.url {
            let chainID: UInt64 = entry?.chainID ?? network.record.chainID
            say("for a wallet: network name Firetower, RPC URL \(url), chain id \(chainID), currency symbol KLAY")
        }
        say("for scripts: \(network.folder.recordPath), \(network.folder.environmentPath)")
        for line in Reports.token(network) { say(line) }
        guard isNew else { return }
        // A lone node has nobody to detect its fault.
        let fault: String =
            network.record.nodes.count > 1 ? ", or \(network.command("inject double-commit --wait 10s"))" : ""
        say("to try next: \(network.command("status"))\(fault)")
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
            if options.child != nil, wishes.manifest?.isChosen(\.basePort) != true {
                wishes.basePort = wishes.basePort ?? 0
            }
            for hook in Feature.installed.compactMap(\.beforeCreate) { wishes = try await hook(wishes, taken, nil) }
            return wishes
        }
        guard let above = options.above else { return try await run(placed(besides: [])) }
        return try await above.placing { try await run(placed(besides: $0)) }
    }
}
