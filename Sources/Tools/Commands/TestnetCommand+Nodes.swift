import ArgumentParser
import ChainRPC
import Configuration
import Health
import JSON
import Launcher

struct StatusCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "status",
        abstract: "Show the state of every node and the health of the network, with advice for each problem.")

    @Flag(
        help: "Print a JSON array with one object per node. The fields \"chain\" and \"health\" describe the network.")
    var json = false
    @Flag(
        help: ArgumentHelp(
            "Exit with 1 if a health check finds a problem or `follow` has a finding, and with 2 if a check could not "
                + "run, or `follow` is blocked or could not verify everything."))
    var check = false
    @OptionGroup var options: FolderOptions

    func run() async throws {
        let followed = FollowedFolder(options.folder.path)
        if followed.isThere {
            let status = try await followed.status()
            json ? sayJSON(status.json) : status.lines.forEach { say($0) }
            if check, status.exitCode != 0 { throw ExitCode(status.exitCode) }
            return
        }
        let network = try options.network()
        let health = check ? await NetworkHealth.settled(of: network) : await NetworkHealth(of: network)
        let (statuses, condition) = (health.statuses, health.condition)
        if json {
            var fields = ["health": health.report.json]
            for hook in Feature.installed.compactMap(\.statusFields) { fields.merge(await hook(network)) { $1 } }
            sayJSON(.array(statuses.map { $0.json(in: condition, adding: fields) }))
        } else {
            for line in Reports.status(statuses, condition, of: network) { say(line) }
            for hook in Feature.installed.compactMap(\.statusLines) {
                for line in await hook(network) { say(line) }
            }
            for line in health.lines { say(line) }
        }
        if check, health.exitCode != 0 { throw ExitCode(health.exitCode) }
    }
}

struct WatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch",
        abstract: "Show new blocks, their signers, proven faults and console.log lines as they arrive, until Ctrl-C.")

    @OptionGroup var options: FolderOptions

    func run() async throws {
        await Watch(try options.network()).run()
    }
}

struct LogsCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs", abstract: "Print the last lines of the nodes' logs.")

    @Argument(help: "The name of a node (default: all nodes).")
    var node: String?
    @Flag(name: .shortAndLong, help: "Keep printing new lines until Ctrl-C.")
    var follow = false
    @Option(name: [.customShort("n"), .long], help: "The number of lines to print from each log.")
    var lines = 40
    @OptionGroup var options: FolderOptions

    func validate() throws {
        guard (0...10_000).contains(lines) else {
            throw ValidationError("--lines: expected 0 to 10,000, found \(lines)")
        }
    }

    func run() async throws {
        let logs = try LogFollow(try options.network(), names: node.map { [$0] } ?? [])
        await logs.run(lines: lines, follow: follow)
    }
}

struct StopCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(commandName: "stop", abstract: "Stop a node.")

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
        commandName: "start", abstract: "Start a node and wait until it has caught up.")

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let isStarted = try await start(node, of: network, executable: try program.path())
        guard !isStarted else { return say("\(node.name) is listening at \(node.url)") }
        let isPaused = network.process(node).state == .paused
        say(
            "\(node.name) is "
                + (isPaused ? "paused; resume it with \(network.command("resume \(node.name)"))" : "already running"))
    }
}

struct RestartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart", abstract: "Restart a node and wait until it has caught up.")

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let executable = try program.path()
        say(try await network.stop(node).text(node.name))
        _ = try await start(node, of: network, executable: executable)
        say("\(node.name) is listening at \(node.url)")
    }
}

/// Starts a node, tells of its progress, and says so where it is left starting.
private func start(_ node: NodeRecord, of network: LocalNetwork, executable: String) async throws -> Bool {
    try await leavingRunning(node, of: network) { () throws(TestnetError) in
        let isStarted: Bool = try await network.start(node, executable: executable) { say($0) }
        if isStarted { try await network.barrier(through: node) }
        return isStarted
    }
}

private func leavingRunning<Value: Sendable>(
    _ node: NodeRecord, of network: LocalNetwork, _ work: @Sendable @escaping () async throws(TestnetError) -> Value
) async throws -> Value {
    do {
        return try await interruptible(work)
    } catch TestnetError.late(let name, let awaited, let after, let log) {
        let stop = Invocation.testnet("stop \(name)", in: network.folder.path)
        say("\(name) is still running and may become ready later; to stop it: \(stop)")
        throw TestnetError.late(node: name, awaited: awaited, after: after, log: log)
    }
}

struct ResyncCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resync",
        abstract: "Delete a node's data and sync the chain again from its peers.",
        discussion: """
            Stops the node, deletes its data and starts it again. Its key, configuration and log are kept. At least \
            one other node must be running. A resynced validator does not vote at first, so that it cannot contradict \
            its earlier votes. During that time the other validators must reach a quorum without it.
            """)

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let executable = try program.path()
        try await leavingRunning(node, of: network) { () throws(TestnetError) in
            try await network.resync(node, executable: executable) { say($0) }
        }
        say("\(node.name) is listening at \(node.url) and syncing from its peers")
        if node.role == .council { say("it will resume voting as soon as that is safe") }
        say("to see its progress: \(Invocation.testnet("status", in: network.folder.path))")
    }
}

struct KillCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "kill", abstract: "Kill a node (SIGKILL) to simulate a crash.")

    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        guard try await network.kill(node) != .wasNotRunning else { throw TestnetError.notRunning(node: node.name) }
        say("\(node.name) killed")
    }
}

struct PauseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause", abstract: "Pause a node (SIGSTOP). It keeps its connections but does not respond.")

    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        try network.setPaused(true, node)
        say("\(node.name) paused")
    }
}

struct ResumeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Resume a paused node (SIGCONT) and wait until it has caught up.")

    @OptionGroup var target: NodeOptions

    func run() async throws {
        let (network, node) = try target.resolve()
        let wasPaused = network.process(node).state == .paused
        try await interruptible { () throws(TestnetError) in
            try await network.resume(node)
            try await network.barrier(through: node)
        }
        say("\(node.name) \(wasPaused ? "resumed" : "was not paused")")
    }
}
