internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives
internal import Waiting

/// `logs`: the last lines of nodes, and what they append from then on.
public struct LogFollow: Sendable {
    let network: LocalNetwork
    let nodes: [NodeProcess]

    public init(_ network: LocalNetwork, of nodes: [NodeProcess]) { (self.network, self.nodes) = (network, nodes) }

    /// Prints the last `lines` of each node, prefixed with its name if there are several.
    ///
    /// - Parameter follow: Goes on printing until Ctrl-C.
    public func run(lines: Int, follow: Bool) async {
        var cursors: [LogCursor] = []
        for node in nodes {
            let path = network.folder.logPath(of: node.name)
            cursors.append(LogCursor(atEndOf: path))
            let tail = LogTail(path: path, lines: lines).lines
            for line in tail { show(line, of: node) }
            if tail.isEmpty, lines > 0 { Console.complain("\(node.name) has logged nothing yet (\(path))\n") }
        }
        guard follow else { return }
        let start = cursors
        await untilInterrupted { if Console.endWithOutput() { await self.follow(from: start) } }
    }

    /// A line for people: with the names of nodes, and without the module that logs.
    private func show(_ line: String, of node: NodeProcess) {
        let prefix = nodes.count > 1 ? "\(node.name) | " : ""
        let named = network.record.nodes.reduce(network.record.nodes.naming(line)) { line, node in
            line.replacing(node.address.checksummed, with: node.name)
        }
        Console.print(prefix + Self.withoutModule(named))
    }

    /// "TIME info cn1: [NodeHost] text" becomes "TIME info cn1: text".
    static func withoutModule(_ line: String) -> String {
        guard let start = line.firstRange(of: ": ["), line[..<start.lowerBound].count(where: { $0 == " " }) <= 2,
            case let module = line[start.upperBound...].prefix(while: \.isLetter),
            line[module.endIndex...].hasPrefix("] ")
        else { return line }
        return String(line[...start.lowerBound] + line[module.endIndex...].dropFirst())
    }

    private func follow(from start: [LogCursor]) async {
        var cursors: [LogCursor] = start
        repeat {
            for (index, node) in nodes.enumerated() {
                for line in cursors[index].nextLines() { show(line, of: node) }
            }
        } while await Poll(every: .milliseconds(100)).next()
    }
}
