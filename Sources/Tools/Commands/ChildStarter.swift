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
        for (name, folder) in parent.folder.children {
            let stored = try LocalNetwork(folder)
            var wishes = Up.Wishes()
            if movesPorts { wishes.basePort = try Up.Wishes.freeBasePort(nodes: stored.record.nodes.count) }
            // The parent may have moved to other ports.
            if stored.runningNodes.isEmpty, !parent.record.nodes.contains(where: { $0.url == stored.parentNode }) {
                wishes.parentNode = parent.record.nodes.first?.url
            }
            let (up, wanted, label) = (Up(folder, executable: executable, deadline: deadline), wishes, prefix + name)
            let child = try await interruptible { () throws(TestnetError) in
                try await up.run(wanted) { Console.complain("\(label): \($0)\n") }.network
            }
            for hook in Feature.installed.compactMap(\.afterUp) { try await hook(child, false) }
            report("child chain: \(label), at \(child.record.nodes.first?.url ?? "")")
            try await start(below: child, named: label + "/", report: report)
        }
    }
}
