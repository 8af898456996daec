import EthRPC
import NodeAPI
import RPCServer

/// testnet_network and testnet_command: the other nodes, and what can be done to them.
///
/// - Parameter isCommanding: Whether the manifest allows faults on purpose.
func networkMethods(_ network: any NetworkService, commanding isCommanding: Bool) -> [RPCMethod] {
    let accepted = AcceptedCommands(features: network.featureCommands)
    let state: RPCMethod = .asking(TestnetAPI.network) {
        var overview: NetworkOverview = .init()
        (overview.nodes, overview.links, overview.commands) = await (
            network.nodes(), network.links(), accepted.names.filter(network.supports)
        )
        if isCommanding { overview.canCommand = await network.canRun() }
        return overview
    }
    let command: RPCMethod = .asking(TestnetAPI.command(accepting: accepted.summary)) { words throws(RPCError) in
        if let objection = accepted.objection(to: words) { throw .invalidArgument(0, objection) }
        let outcome: NetworkOutcome = try await network.run(words).orRPCError()
        return NetworkOutcome(exitCode: outcome.exitCode, text: publicOutput(outcome.text, of: words[0]))
    }
    return isCommanding ? [state, command] : [state]
}

/// The commands that change a running network and nothing else.
private struct AcceptedCommands: Sendable {
    /// These take any names, and `options`.
    private static let freeForm: [String] = [
        "inject", "partition", "delay", "heal", "pause", "resume", "kill", "stop", "start", "load",
    ]
    /// Other options name files, programs or other networks.
    private static let options: [String] = [
        "--node", "--account", "--height", "--level", "--round", "--seed", "--jitter", "--tps", "--kind", "--duration",
        "--set", "--colluders",
        "--json", "--repeat", "--cancel",
    ]
    private static let wordsMax: Int = 256

    /// The only forms in which each other command is accepted. An argument in capitals is any name.
    private let fixedForms: [[String]]
    let names: [String]
    let summary: String

    init(features: [String]) {
        let lines: [String] =
            [
                "add validator NODE", "up --child NAME", "recover --prefer NODE",
                "recover --prefer NODE --keep-validators",
            ] + features
        fixedForms = lines.map { line in line.split(separator: " ").map { String($0) } }
        var names: [String] = Self.freeForm
        for form in fixedForms where !names.contains(form[0]) { names.append(form[0]) }
        self.names = names
        summary = (Self.freeForm + lines.map { "`\($0)`" }).joined(separator: ", ")
    }

    /// Returns nil if the command is accepted.
    func objection(to words: [String]) -> String? {
        guard (1...Self.wordsMax).contains(words.count) else {
            return "expected an array of 1 to \(Self.wordsMax) strings"
        }
        guard names.contains(words[0]) else {
            return "the command must be one of \(names.joined(separator: ", "))"
        }
        let forms: [[String]] = fixedForms.filter { $0[0] == words[0] }
        if !forms.isEmpty {
            guard forms.contains(where: { fits(words, $0) }) else {
                return "expected the form \(forms.map { $0.joined(separator: " ") }.joined(separator: " or "))"
            }
        } else if words.contains(where: { $0.hasPrefix("-") && !Self.options.contains($0) }) {
            return "unsupported option: expected one of \(Self.options.joined(separator: ", "))"
        }
        return nil
    }
}

private func fits(_ words: [String], _ form: [String]) -> Bool {
    guard words.count == form.count else { return false }
    for (word, expected) in zip(words, form) {
        let isName = expected == expected.uppercased()
        guard isName ? !word.hasPrefix("-") : word == expected else { return false }
    }
    return true
}

/// `up` prints the private keys of the funded accounts, so only its errors are returned.
private func publicOutput(_ text: String, of command: String) -> String {
    guard command == "up" else { return text }
    let lines: [Substring] = text.split(separator: "\n")
    return lines.filter { $0.hasPrefix("Error") }.joined(separator: "\n")
}
