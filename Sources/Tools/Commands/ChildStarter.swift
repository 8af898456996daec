import Configuration
import Launcher

/// Starts the descendants of a running network, each after its parent.
struct ChildStarter {
    let executable: String
    var deadline: Duration?
    /// Whether the chains need new ports, because they are a copy of chains that may be running.
    var movesPorts = false

    /// - Parameter report: Gets a line for each descendant.
    func start(below parent: LocalNetwork, named prefix: String = "", report: (String) -> Void) async throws {
        let children = parent.folder.children
        let isShard: [Bool] = try children.map { try LocalNetwork($0.folder).isShard() }
        // Shards are of use only together, so they start at the same time. In the order of their numbers.
        let shards = zip(children, isShard).filter(\.1).map(\.0).sorted {
            ($0.name.count, $0.name) < ($1.name.count, $1.name)
        }
        for group in [shards] + zip(children, isShard).filter({ !$0.1 }).map({ [$0.0] }) {
            let starts = try group.map {
                (label: prefix + $0.name, folder: $0.folder, wishes: try wishes(for: $0.folder, below: parent))
            }
            let started: [LocalNetwork] = try await interruptible { () throws(TestnetError) in
                try await together(starts) { start throws(TestnetError) in
                    try await Up(start.folder, executable: executable, deadline: deadline)
                        .run(start.wishes) { Console.complain("\(start.label): \($0)\n") }.network
                }
            }
            for (child, label) in zip(started, starts.map(\.label)) {
                report("child chain: \(label), at \(child.record.nodes.first?.url ?? "")")
                for hook in Feature.installed.compactMap(\.afterUp) { try await hook(child, false) }
                try await start(below: child, named: label + "/", report: report)
            }
        }
    }

    private func wishes(for folder: NetworkFolder, below parent: LocalNetwork) throws -> Up.Wishes {
        let stored = try LocalNetwork(folder)
        var wishes = Up.Wishes()
        if movesPorts { wishes.basePort = try folder.freeBasePort(nodes: stored.record.nodes.count) }
        // The parent may have moved to other ports.
        if stored.runningNodes.isEmpty, !parent.record.nodes.contains(where: { $0.url == stored.parentNode }) {
            wishes.parentNode = parent.record.nodes.first?.url
        }
        return wishes
    }
}
