import ArgumentParser
import Configuration
import Testnet

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Shows every node and whether the chain goes on; if not, why, and what to do.")

    @Flag(help: "Print an array with one object for each node; \"chain\" says in each how the chain does.")
    var json = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        let followed = FollowedFolder(options.folder.path)
        if followed.isThere {
            let status = try await followed.status()
            return json ? sayJSON(status.json) : status.lines.forEach { say($0) }
        }
        let network = try options.network()
        let reader = StatusReader(network)
        let statuses = await reader.read()
        reader.close()
        let condition = ChainCondition(statuses, in: ChainSurroundings(network))
        if json {
            let parent = await FamilySurvey.above(network)
            sayJSON(.array(statuses.map { $0.json(in: condition, below: parent) }))
        } else {
            for line in Reports.status(statuses, condition, of: network) { say(line) }
            let economy = await EconomySurvey.lines(of: network)
            for line in economy.isEmpty ? [] : [""] + economy { say(line) }
            for line in await FamilySurvey.lines(of: network) { say(line) }
        }
    }
}

struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Shows new blocks, who signs them, and faults as they are proven, until Ctrl-C.")

    @OptionGroup var options: FolderOptions

    func run() async throws {
        await Watch(try options.network()).run()
    }
}

struct LogsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs", abstract: "Shows the last lines of one node's log, or of every node's.")

    @Argument(help: "A node's name; all nodes without.")
    var node: String?
    @Flag(name: .shortAndLong, help: "Go on printing what is appended, until Ctrl-C.")
    var follow = false
    @Option(name: [.customShort("n"), .long], help: "How many lines of each log.")
    var lines = 40
    @OptionGroup var options: FolderOptions

    func validate() throws {
        guard (0...10_000).contains(lines) else {
            throw ValidationError("--lines: expected 0 to 10000, found \(lines)")
        }
    }

    func run() async throws {
        let logs = try LogFollow(try options.network(), names: node.map { [$0] } ?? [])
        await logs.run(lines: lines, follow: follow)
    }
}

struct StopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "stop", abstract: "Stops one node.")

    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let end = try await network.stop(node)
        guard end != .wasNotRunning else { throw TestnetError.notRunning(node: node.name) }
        say(end.text(node.name))
    }
}

struct StartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Starts one node and waits until it answers.")

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let isStarted = try await start(node, of: network, executable: try program.path())
        guard !isStarted else { return say("\(node.name) answers at \(node.url)") }
        let isPaused = network.process(node).state == .paused
        say("\(node.name) is \(isPaused ? "paused: \(network.command("resume \(node.name)"))" : "running already")")
    }
}

struct RestartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart", abstract: "Stops one node, starts it again and waits until it answers.")

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let executable = try program.path()
        say(try await network.stop(node).text(node.name))
        _ = try await start(node, of: network, executable: executable)
        say("\(node.name) answers at \(node.url)")
    }
}

/// Starts a node, tells of its progress, and says so where it is left starting.
private func start(_ node: NodeRecord, of network: LocalNetwork, executable: String) async throws -> Bool {
    try await leavingRunning(node, of: network) { () throws(TestnetError) in
        try await network.start(node, executable: executable) { say($0) }
    }
}

private func leavingRunning<Value: Sendable>(
    _ node: NodeRecord, of network: LocalNetwork, _ work: @Sendable @escaping () async throws(TestnetError) -> Value
) async throws -> Value {
    do {
        return try await interruptible(work)
    } catch TestnetError.late(let name, let awaited, let after, let log) {
        let stop = Invocation.testnet("stop \(name)", in: network.folder.path)
        say("\(name) was left running, and may still come; to end it: \(stop)")
        throw TestnetError.late(node: name, awaited: awaited, after: after, log: log)
    }
}

struct ResyncCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resync",
        abstract: "Gives one node the chain anew: stops it, deletes its data, starts it.",
        discussion: """
            Its key, configuration and log stay. Another node must be running. A council node does not vote at first, \
            so that it cannot contradict what it signed before; until then the others have to agree without it.
            """)

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let executable = try program.path()
        try await leavingRunning(node, of: network) { () throws(TestnetError) in
            try await network.resync(node, executable: executable) { say($0) }
        }
        say("\(node.name) answers at \(node.url) and fetches the chain from the other nodes")
        if node.role == .council { say("it votes again as soon as that is safe") }
        say("to see how far it is: \(Invocation.testnet("status", in: network.folder.path))")
    }
}

struct KillCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kill", abstract: "Ends one node at once (SIGKILL), as a crash would.")

    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        guard try await network.kill(node) != .wasNotRunning else { throw TestnetError.notRunning(node: node.name) }
        say("\(node.name) killed")
    }
}

struct PauseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Freezes one node (SIGSTOP): alive, connected and silent.")

    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        try network.setPaused(true, node)
        say("\(node.name) paused")
    }
}

struct ResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Lets a paused node go on (SIGCONT).")

    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let wasPaused = network.process(node).state == .paused
        try network.setPaused(false, node)
        say("\(node.name) \(wasPaused ? "resumed" : "was not paused")")
    }
}
