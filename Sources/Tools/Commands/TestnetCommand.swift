import ArgumentParser
import Chain
import ChainClient
import Configuration
import JSON
import Launcher

/// The commands for networks, by their sections in the help.
enum TestnetCommand {
    static let forNetworks: [any ParsableCommand.Type] =
        [
            UpCommand.self, StatusCommand.self, WaitCommand.self, WatchCommand.self, LogsCommand.self,
            TraceCommand.self,
            LoadCommand.self, FundCommand.self, MineCommand.self,
            VoteCommand.self, DownCommand.self, RollbackCommand.self, SnapshotCommand.self,
            RestoreSavepointCommand.self, ResetCommand.self,
            PrepareCommand.self,
        ] + Feature.commands(in: "Network")
    static let forNodes: [any ParsableCommand.Type] =
        [
            AddCommand.self, RemoveCommand.self, StopCommand.self, StartCommand.self, RestartCommand.self,
            KillCommand.self, PauseCommand.self, ResumeCommand.self, ResyncCommand.self,
        ] + Feature.commands(in: "Node")
    static let forFaults: [any ParsableCommand.Type] =
        [
            InjectCommand.self, FaultsCommand.self, ExplainCommand.self, ConflictsCommand.self, RecoverCommand.self,
            PartitionCommand.self,
            DelayCommand.self, SkewCommand.self,
            HealCommand.self,
        ] + Feature.commands(in: "Fault")
    static let forTheLab: [any ParsableCommand.Type] =
        [
            LabCommand.self, RunScenarioCommand.self, DemoCommand.self,
        ] + Feature.commands(in: "Lab")
}

/// Which program the nodes run.
struct ExecutableOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The program that the nodes run, such as another build (default: this program).", valueName: "path"))
    var executable: String?

    func path() throws -> String { try executable ?? ThisProgram.path() }
}

struct DownCommand: ResultCommand, AnyReleaseCommand {
    static let configuration = CommandConfiguration(
        commandName: "down", abstract: "Stop all nodes and keep their data. `up` resumes the same chain.")

    @OptionGroup var options: NetworkOptions
    @OptionGroup var format: FormatOptions

    func result() async throws -> JSONValue {
        let (folder, doing): (NetworkFolder, String) = (options.place.folder, "stop the network")
        try await options.requireOwnNetwork(to: doing, instead: "down")
        if try folder.holdsNetwork() {
            _ = try await options.openForControl().requireLauncher(to: doing, instead: "down")
        }
        try await folder.down { say($0) }
        return ["directory": .string(folder.path), "state": "stopped"]
    }
}

struct ResetCommand: ResultCommand, AnyReleaseCommand {
    static let configuration = CommandConfiguration(
        commandName: "reset", abstract: "Stop all nodes and delete the network.",
        discussion:
            "Saved snapshots and your own files stay in the directory. With --child, first withdraws funds to the parent "
            + "chain for all accounts whose private keys are known to the network.")

    @Flag(
        name: .customLong("force"),
        help: "Do not first withdraw a child chain's funds, or look for nodes that run on copies of the files.")
    var now = false
    @Flag(help: "Also delete the saved snapshots.")
    var snapshots: Bool = false
    @OptionGroup var selection: NetworkOptions
    @OptionGroup var format: FormatOptions

    private var options: FolderOptions { selection.place.withoutSearch }

    func result() async throws -> JSONValue {
        let doing: String = "delete the network"
        try await selection.requireOwnNetwork(to: doing, instead: "reset")
        selection.place.noteSkippedNetwork()
        // A damaged network can be deleted too.
        if let network = try? options.network() {
            try network.folder.requireNoUnmanaged(to: doing, instead: "reset")
            if !now, await network.isSupervised() {
                // Pods and other machines have copies of the files, and would keep running.
                guard await !network.runsOnCopies() else {
                    throw try network.unobserved().location.refusal(to: doing, instead: "reset")
                }
                let view: any NetworkView = try await network.observed()
                guard view.reachableNodes.isEmpty else { throw view.location.refusal(to: doing, instead: "reset") }
                if view.mayRun(view.record.nodes) { try confirmDeletion(of: view) }
            }
        }
        var remainder: String? = NetworkLocation(of: options.folder).supervisorCommand("reset")
        if options.child != nil, !now, try options.folder.holdsNetwork() {
            for hook in Feature.installed.compactMap(\.beforeChildReset).reversed() { try await hook(options.folder) }
        }
        let kept: [String] = try await options.folder.reset(includingSnapshots: snapshots) { say($0) }
        if !Snapshots(options.folder).names().isEmpty {
            say("to delete the snapshots too: \(Invocation.testnet("reset --snapshots", in: options.folder.path))")
        }
        if let above = options.above, NetworkLocation(of: above).supervisor.kind != .launcher {
            try Deployment(above).update()
            // The file no longer has the chain's services, so Compose would not find them by name.
            if NetworkLocation(of: above).supervisor.kind == .compose, let apply = try Deployment(above).applyCommand()
            {
                remainder = apply
            }
        }
        if let remainder { say("if its containers or volumes still exist, delete them with `\(remainder)`") }
        return ["directory": .string(options.folder.path), "state": "deleted", "kept": .texts(kept)]
    }

    /// Scripts call `reset` after deleting their pods, which looks the same from here. So only a person is asked.
    private func confirmDeletion(of network: any NetworkView) throws(TestnetError) {
        Console.complain("warning: no node can be reached, so it is not known whether the nodes are still running\n")
        guard DemoNarrator.isInteractive else { return }
        Console.complain("Delete \(options.folder.path) with their keys? [y/N] ")
        guard ["y", "yes"].contains(readLine()?.lowercased()) else {
            throw .operation(
                "the network was not deleted", reason: "\(network.remedy(for: network.record.nodes)), or pass --force")
        }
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
        throw Verdict.interrupted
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
