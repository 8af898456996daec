internal import ChainClient
internal import Configuration
internal import Incidents
internal import Primitives
internal import Waiting

/// `logs`: the last lines of nodes, and what they append from then on.
public struct LogFollow: Sendable {
    let network: LocalNetwork
    let nodes: [NodeProcess]
    private let names: AddressNames

    public init(_ network: LocalNetwork, of nodes: [NodeProcess]) {
        (self.network, self.nodes, names) = (network, nodes, network.record.nodes.addressNames)
    }

    /// Prints the last `lines` of each node, prefixed with its name if there are several.
    ///
    /// - Parameter follow: Goes on printing until Ctrl-C.
    public func run(lines: Int, follow: Bool) async {
        guard follow else {
            for node in nodes { showTail(of: node, lines: lines, follows: false) }
            return
        }
        await untilInterrupted { if Console.endWithOutput() { await self.follow(lines: lines) } }
    }

    /// - Returns: The position after the lines that were printed.
    @discardableResult
    private func showTail(of node: NodeProcess, lines: Int, follows: Bool) -> LogCursor {
        let path: String = network.folder.logPath(of: node.name)
        let cursor: LogCursor = LogCursor(atEndOf: path, follows: follows)
        let tail: [String] = cursor.lastLines(lines)
        for line in tail { show(line, of: node) }
        if tail.isEmpty, lines > 0 { Console.complain("\(node.name) has logged nothing yet (\(path))\n") }
        return cursor
    }

    /// A line for people: with the names of nodes, and without the module that logs.
    private func show(_ line: String, of node: NodeProcess) {
        let prefix = nodes.count > 1 ? "\(node.name) | " : ""
        Console.print(prefix + Self.withoutModule(names.naming(line)))
    }

    /// "TIME info cn1: [NodeHost] text" becomes "TIME info cn1: text".
    static func withoutModule(_ line: String) -> String {
        guard let start = line.firstRange(of: ": ["), line[..<start.lowerBound].count(where: { $0 == " " }) <= 2,
            case let module = line[start.upperBound...].prefix(while: \.isLetter),
            line[module.endIndex...].hasPrefix("] ")
        else { return line }
        return String(line[...start.lowerBound] + line[module.endIndex...].dropFirst())
    }

    private func follow(lines: Int) async {
        var cursors: [LogCursor] = nodes.map { showTail(of: $0, lines: lines, follows: true) }
        repeat {
            for (index, node) in nodes.enumerated() {
                for line in cursors[index].nextLines() { show(line, of: node) }
            }
        } while await Poll(every: .milliseconds(100)).next()
    }
}
