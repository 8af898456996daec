import ArgumentParser
import ChainRPC
import Configuration
import Health
import JSON
import Launcher
import NodeAPI

struct LogsCommand: AnyReleaseCommand {
    static let configuration = CommandConfiguration(
        commandName: "logs", abstract: "Print the last lines of the logs of nodes and services.")

    @Argument(help: "A node or a service, such as cn1, router or alice (default: all).", completion: .processes)
    var node: String?
    @Flag(name: .shortAndLong, help: "Keep printing new lines until Ctrl-C.")
    var follow = false
    @Option(name: [.customShort("n"), .long], help: "The number of lines to print from each log, up to 10,000.")
    var lines = 40
    @OptionGroup var options: NetworkOptions

    func validate() throws {
        guard (0...10_000).contains(lines) else {
            throw ValidationError("--lines: expected 0 to 10,000, found \(lines)")
        }
    }

    func run() async throws {
        let view: any NetworkView = try await options.openForControl()
        let names: [String] = try node.map(view.processNames(matching:)) ?? []
        let words: String = (["logs"] + names + (follow ? ["--follow"] : [])).joined(separator: " ")
        // A launcher in a container writes its logs to the shared directory.
        let written: LocalNetwork? = view.local?.launched.flatMap { local in
            local.record.nodes.contains { System.exists(local.folder.logPath(of: $0.name)) } ? local : nil
        }
        let network: LocalNetwork = try written ?? view.requireLauncher(to: "show the logs", instead: words)
        if view.launched == nil {
            warn("the nodes run under a supervisor, which may have newer lines than these files")
        }
        let shown: [NetworkProcess] = try names.isEmpty ? network.processes() : names.map(network.process(named:))
        let logs: LogFollow = .init(network, of: shown.map(\.process))
        await logs.run(lines: lines, follow: follow)
    }
}

struct StopCommand: ResultCommand {
    static let configuration = CommandConfiguration(commandName: "stop", abstract: "Stop a node or a service.")

    @OptionGroup var target: ProcessOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (network, node) = try await target.resolve(to: "stop")
        let end = try await network.stop(node.process)
        guard end != .wasNotRunning else { throw TestnetError.notRunning(node: node.name) }
        say(end.text(node.name))
        return node.json
    }
}

struct StartCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "start", abstract: "Start a node or a service, and wait until it has caught up.")

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: ProcessOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (network, node) = try await target.resolve(to: "start")
        guard node.process.state != .stopped else {
            return try await start(node, of: network, executable: program.path())
        }
        let isPaused = node.process.state == .paused
        say(
            "\(node.name) is "
                + (isPaused ? "paused; resume it with \(network.command("resume \(node.name)"))" : "already running"))
        return node.json
    }
}

struct RestartCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "restart", abstract: "Restart a node or a service, and wait until it has caught up.")

    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: ProcessOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (network, node) = try await target.resolve(to: "restart")
        let executable = try program.path()
        say(try await network.stop(node.process).text(node.name))
        return try await start(node, of: network, executable: executable)
    }
}

private func start(_ target: NetworkProcess, of network: LocalNetwork, executable: String) async throws -> JSONValue {
    let progress: Task<Void, Never> = network.showSyncProgress()
    defer { progress.cancel() }
    try await leavingRunning(in: network) { try await target.start(executable) }
    // A service may have moved to another port.
    let started: NetworkProcess = try network.process(named: target.name)
    say("\(target.name) is listening at \(started.url ?? "-")")
    return started.json
}

private func leavingRunning(in network: LocalNetwork, _ work: @Sendable @escaping () async throws -> Void) async throws
{
    do {
        return try await interruptible(work)
    } catch TestnetError.late(let name, let awaited, let after, let log) {
        let stop = Invocation.testnet("stop \(name)", in: network.folder.path)
        say("\(name) is still running and may become ready later; to stop it: \(stop)")
        throw TestnetError.late(node: name, awaited: awaited, after: after, log: log)
    }
}

struct ResyncCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "resync",
        abstract: "Delete a node's data and sync the chain again from its peers.",
        discussion: """
            Stops the node, deletes its data and starts it again. Its key, configuration and log are kept. At least \
            one other node must be running, and another node must have its last valid block. A resynced validator \
            does not vote at first, so that it cannot contradict its earlier votes. During that time the other \
            validators must reach a quorum without it.
            """)

    /// A longer sync continues after the command has ended.
    private static let shortSyncTime: Duration = .seconds(3)

    @Flag(help: "Also delete blocks that no other node has.")
    var force: Bool = false
    @OptionGroup var program: ExecutableOptions
    @OptionGroup var target: ProcessOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (network, process) = try await target.resolve(to: "resync")
        let node: NodeRecord = try network.record.node(target.node)
        let executable = try program.path()
        let search: LocalNetwork.CopySearch = { [force] network, node throws(TestnetError) in
            if force { return await ChainCopies.others(in: network, than: node) }
            return try await ChainCopies.requireCopy(in: network, of: node)
        }
        try await leavingRunning(in: network) {
            try await network.resync(node, after: search, executable: executable) { say($0) }
        }
        // Only a node that has the chain can report whether it votes.
        let hasChain: Bool = await network.catchesUp(node, within: Self.shortSyncTime)
        say("\(node.name) is listening at \(node.url) and \(hasChain ? "has synced" : "syncing") from its peers")
        if !hasChain { for line in await network.syncProgress() { say(line) } }
        if node.role == .council { say("it will resume voting as soon as that is safe") }
        say("to see its progress: \(Invocation.testnet("status", in: network.folder.path))")
        return process.json
    }
}

struct KillCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "kill", abstract: "Kill a node or a service (SIGKILL) to simulate a crash.")

    @OptionGroup var target: ProcessOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (network, node) = try await target.resolve(to: "kill")
        guard try await network.kill(node.process) != .wasNotRunning else {
            throw TestnetError.notRunning(node: node.name)
        }
        say("\(node.name) killed")
        return node.json
    }
}

struct PauseCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "pause",
        abstract: "Pause a node or a service (SIGSTOP). It keeps its connections but does not respond.")

    @OptionGroup var target: ProcessOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let node: NetworkProcess = try await target.resolve(to: "pause").target
        try await node.process.setPaused(true)
        say("\(node.name) paused")
        return node.json
    }
}

struct ResumeCommand: ResultCommand {
    static let configuration = CommandConfiguration(
        commandName: "resume", abstract: "Resume a paused node or service (SIGCONT) and wait until it has caught up.")

    @OptionGroup var target: ProcessOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (network, node) = try await target.resolve(to: "resume")
        let progress: Task<Void, Never> = network.showSyncProgress()
        defer { progress.cancel() }
        let wasPaused = node.process.state == .paused
        try await interruptible { () throws(TestnetError) in try await network.resume(node) }
        say("\(node.name) \(wasPaused ? "resumed" : "was not paused")")
        return node.json
    }
}
