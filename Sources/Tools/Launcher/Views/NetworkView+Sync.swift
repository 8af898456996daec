import ChainClient
import Coordination
import Health
import Incidents
import JSON
import NodeAPI
import Primitives
import Waiting

// Nodes that are in a long sync.
extension NetworkView {
    private static var syncReportInterval: Duration { .seconds(5) }
    /// A node that takes longer to respond is not known to be syncing.
    private static var syncQueryTimeout: Duration { .seconds(1) }

    /// A line for each, with its progress and the time left.
    package func syncProgress() async -> [String] {
        let position: RPCRequest<PositionReport> = CoordinationAPI.position(nil)
        var surveyor: Surveyor = surveyor()
        surveyor.timeout = Self.syncQueryTimeout
        let (survey, responses): (Survey, [Surveyor.Response?]) = await surveyor.ask(.status) { _ in [position.raw] }
        guard let head = Diagnosis(survey).head else { return [] }
        return zip(survey.nodes, responses).compactMap { node, response in
            guard let report = response?.value(of: position), let height = report.position?.height,
                let time = report.timeToSync(to: head)
            else { return nil }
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
