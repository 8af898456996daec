package import Configuration
internal import JSON
internal import Platform
package import Primitives
internal import Waiting

/// A network that lasts only as long as the process that started it. Every command that runs a network of its own uses it.
package struct TemporaryNetwork: Sendable {
    /// What becomes of the network when its owner no longer needs it.
    package enum Ending: String, CaseIterable, Sendable {
        case remove
        /// The processes end, and the directory stays.
        case stop
        /// The nodes keep running.
        case leave
    }

    package let folder: NetworkFolder
    private var watchdog: Watchdog?

    private static let pollInterval = Duration.milliseconds(20)
    /// How long to wait for the port of a previous network, whose watchdog may still be stopping it.
    private static let portTimeout = Duration.seconds(2)
    /// How long another command may keep the network locked.
    private static let lockTimeout = Duration.seconds(60)

    package init(_ folder: NetworkFolder) {
        self.folder = folder
    }

    /// Starts a watchdog that applies `ending` if this process exits before `finish`. The nodes sync their disks as usual.
    ///
    /// - Parameter folder: Must not exist yet, because the watchdog may delete the network in it.
    package init(watching folder: NetworkFolder, ending: Ending) async throws(TestnetError) {
        guard !System.exists(folder.path) else { throw .notOurs(directory: folder.path) }
        self.init(folder)
        watchdog = try await Watchdog(for: folder, ending)
    }

    /// Creates a private directory under $TMPDIR whose files skip disk syncs, and removes it when this process ends.
    package init(purpose: String) async throws(TestnetError) {
        try await self.init(watching: NetworkFolder(Self.newPath(for: purpose, of: Watchdog.owner())), ending: .remove)
        try System.makeDirectory(folder.path, mode: 0o700)
        TemporaryDirectories.add(folder.path)
    }

    /// Makes the watchdog also end a process that is not one of the network's nodes or services.
    package func watch(_ process: ProcessIdentity) throws(TestnetError) { try watchdog?.watch(process) }

    /// For a command that starts the nodes, so that they skip disk syncs.
    package var environment: [String: String] { TemporaryDirectories.environment(for: folder.path) }

    /// The manifest with what the origin of its fork says.
    package func pin(_ manifest: TestnetManifest) async throws(TestnetError) -> TestnetManifest {
        // The lock's file marks the directory as a network's, whatever a cache or an archive adds to it.
        let lock: FolderLock = try FolderLock(folder)
        defer { _ = lock }
        return try await OriginPinning.pin(manifest, in: folder)
    }

    /// Starts the nodes. All ports are free ones, except for the manifest's `firstRPCPort`.
    package func start(
        _ manifest: TestnetManifest, executable: String, report: @escaping @Sendable (String) -> Void = { _ in }
    ) async throws(TestnetError) -> LocalNetwork {
        if let port = manifest.firstRPCPort {
            try await Self.requireFree(Endpoint(host: manifest.rpcHost, port: port))
        }
        var wishes = Up.Wishes()
        (wishes.manifest, wishes.basePort) = (manifest, 0)
        return try await Up(folder, executable: executable).run(wishes, report: report).network
    }

    package static func requireFree(_ endpoint: Endpoint) async throws(TestnetError) {
        if await Poll(every: pollInterval, atMost: portTimeout).until({ PortConflict(endpoint) == nil }) { return }
        try await PortClaim.check([PortClaim(node: "cn1", endpoint: endpoint)], canMove: false) { _ in }
    }

    /// Restarts the first node with further addresses for clients, and returns when it is connected again.
    package func open(_ endpoints: [Endpoint], ipcPath: String?, executable: String) async throws(TestnetError) {
        let network: LocalNetwork = try LocalNetwork(folder)
        let node: NodeRecord = network.record.nodes[0]
        try configured { () throws(ConfigurationError) in
            try NodeConfiguration.edit(file: folder.configPath(of: node.name)) {
                ($0.otherRPC, $0.ipcPath) = (endpoints, ipcPath)
            }
        }
        _ = try await network.process(node).stop()
        _ = try await network.start(node, executable: executable)
        try await network.barrier()
    }

    /// Ends the network, also in a cancelled task, and dismisses the watchdog. Call it once.
    ///
    /// - Returns: As `remove`.
    @discardableResult
    package func finish(_ ending: Ending) async throws(TestnetError) -> [String] {
        let task: Task<Result<[String], TestnetError>, Never> = Task {
            do throws(TestnetError) { return .success(try await end(ending)) } catch { return .failure(error) }
        }
        let kept: [String] = try await task.value.get()
        try watchdog?.dismiss()
        return kept
    }

    @discardableResult
    func end(_ ending: Ending) async throws(TestnetError) -> [String] {
        if ending == .remove { return try await remove() }
        guard ending == .stop, try folder.holdsNetwork() else { return [] }
        try await killProcesses()
        // A command that was still running may have started more.
        try await awaitOtherCommands()
        try await killProcesses()
        try await folder.endStrays { _ in }
        return []
    }

    /// Kills the nodes, twins and services of all chains.
    private func killProcesses() async throws(TestnetError) {
        let all: [NodeProcess] = ([folder] + folder.descendants.map(\.folder)).flatMap(\.members)
        _ = try await together(all) { process throws(TestnetError) in try await process.kill() }
    }

    /// Ends the nodes and deletes the network, unless it is gone already or has a chain that is yet to be saved.
    ///
    /// - Returns: The names of the user's files and snapshots that remain in its directory.
    @discardableResult
    package func remove() async throws(TestnetError) -> [String] {
        guard System.exists(folder.path) else {
            try await folder.endStrays { _ in }
            return []
        }
        guard !isUnsaved else {
            try await awaitOtherCommands()
            try await folder.down { _ in }
            return []
        }
        // The data is deleted anyway, and the next test run may be waiting for the port.
        if try folder.holdsNetwork() { try await killProcesses() }
        try await awaitOtherCommands()
        return try await folder.reset()
    }

    private func awaitOtherCommands() async throws(TestnetError) {
        _ = try await FolderLock.waiting(for: folder, within: Self.lockTimeout)
    }

    // MARK: A chain that goes into a state file

    private var unsavedPath: String { "\(folder.path)/\(NetworkFolder.unsavedMarker)" }

    package var isUnsaved: Bool { System.exists(unsavedPath) }

    /// Makes `remove` keep the directory until `markSaved`, also in the watchdog.
    package func markUnsaved(for stateFile: String) throws(ConfigurationError) {
        try SettingsFile.write(Bytes(stateFile.utf8), to: unsavedPath)
    }

    package func markSaved() throws(ConfigurationError) { try SettingsFile.remove(unsavedPath) }

    /// Starts and resumes all nodes, because any of them may have the latest blocks.
    ///
    /// - Throws: After it has tried all of them.
    package func wakeNodes(executable: String) async throws(TestnetError) {
        guard try folder.holdsNetwork() else { throw .noNetwork(directory: folder.path) }
        let lock: FolderLock = try await FolderLock.waiting(for: folder, within: Self.lockTimeout)
        defer { _ = lock }
        let network: LocalNetwork = try .init(folder)
        var failure: TestnetError?
        for node in network.record.nodes where !network.isLost(node) {
            do throws(TestnetError) {
                if network.process(node).state == .paused { try await network.process(node).setPaused(false) }
                _ = try await network.startLocked(node, executable: executable) { _ in }
            } catch { failure = failure ?? error }
        }
        if let failure { throw failure }
    }
}
