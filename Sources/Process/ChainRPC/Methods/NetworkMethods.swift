import EthRPC
import JSON
import Primitives
import RPCServer

/// testnet_network and testnet_command: the other nodes, and what can be done to them.
///
/// - Parameter isCommanding: Whether the manifest allows faults on purpose.
func networkMethods(_ network: any NetworkService, commanding isCommanding: Bool) -> [RPCMethod] {
    let accepted = AcceptedCommands(features: network.featureCommands)
    let state = RPCMethod(
        "testnet_network",
        "Returns the nodes of this test network (name, role, address, account, url, and process: running, paused, "
            + "stopped or null), the links with injected failures, whether testnet_command is available, and the "
            + "commands that it accepts.",
        result: "object",
        .asking { _, writer in
            let nodes = await network.nodes()
            let links = await network.links()
            let canCommand = isCommanding ? await network.canRun() : false
            writer.object { writer in
                writer.name("nodes")
                writer.array(nodes) { writer, node in writer.node(node) }
                writer.name("links")
                writer.array(links) { writer, link in writer.link(link) }
                writer.name("canCommand")
                writer.bool(canCommand)
                writer.name("commands")
                writer.array(accepted.names) { writer, name in writer.string(name) }
            }
        })
    let command = RPCMethod(
        "testnet_command",
        "Runs a `firetower` command with its arguments: \(accepted.summary). "
            + "exitCode is null if the command is still running when the request times out.",
        [.required("words", .words)], result: "object: exitCode, text",
        .asking { arguments, writer throws(RPCError) in
            let words = try arguments.read(0) { value throws(JSONMismatch) in try accepted.words(value) }
            switch await network.run(words) {
            case .failure(let refusal): throw .server(refusal.message)
            case .success(let outcome):
                writer.object { writer in
                    writer.name("exitCode")
                    if let code = outcome.exitCode {
                        writer.quantity(UInt64(UInt32(bitPattern: code)))
                    } else {
                        writer.null()
                    }
                    writer.name("text")
                    writer.string(publicOutput(outcome.text, of: words[0]))
                }
            }
        })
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
        "--node", "--height", "--level", "--round", "--seed", "--jitter", "--tps", "--kind", "--duration", "--set",
        "--json", "--repeat", "--cancel",
    ]
    private static let wordsMax: Int = 256

    /// The only forms in which each other command is accepted. An argument in capitals is any name.
    private let fixedForms: [[String]]
    let names: [String]
    let summary: String

    init(features: [String]) {
        let lines: [String] = ["add validator NODE", "up --child NAME"] + features
        fixedForms = lines.map { line in line.split(separator: " ").map { String($0) } }
        var names: [String] = Self.freeForm
        for form in fixedForms where !names.contains(form[0]) { names.append(form[0]) }
        self.names = names
        summary = (Self.freeForm + lines.map { "`\($0)`" }).joined(separator: ", ")
    }

    func words(_ value: JSONValue) throws(JSONMismatch) -> [String] {
        guard let items = value.array else { throw JSONMismatch("expected an array, found \(value.kind)") }
        guard (1...Self.wordsMax).contains(items.count) else {
            throw JSONMismatch("expected an array of 1 to \(Self.wordsMax) strings")
        }
        var words: [String] = []
        for item in items {
            guard let word = item.string else { throw JSONMismatch("expected a string, found \(item.kind)") }
            words.append(word)
        }
        guard names.contains(words[0]) else {
            throw JSONMismatch("the command must be one of \(names.joined(separator: ", "))")
        }
        let forms: [[String]] = fixedForms.filter { $0[0] == words[0] }
        if !forms.isEmpty {
            guard forms.contains(where: { fits(words, $0) }) else {
                throw JSONMismatch(
                    "expected the form \(forms.map { $0.joined(separator: " ") }.joined(separator: " or "))")
            }
        } else if words.contains(where: { $0.hasPrefix("-") && !Self.options.contains($0) }) {
            throw JSONMismatch("unsupported option: expected one of \(Self.options.joined(separator: ", "))")
        }
        return words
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

extension JSONWriter {
    fileprivate mutating func node(_ node: NetworkNode) {
        object { writer in
            writer.name("name")
            writer.string(node.name)
            writer.name("role")
            writer.string(node.role)
            writer.name("address")
            writer.hex(node.address)
            writer.name("account")
            if let account = node.account { writer.hex(account) } else { writer.null() }
            writer.name("url")
            writer.string(node.url)
            writer.name("process")
            if let process = node.process { writer.string(process) } else { writer.null() }
        }
    }

    fileprivate mutating func link(_ link: NetworkLink) {
        object { writer in
            writer.name("between")
            writer.array([link.one, link.other]) { writer, name in writer.string(name) }
            writer.name("cut")
            writer.bool(link.isCut)
            writer.name("delay")
            writer.quantity(link.delayMilliseconds)
            writer.name("loss")
            writer.quantity(link.lossPercent)
        }
    }
}
