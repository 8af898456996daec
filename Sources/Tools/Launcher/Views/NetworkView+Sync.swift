import ChainClient
import Coordination
import Health
import Primitives
import Waiting

// Nodes that are in a long sync.
extension NetworkView {
    private static var syncReportInterval: Duration { .seconds(5) }
    /// A node that takes longer to respond is not known to be syncing.
    private static var syncQueryTimeout: Duration { .seconds(1) }

    /// A line for each, with its progress and the time left.
    package func syncProgress() async -> [String] {
        let nodes: [NodeRecord] = reachableNodes
        let reports: [PositionReport] = await positionReports(of: nodes, timeout: Self.syncQueryTimeout)
        guard let head = reports.compactMap(\.position).max(by: { ($0.era, $0.height) < ($1.era, $1.height) })?.height
        else { return [] }
        return zip(nodes, reports).compactMap { node, report in
            guard let height = report.position?.height, let time = report.timeToSync(to: head) else { return nil }
            return "\(node.name) is \(SyncProgress(at: height, of: head, timeLeft: time).text)"
        }
    }

    /// Writes those lines to standard error every few seconds, until the task is cancelled.
    package func showSyncProgress() -> Task<Void, Never> {
        Task {
            // The interval paces the output. No result depends on it.
            while await Poll(every: Self.syncReportInterval).next() {
                // The command may have added a node. It reports itself if the network cannot be read.
                let current: any NetworkView = (try? chain(at: location.child)) ?? self
                for line in await current.syncProgress() where !Task.isCancelled { Console.complain(line + "\n") }
            }
        }
    }

    /// Moves syncing nodes from the front to the end, because a coordinator waits for its own node.
    func preferringSynced(_ nodes: [NodeRecord]) async -> [NodeRecord] {
        for (index, node) in nodes.enumerated() where nodes.count > 1 {
            let report: PositionReport = await positionReports(of: [node], timeout: Self.syncQueryTimeout)[0]
            if report.node?.syncTimePerBlock == nil { return Array(nodes[index...] + nodes[..<index]) }
        }
        return nodes
    }
}
