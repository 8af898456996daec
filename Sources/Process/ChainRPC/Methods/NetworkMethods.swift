import EthRPC
import JSON
import Primitives
import RPCServer

/// testnet_network and testnet_command: the other nodes, and what can be done to them.
///
/// - Parameter isCommanding: Whether the manifest allows faults on purpose.
func networkMethods(_ network: any NetworkService, commanding isCommanding: Bool) -> [RPCMethod] {
    let state = RPCMethod(
        "testnet_network",
        "Returns the nodes of this test network (name, role, address, account, url, and process: running, paused, "
            + "stopped or null), the links with injected failures, and whether testnet_command is available.",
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
            }
        })
    let command = RPCMethod(
        "testnet_command",
        "Runs a `firetower` command with its arguments: inject, partition, delay, heal, pause, resume, kill, stop or "
            + "start. exitCode is null if the command is still running when the request times out.",
        [.required("words", .words)], result: "object: exitCode, text",
        .asking { arguments, writer throws(RPCError) in
            switch await network.run(try arguments.read(0, commandWords)) {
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
                    writer.string(outcome.text)
                }
            }
        })
    return isCommanding ? [state, command] : [state]
}

/// The commands that change a running network and nothing else.
private let commands = ["inject", "partition", "delay", "heal", "pause", "resume", "kill", "stop", "start"]
/// Options beside them name files and programs.
private let options = ["--node", "--height", "--level", "--round", "--seed", "--jitter"]
private let wordsMax = 256

private func commandWords(_ value: JSONValue) throws(ArgumentError) -> [String] {
    guard let items = value.array else { throw ArgumentError("expected an array, found \(value.kind)") }
    guard (1...wordsMax).contains(items.count) else {
        throw ArgumentError("expected an array of 1 to \(wordsMax) strings")
    }
    var words: [String] = []
    for item in items {
        guard let word = item.string else { throw ArgumentError("expected a string, found \(item.kind)") }
        guard !word.hasPrefix("-") || options.contains(word) else {
            throw ArgumentError("unsupported option: expected one of \(options.joined(separator: ", "))")
        }
        words.append(word)
    }
    guard commands.contains(words[0]) else {
        throw ArgumentError("the command must be one of \(commands.joined(separator: ", "))")
    }
    return words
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
