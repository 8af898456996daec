internal import ChainAccess
internal import ChainClient
internal import JSON
internal import Lab
internal import Launcher
internal import NodeAPI
internal import Ranger
internal import Synchronization
internal import Waiting

/// Collects the nodes' times during a run, because a node forgets them when it stops and as its chain grows.
final class TimeReader: Sendable {
    private let network: any NetworkView
    private let notebook: LabNotebook
    private let state: Mutex<TimeLog> = .init(TimeLog())

    /// Nodes seal far fewer blocks in this time than they keep the times of.
    private static let interval: Duration = .seconds(1)

    init(_ network: any NetworkView, _ notebook: LabNotebook) { (self.network, self.notebook) = (network, notebook) }

    var log: TimeLog { state.withLock { $0 } }

    /// Reads until the task is cancelled.
    func run() async {
        var lastRead: UInt64 = 0
        while await Poll(every: Self.interval).next() {
            let head: UInt64 = notebook.observations.blocks.last?.height ?? 0
            guard head < lastRead || head - lastRead >= HeightTimes.heightsMax / 4 else { continue }
            await read()
            lastRead = head
        }
    }

    /// - Returns: The nodes that have responded.
    @discardableResult
    func read() async -> [String] {
        await withTaskGroup(of: String?.self) { group in
            for node in network.record.nodes where !notebook.isResting(node.name) {
                group.addTask { [self] in
                    let client: RPCClient = network.client(node, timeout: LabWatch.patience)
                    defer { client.close() }
                    // The steps judge a node that does not respond. Here its times only stay unknown.
                    guard let times = try? await client.result(of: IncidentAPI.heightTimes(nil)) else { return nil }
                    state.withLock { $0.add(times, of: node.name) }
                    return node.name
                }
            }
            return await group.reduce(into: []) { if let name = $1 { $0.append(name) } }
        }
    }
}
