import Configuration
import Launcher

/// `prepare --child`: a child chain whose parent a supervisor runs. It is registered before its nodes start.
struct SupervisedChild {
    private let parent: LocalNetwork
    private let root: LocalNetwork
    private let folder: NetworkFolder
    private let wishes: Up.Wishes

    /// Nil for a root chain, below a launcher's chain, and if the manifest itself names the parent.
    init?(_ options: FolderOptions, _ wishes: Up.Wishes) throws {
        guard let above = options.above, try above.holdsNetwork(), wishes.merged.parent == nil else { return nil }
        (parent, root) = (try LocalNetwork(above), try LocalNetwork(above.top))
        guard parent.record.hosts != nil || root.isForContainers else { return nil }
        (folder, self.wishes) = (options.folder, wishes)
    }

    func prepare(with up: Up) async throws -> LocalNetwork {
        guard try !folder.holdsNetwork() else { return try up.prepare(wishes) { say($0) } }
        let view: any NetworkView = try await parent.observed()
        guard let running = view.reachable(parent.record.nodes).first else {
            throw view.unavailable("the parent chain")
        }
        return try await parent.folder.placing { taken in
            var wishes: Up.Wishes = wishes
            wishes.parentNode = running.url
            if root.isForContainers {
                try Deployment(folder).checkNew("cn1", in: folder)
                wishes.useContainers(in: folder)
            } else if wishes.merged.hosts == nil {
                throw TestnetError.operation(
                    "cannot place the nodes of the child chain", reason: "pass a --manifest that sets \"hosts\"")
            }
            if wishes.manifest?.isChosen(\.basePort) != true {
                wishes.basePort = try root.nextBasePort(nodes: wishes.merged.council + wishes.merged.rangers)
            }
            for hook in Feature.installed.compactMap(\.beforeCreate) { wishes = try await hook(wishes, taken, view) }
            return try up.prepare(wishes) { say($0) }
        }
    }

    /// Registers and funds the chain. A repetition completes what an earlier command has left.
    func connect(_ network: LocalNetwork) async throws {
        for hook in Feature.installed.compactMap(\.afterPrepareChild) { try await hook(network) }
    }
}
