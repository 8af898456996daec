import Launcher

/// Points from a command line that people often try, and that the parser has refused, to the form that works.
enum UsageHint {
    /// Commands that people take for faults of `inject`.
    static let disturbances: [String] = ["partition", "kill", "stop", "pause", "delay", "skew"]

    /// The parser's message, with the hint in place of its guess at a misspelled option.
    static func added(to message: String, about arguments: [String]) -> String {
        let first: Substring = message.prefix { $0 != "\n" }
        guard let command = arguments.first, let hint = hint(for: command, Array(arguments.dropFirst()), error: first)
        else {
            return message
        }
        let error: Substring = first.firstRange(of: ". Did you mean").map { first[..<$0.lowerBound] } ?? first
        return "\(error)\nHint:  \(hint)\(message.dropFirst(first.count))"
    }

    private static func hint(for command: String, _ words: [String], error: Substring) -> String? {
        func code(_ line: String) -> String { "`\(Invocation.testnet(line))`" }
        func refuses(_ names: String...) -> Bool { names.contains { error.contains("Unknown option '\($0)'") } }
        let names: [String] = Array(words.prefix { !$0.hasPrefix("-") })
        let hasExtra: Bool = error.lowercased().contains("unexpected argument") && !names.isEmpty
        let isIncomplete: Bool = error.contains("Missing expected argument")
        switch command {
        case "up" where refuses("--port", "-p"):
            return "Use --base-port. The first node serves JSON-RPC there, and each further node on the next port."
        case "up" where refuses("--nodes", "-n") || (hasExtra && Int(names[0]) != nil):
            return "Set the numbers of nodes with --validators and --rangers, as in \(code("up --validators 7"))."
        case "up" where refuses("--host"):
            return "To listen on another address, pass a file such as {\"rpcHost\": \"0.0.0.0\"} to --manifest."
        case "up" where refuses("--config"), "prepare" where refuses("--config"):
            return "Use --manifest for a network's settings, as in \(code("\(command) --manifest manifest.json"))."
        case "logs" where refuses("--tail"):
            return "Use --lines, as in \(code("logs --lines 100")), or --follow."
        case "inject" where names.first.map(disturbances.contains) == true:
            return "That is a command of its own: \(code(words.joined(separator: " ")))."
        case "up" where refuses("-b"):
            return "Use --block-time, as in \(code("up --block-time 2s"))."
        case "up" where hasExtra:
            return "This command starts the whole network. To start one node, run \(code("start \(names[0])"))."
        case "down" where hasExtra:
            return "This command stops the whole network. To stop one node, run \(code("stop \(names[0])"))."
        case "start" where isIncomplete:
            return "To start the whole network, run \(code("up"))."
        case "stop" where isIncomplete, "kill" where isIncomplete:
            return "To stop the whole network, run \(code("down"))."
        case "restart" where isIncomplete:
            return "To restart the whole network, run \(code("down")) and then \(code("up"))."
        case _ where hasExtra && ["start", "stop", "restart", "kill", "pause", "resume", "resync"].contains(command):
            return "Run it once for each node: \(names.map { code("\(command) \($0)") }.joined(separator: ", "))."
        case "run" where isIncomplete || refuses("--role"):
            return "A node's config.json sets its role. \(code("prepare --dir net")) writes one for each node, "
                + "such as net/cn1/config.json for a validator and net/rn1/config.json for a ranger."
        case "demo" where names == ["faults"]:
            return "That demo runs in the dashboard, whose URL \(code("up")) prints. In a terminal, try "
                + "\(code("inject wrong-state-root --wait 10s"))."
        default:
            return nil
        }
    }
}
