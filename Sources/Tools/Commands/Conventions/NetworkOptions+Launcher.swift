import ChainClient
import Launcher

// For commands that need the network's processes or files.
extension NetworkOptions {
    /// Like `open`, but a URL that leads to the launcher's network in the default directory gives that directory.
    func openForControl() async throws -> any NetworkView {
        guard let url else {
            let local: LocalNetwork = try place.network()
            guard local.launched != nil, await local.isSupervised() else { return local }
            // The command will refuse, whichever nodes respond.
            return try local.unobserved()
        }
        // The URL is what the user has selected, so the directory need not have a network.
        guard let local = (try? LocalNetwork(place.folder))?.launched, !local.runningNodes.isEmpty else {
            return try await open()
        }
        let remote: any NetworkView
        do { remote = try await open() } catch {
            // The node at the URL may be the one to start.
            let entry: RPCAddress = try .init(parsing: url)
            guard local.record.nodes.contains(where: { local.address(of: $0) == entry }) else { throw error }
            return local
        }
        let isSame: Bool = remote.supervisor.kind == .launcher && remote.record.nodes == local.record.nodes
        return isSame ? local : remote
    }

    /// For `down` and `reset`, which also work on a directory that is damaged or gone.
    func requireOwnNetwork(to doing: String, instead arguments: String) async throws {
        if url != nil { _ = try await openForControl().requireLauncher(to: doing, instead: arguments) }
        guard !place.anvils.isEmpty else { return }
        let owners: String = place.anvils.map { "`kill \($0.owner)`" }.joined(separator: " or ")
        throw TestnetError.operation(
            "cannot \(doing)",
            reason: "it belongs to anvil, which deletes it when it exits; press Ctrl-C there, or run \(owners)")
    }
}
