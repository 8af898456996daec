import ArgumentParser
import Launcher

/// What `--help` prints.
enum HelpText {
    private static let width: Int = 80
    private static let column: Int = 14

    private static let firstDaily: [(command: any ParsableCommand.Type, summary: String)] = [
        (UpCommand.self, "Start four validators and two rangers, or resume them"),
        (StatusCommand.self, "Show every process, and the health of the network"),
        (LogsCommand.self, "Print the log of a node or a service"),
        (FundCommand.self, "Send KLAY to an account"),
        (TraceCommand.self, "Print the call tree of a transaction"),
        (InjectCommand.self, "Make a node misbehave; try `inject double-commit --wait`"),
        (FaultsCommand.self, "List and explain the faults that rangers have proven"),
        (RecoverCommand.self, "Roll back an invalid block or a fork"),
    ]
    private static let lastDaily: [(command: any ParsableCommand.Type, summary: String)] = [
        (DemoCommand.self, "Run a guided demo"),
        (DownCommand.self, "Stop the network and keep its data"),
        (ResetCommand.self, "Stop the network and delete its data"),
    ]

    private static var daily: [(command: any ParsableCommand.Type, summary: String)] {
        firstDaily + Feature.replacedTools + lastDaily
    }

    /// One screen: the daily commands, and the names of the others.
    static var overview: String {
        "\(RootCommand.configuration.abstract)\n\nUSAGE: \(Invocation.name) <command> [options]\n\n\(commands)"
    }

    /// The program's commands in their groups.
    static var commands: String {
        let root: CommandConfiguration = RootCommand.configuration
        var lines: [String] = ["DAILY COMMANDS:"]
        lines += daily.map { row($0.command._commandName, [$0.summary]) } + ["", "MORE COMMANDS:"]
        var features: [String] = []
        for group in root.groupedSubcommands {
            let names: [String] = group.subcommands.filter { command in
                command.configuration.shouldDisplay && !daily.contains { $0.command == command }
            }.map { $0._commandName }
            if RootCommand.featureGroups.contains(where: { $0.name == group.name }) {
                features += names
            } else {
                lines.append(row(group.name, names))
            }
        }
        lines.insert(row("Features", features), at: lines.count - 1)
        lines += ["", "`\(Invocation.name) help all` describes them all, and `\(Invocation.name) help COMMAND` one."]
        return lines.joined(separator: "\n")
    }

    private static func row(_ title: String, _ items: [String]) -> String {
        var lines: [String] = [
            "  " + title + String(repeating: " ", count: max(1, column - 2 - title.count)) + (items.first ?? "")
        ]
        for item in items.dropFirst() {
            let last: String = lines.removeLast() + ","
            lines +=
                last.count + item.count + 2 <= width
                ? ["\(last) \(item)"] : [last, String(repeating: " ", count: column) + item]
        }
        return lines.joined(separator: "\n")
    }
}
