import ArgumentParser
import Configuration
import FaultCatalog
import Launcher
import Misconduct
import Scenarios

struct CompletionsCommand: ParsableCommand {
    static let configuration: CommandConfiguration = CommandConfiguration(
        commandName: "completions", abstract: "Print a shell's completion script for commands, nodes and faults.",
        discussion: "For bash, add this line to ~/.bashrc: source <(firetower completions bash)")

    @Argument(help: "bash, zsh or fish.", completion: .list(CompletionShell.allCases.map(\.rawValue)))
    var shell: String

    func run() throws {
        guard let known = CompletionShell(rawValue: shell.lowercased()) else {
            throw ValidationError("expected bash, zsh or fish, found \(shell)")
        }
        say(RootCommand.completionScript(for: known))
    }
}

extension CompletionKind {
    static var faults: CompletionKind {
        .list(FaultKind.builtIn.map(\.rawValue) + FaultFile.shipped.map(\.name) + ["random"])
    }

    /// The nodes and services of the network that the command line selects. Without one, there is nothing to offer.
    static var processes: CompletionKind {
        .custom { words, _, _ in
            let place: [String] = zip(words, words.dropFirst()).filter { ["--dir", "--child"].contains($0.0) }.flatMap {
                [$0, $1]
            }
            return ((try? FolderOptions.parse(place).network().processes()) ?? []).map(\.name)
        }
    }
}
