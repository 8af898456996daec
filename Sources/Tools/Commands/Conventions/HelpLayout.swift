import Launcher

/// Rearranges the help of a long command, so that it starts with what most people need.
///
/// The argument parser can group options only by the types that declare them, which several commands share.
struct HelpLayout {
    /// The names of the options are separated by spaces.
    private typealias Section = (title: String, options: String)

    private let command: String
    private let sections: [Section]

    /// An option that is not named here keeps the parser's section, after these.
    private static let sectionsByCommand: [String: [Section]] = [
        "up": [
            ("COMMON OPTIONS", "validators rangers block-time base-port dir manifest like"),
            ("ACCOUNTS", "accounts balance mnemonic locked"),
            ("CHAIN", "chain-id gas-limit hardfork economy"),
            ("CHILD CHAINS AND SHARDS", "child parent children reward-token shards"),
            ("STORAGE", "prune-history blob-retention"),
        ],
        "prepare": [
            ("COMMON OPTIONS", "validators rangers dir manifest"),
            ("CONTAINERS", "compose kubernetes containers image namespace managed-by"),
            ("ACCOUNTS", "accounts balance mnemonic"),
            ("CHAIN", "chain-id gas-limit hardfork shards child"),
        ],
        "anvil": [
            ("COMMON OPTIONS", "port host block-time chain-id hardfork validators rangers like quiet"),
            (
                "ACCOUNTS",
                "accounts balance mnemonic mnemonic-random mnemonic-seed-unsafe derivation-path fund-accounts "
                    + "auto-impersonate"
            ),
            ("MINING", "no-mining mixed-mining order max-transactions transaction-coalescing-window slots-in-an-epoch"),
            (
                "STATE",
                "init timestamp number state load-state dump-state state-interval preserve-historical-states "
                    + "prune-history transaction-block-keeper"
            ),
            (
                "FEES AND LIMITS",
                "gas-limit gas-price block-base-fee-per-gas disable-min-priority-fee disable-block-gas-limit "
                    + "enable-tx-gas-limit code-size-limit disable-code-size-limit disable-pool-balance-checks"
            ),
            ("FORK", "timeout"),
        ],
        "inject": [
            ("COMMON OPTIONS", "list wait require node level status cancel"),
            ("TIMING AND VARIANTS", "height round repeat seed account"),
            ("CUSTOM FAULTS", "file set dry-run print"),
        ],
        "simulate": [
            ("COMMON OPTIONS", "seed seeds blocks scenario shrink trace"),
            ("FAULTS", "honest collusion mutate file set"),
            ("FEATURES", "child-chains court channels plasma shards coordination combined feature"),
        ],
        "run": [],
    ]

    /// Returns `text` unchanged unless it is the help of one of the long commands.
    static func arranged(_ text: String, for arguments: [String]) -> String {
        guard text.hasPrefix("OVERVIEW:"), let command = arguments.first(where: { $0 != "help" }),
            let sections = sectionsByCommand[command]
        else { return text }
        return HelpLayout(command: command, sections: sections)
            .arranged(text, isFull: arguments.contains("--all") || arguments.contains("--help-hidden"))
    }

    private func arranged(_ help: String, isFull: Bool) -> String {
        let paragraphs: [[Substring]] = help.split(separator: "\n\n").map { $0.split(separator: "\n") }
        guard let usage = paragraphs.firstIndex(where: { $0.first?.hasPrefix("USAGE:") == true }) else { return help }
        var opening: [[Substring]] = [paragraphs[0]]
        var entries: [HelpEntry] = []
        for lines in paragraphs[usage...] {
            if lines.count > 1, lines[0].hasSuffix(":"), lines[1].hasPrefix("  -") {
                entries += HelpEntry.all(in: lines)
            } else {
                opening.append(lines)
            }
        }
        let pointer: String = "`\(Invocation.name) help \(command) --all` also lists the node limits."
        let notes: [String] = paragraphs[1..<usage].map { lines in
            !isFull && lines.first?.hasPrefix("Node limits") == true ? pointer : lines.joined(separator: "\n")
        }
        let start: [String] = opening.map { $0.joined(separator: "\n") }
        return (start + grouped(entries) + notes).joined(separator: "\n\n")
    }

    /// One paragraph for each section.
    private func grouped(_ entries: [HelpEntry]) -> [String] {
        var remaining: [HelpEntry] = entries
        var paragraphs: [String] = []
        let parserSections: [Section] = entries.map { ($0.section, "") }
        for (title, options) in sections + parserSections {
            var members: [HelpEntry] = remaining.filter { $0.section == title }
            for name in options.split(separator: " ") { members += remaining.filter { $0.name == "--\(name)" } }
            guard !members.isEmpty else { continue }
            remaining.removeAll { members.contains($0) }
            let heading: String = title == "OPTIONS" && !sections.isEmpty ? "OTHER OPTIONS" : title
            paragraphs.append("\(heading):\n" + members.map(\.text).joined(separator: "\n"))
        }
        return paragraphs
    }
}

/// One option with its description, as the argument parser prints it.
private struct HelpEntry: Equatable {
    let section: String
    var text: String

    var name: Substring? { text.split { $0.isWhitespace || $0 == "," }.first { $0.hasPrefix("--") } }

    /// - Parameter lines: The heading of a section, followed by its options.
    static func all(in lines: [Substring]) -> [HelpEntry] {
        var entries: [HelpEntry] = []
        for line in lines.dropFirst() {
            if entries.isEmpty || line.hasPrefix("  -") {
                entries.append(HelpEntry(section: String(lines[0].dropLast()), text: String(line)))
            } else {
                entries[entries.count - 1].text += "\n\(line)"
            }
        }
        return entries
    }
}
