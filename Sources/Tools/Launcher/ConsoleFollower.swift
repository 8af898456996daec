internal import ChainClient
internal import JSON
internal import NodeAPI
internal import Primitives

/// Polls the nodes for console.log lines. Every node has those of blocks, but only one has those of an eth_call.
struct ConsoleFollower {
    /// Lines that are kept for the terminal.
    static let recentMax = 100
    /// Blocks whose lines are remembered, so that those of a slower node are not shown again.
    static let blocksMax = 4_096
    private static let timeout = Duration.seconds(1)

    private var clients: [String: RPCClient] = [:]
    private var cursors: [String: Int] = [:]
    /// Nodes without the method, whose chain is not for development.
    private var unsupported: Set<String> = []
    /// By block hash, the number of lines that were seen.
    private var seen: [Hash32: Int] = [:]
    private var seenOrder: [Hash32] = []
    private var isFirst = true
    /// Oldest first.
    private(set) var recent: [String] = []

    /// The lines that are new since the last call. The first call only finds out where to start.
    mutating func follow(_ statuses: [NodeStatus], of network: any NetworkView) async -> [String] {
        var fresh: [String] = []
        for node in statuses.filter({ $0.height != nil }).map(\.node) where !unsupported.contains(node.name) {
            let client = clients[node.name] ?? network.client(node, timeout: Self.timeout)
            clients[node.name] = client
            do throws(RPCClientError) {
                let answer = try await client.call(DebugAPI.consoleLogs(cursors[node.name]))
                cursors[node.name] = answer.next
                fresh += newLines(in: answer, of: node.name)
            } catch {
                // After any other failure, the next poll asks for the same lines again.
                if case .refused(let refusal) = error, refusal.code == RPCRefusal.unknownMethod {
                    unsupported.insert(node.name)
                }
            }
        }
        if isFirst { fresh = [] }
        isFirst = false
        recent = (recent + fresh).suffix(Self.recentMax)
        return fresh
    }

    /// The lines in a result of debug_getConsoleLogs that no node has returned before.
    mutating func newLines(in answer: ConsoleLogs, of node: String) -> [String] {
        var lines: [String] = []
        for line in answer.lines {
            var place = "eth_call"
            if let block = line.block, let index = line.index, let height = line.height {
                guard index >= seen[block, default: 0] else { continue }
                if seen.updateValue(index &+ 1, forKey: block) == nil { seenOrder.append(block) }
                place = "block \(height)"
            }
            lines.append(WatchFrame.cut("console.log [\(place)]: \(line.message)", .max))
        }
        let forgotten = max(0, seenOrder.count - Self.blocksMax)
        for block in seenOrder.prefix(forgotten) { seen[block] = nil }
        seenOrder.removeFirst(forgotten)
        guard answer.missed > 0, !lines.isEmpty else { return lines }
        return ["console.log: up to \(answer.missed.counted("line")) skipped; see the log of \(node)"] + lines
    }
}
