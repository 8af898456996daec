package import ArgumentParser
import ChainClient
import EmbeddedFiles
import JSON
import Launcher
import NodeHost
import Primitives

/// `firetower`, which is built as `node`: one binary for every process of a network and for every tool around it.

package struct RootCommand: AsyncParsableCommand {
    package static let configuration = CommandConfiguration(
        commandName: Invocation.name,
        abstract: "Firetower: a local blockchain test network with fault injection.",
        discussion: """
            To get started:
              \(Invocation.testnet("up"))
                Start four validators, and two rangers that verify their blocks.
              \(Invocation.testnet("inject double-commit --wait 10s"))
                Make a validator sign two blocks, and see which nodes detect it.
              \(Invocation.testnet("reset"))
                Stop the network and delete its data.
            """,
        version: fullVersion,
        groupedSubcommands: coreGroups + featureGroups + [otherGroup])

    /// The commit is SemVer build metadata, so that the whole still parses as a version: `1.2.3+5d1ee48c`.
    package static let fullVersion: String = Release.version + (embeddedCommit().map { "+\($0)" } ?? "")

    private static var coreGroups: [CommandGroup] {
        [
            CommandGroup(
                name: "Network", subcommands: TestnetCommand.forNetworks + Feature.replacedTools.map { $0.command }),
            CommandGroup(name: "Node", subcommands: TestnetCommand.forNodes),
            CommandGroup(name: "Fault", subcommands: TestnetCommand.forFaults + [VerifyFaultCommand.self]),
            CommandGroup(name: "Lab", subcommands: TestnetCommand.forTheLab + [SimulateCommand.self]),
        ]
    }

    /// The sections that features start, in the order of the feature list.
    static var featureGroups: [CommandGroup] {
        var names = Set((coreGroups + [otherGroup]).map(\.name))
        return Feature.installed.flatMap(\.commands).map(\.section).filter { names.insert($0).inserted }
            .map { CommandGroup(name: $0, subcommands: Feature.commands(in: $0)) }
    }

    private static var otherGroup: CommandGroup {
        CommandGroup(
            name: "Other",
            subcommands: [
                ExampleCommand.self, CompletionsCommand.self, RunCommand.self, ContinueCommand.self, ReadyCommand.self,
                ImportCommand.self,
                FollowCommand.self, RemoveAfterCommand.self,
            ] + Feature.commands(in: "Other") + [BenchCommand.self])
    }

    package init() {}

    package static func main(features: [Feature]) async {
        Feature.install(features)
        var arguments = Array(CommandLine.arguments.dropFirst())
        let name: String = CommandLine.arguments.first?.split(separator: "/").last.map(String.init) ?? ""
        let isTool: Bool = Feature.replacedTools.contains { $0.command._commandName == name }
        // A copy of the program with that name still has to run its nodes, so other commands stay available.
        if isTool, arguments.first?.hasPrefix("-") ?? true { arguments.insert(name, at: 0) }
        Invocation.begin(isTool ? (try? ThisProgram.path()) : CommandLine.arguments.first)
        OpenFiles.raiseLimit()
        do {
            if try await runHelperProcess(arguments) { return }
            if [[], ["help"], ["--help"], ["-h"]].contains(arguments) {
                say(HelpText.overview)
            } else {
                let words: [String] =
                    arguments == ["help", "all"] ? ["--help"] : try CommandPath.resolve(arguments, from: Self.self)
                try ValueHint.checkWait(in: words)
                let command: any ParsableCommand = try await asyncParseAsRoot(words)
                let code: Int32 = try await exitCode(running: command, words)
                if code != 0 { throw ExitCode(code) }
            }
            if Console.hasLostOutput { throw ExitCode.failure }
        } catch let unknown as UnknownCommand {
            Console.complain(ArgumentSecrets(arguments).redacting("Error: \(unknown)\n"))
            exit(withError: ExitCode.validationFailure)
        } catch {
            let (text, code) = (fullMessage(for: error), exitCode(for: error))
            // Help is what was asked for; all else is a complaint.
            if !text.isEmpty {
                let complaint: String = UsageHint.added(
                    to: ValueHint.added(to: text, about: arguments), about: arguments)
                code.isSuccess
                    ? Console.print(HelpLayout.arranged(text, for: arguments))
                    : Console.complain(shortened(ArgumentSecrets(arguments).redacting(complaint)) + "\n")
            }
            exit(withError: code.isSuccess && Console.hasLostOutput ? ExitCode.failure : code)
        }
    }

    /// Runs the command lines with which a launcher starts its processes, and returns false for any other. Building the
    /// command tree would be a sixth of a node's start.
    private static func runHelperProcess(_ arguments: [String]) async throws -> Bool {
        do {
            try LaunchHandshake.awaitLauncher()
            if arguments.count == 3, arguments.starts(with: ["run", "--config"]), arguments[2].hasPrefix("/") {
                try await RunCommand.run(configuredBy: arguments[2])
            } else if arguments.count == 5, arguments[0] == Watchdog.command, let id = Int32(arguments[1]),
                let ending = TemporaryNetwork.Ending(rawValue: arguments[3])
            {
                try await Watchdog.run(
                    after: ProcessIdentity(id: id, started: arguments[2]), ending, NetworkFolder(arguments[4]))
            } else {
                return false
            }
        } catch {
            throw ExitCode(exitCode(of: try verdict(after: error, isCheck: false)))
        }
        return true
    }

    /// Runs a command, and reports its failure.
    ///
    /// - Throws: What the argument parser reports itself: a usage error, or a request for help.
    static func exitCode(running command: sending any ParsableCommand, _ words: [String]) async throws -> Int32 {
        let isCheck: Bool = (command as? any CheckCommand)?.isCheck == true
        let isAction: Bool = command is any ActionCommand
        if isAction {
            Submissions.begin(repairsChain: command is RecoverCommand || command is RollbackCommand)
            ActionOutput.begin()
        }
        var verdict: Verdict = .yes
        do {
            if let lenient = command as? any AnyReleaseCommand {
                try await lenient.runOnAnyRelease()
            } else if var asynchronous = command as? any AsyncParsableCommand {
                try await asynchronous.run()
            } else {
                var synchronous = command
                try synchronous.run()
            }
        } catch {
            verdict = try Self.verdict(after: error, isCheck: isCheck)
        }
        if isAction, verdict.kind == .yes || (verdict.kind == .no && isCheck) {
            do { try await Submissions.confirmInvolvedChains() } catch {
                verdict = try Self.verdict(after: error, isCheck: isCheck)
            }
        }
        let held: JSONValue? = isAction ? ActionOutput.end() : nil
        if verdict.kind == .unknown {
            reportUnknown(verdict.document ?? held, asJSON: words.prefix { $0 != "--" }.contains("--json"))
        } else if let held {
            sayJSON(held)
        }
        // Exit code 1 would say that the check has failed, or that the action is safe to repeat.
        if verdict.kind == .yes, Console.hasLostOutput, isCheck || isAction { verdict = .unknown }
        return exitCode(of: verdict)
    }

    private static func exitCode(of verdict: Verdict) -> Int32 {
        switch verdict.kind {
        case .yes: 0
        case .no: 1
        case .unknown: 2
        case .interrupted: 128 + StopSignals.last
        case .passedOn(let code): code
        }
    }

    /// Prints the error here, because the argument parser prints unknown errors as Swift values.
    private static func verdict(after error: any Error, isCheck: Bool) throws -> Verdict {
        if let verdict = error as? Verdict { return verdict }
        guard exitCode(for: error) == .failure else { throw error }
        let text: String = ArgumentSecrets(CommandLine.arguments).redacting("Error: \(error.readableDescription)\n")
        Console.complain(shortened(text))
        return isCheck || Submissions.outstanding != nil ? .unknown : .no
    }

    private static func reportUnknown(_ document: JSONValue?, asJSON: Bool) {
        var fields: [String: JSONValue] = ["outcome": "unknown"]
        if let entry = Submissions.outstanding {
            Console.complain("The outcome is unknown. \(entry.advice)\n")
            fields["id"] = .string(entry.id)
        }
        guard asJSON, document != nil || fields["id"] != nil else { return }
        sayJSON(JSONValue.object(document?.object ?? .init()).setting(fields))
    }

    private static let errorBytesMax: Int = 16_000

    /// An error may quote a value of any length from a file.
    private static func shortened(_ text: String) -> String {
        guard text.utf8.count > errorBytesMax else { return text }
        return [text.utf8.prefix(errorBytesMax / 2), text.utf8.suffix(errorBytesMax / 2)]
            .map { String(decoding: $0, as: UTF8.self) }.joined(separator: " … ")
    }
}

/// A command that also works on a network of another release, and does not migrate its directory.
protocol AnyReleaseCommand: AsyncParsableCommand {}

extension AnyReleaseCommand {
    @concurrent fileprivate func runOnAnyRelease() async throws {
        try await Release.acceptingAny { @concurrent in
            var command: Self = self
            try await command.run()
        }
    }
}
