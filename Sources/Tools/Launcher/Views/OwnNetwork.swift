package import Configuration
internal import JSON
internal import Platform
package import Primitives
internal import Synchronization

/// What a node knows about its network: from the directory that it shares with the others, or from its own roster.
package final class OwnNetwork: Sendable {
    package let name: String
    /// Nil if the node has only its own files.
    package let folder: NetworkFolder?
    /// Where it reaches itself, even if it listens only on its loopback or its name does not resolve.
    package let endpoint: Endpoint
    private let token: Secret<String>?
    private let rosterPath: String
    /// Every cheat code needs the members, and parsing their file takes far longer than reading it.
    private let parsed: Mutex<(file: Bytes, view: any NetworkView)>
    private let wasStartedByLauncher: Atomic<Bool> = .init(false)

    /// Nil for a node that was set up by hand.
    package init?(of settings: NodeConfiguration, configuredBy file: String) throws(TestnetError) {
        let path: String = SettingsPath.resolve(NetworkRoster.fileName, besides: file)
        let folder: NetworkFolder? = LocalNetwork(ofKey: settings.keyPath, named: settings.name)?.folder
        guard folder != nil || System.exists(path) else { return nil }
        let view: any NetworkView = try Self.load(folder, path)
        (name, self.folder, rosterPath) = (settings.name, folder, path)
        (endpoint, token) = (settings.rpc, settings.rpcToken)
        parsed = Mutex(([], view))
    }

    /// The network's directory, or else that of the node's configuration, which `PodFiles` lays out alike.
    package var serviceFolder: NetworkFolder { folder ?? NetworkFolder(SettingsPath.resolve(".", besides: rosterPath)) }

    private static func load(_ folder: NetworkFolder?, _ rosterPath: String) throws(TestnetError) -> any NetworkView {
        if let folder { return try LocalNetwork(folder) }
        return try RemoteNetwork { () throws(TestnetError) in
            try configured { () throws(ConfigurationError) in try NetworkRoster.format.load(file: rosterPath) }
        }
    }

    /// The present members, without asking them. While their file is being replaced, the last ones count.
    package var members: any NetworkView {
        let file: Bytes? = try? SettingsFile.read(folder?.recordPath ?? rosterPath)
        return parsed.withLock { known in
            if let file, !file.isIdentical(known.file), let view = try? Self.load(folder, rosterPath) {
                known = (file, view)
            }
            return known.view
        }
    }

    /// Whether the launcher has started this node. Another supervisor leaves no process id.
    package var isLaunched: Bool {
        if wasStartedByLauncher.load(ordering: .relaxed) { return true }
        guard let folder, NodeProcess(name, in: folder).state == .running else { return false }
        wasStartedByLauncher.store(true, ordering: .relaxed)
        return true
    }

    /// A view that knows which nodes run, once it is refreshed.
    package func view() throws(TestnetError) -> any NetworkView {
        if isLaunched { return members }
        let view: any NetworkView = try supervisedView()
        (view as? RemoteNetwork)?.act(as: name, at: endpoint, token: token)
        return view
    }

    private func supervisedView() throws(TestnetError) -> any NetworkView {
        guard let local = members.local else { return try Self.load(nil, rosterPath) }
        return try RemoteNetwork(local: local, roster: local.roster)
    }

    package func refreshedView() async throws(TestnetError) -> any NetworkView {
        let view: any NetworkView = try view()
        try await view.refresh()
        return view
    }
}

extension Bytes {
    /// Like `==`, which compares byte by byte. A large network's file has 100 KB, and every new link reads it.
    fileprivate func isIdentical(_ other: Bytes) -> Bool {
        unsafe count == other.count && memcmp(self, other, count) == 0
    }
}
