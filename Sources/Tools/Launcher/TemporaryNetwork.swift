package import Configuration
internal import JSON
internal import Platform
package import Primitives
internal import Waiting

/// A network that lasts only as long as the process that started it.
package struct TemporaryNetwork: Sendable {
    package let folder: NetworkFolder

    /// The command of the program that calls `remove(after:)`.
    package static let watchdogCommand = "remove-after"
    private static let pollInterval = Duration.milliseconds(20)
    /// A process closes its files just before it ends.
    private static let exitPollInterval: Duration = .milliseconds(5)
    /// How long to wait for the port of a previous network, whose watchdog may still be stopping it.
    private static let portTimeout = Duration.seconds(2)
    /// How long another command may keep the network locked.
    private static let lockTimeout = Duration.seconds(60)

    package init(_ folder: NetworkFolder) {
        self.folder = folder
    }

    /// Creates a private directory under $TMPDIR, and starts a watchdog that removes it when this process ends.
    package init(executable: String, purpose: String = "anvil") async throws(TestnetError) {
        guard let owner = ProcessIdentity(running: Int32(System.processID)) else {
            throw .operation("cannot start the watchdog", reason: "this process is not in the process table")
        }
        self.init(NetworkFolder(Self.newPath(for: purpose, of: owner)))
        // Brownie kills all descendants of anvil. The shell exits at once, so the watchdog is not one of them.
        let command = [executable, Self.watchdogCommand, "\(owner.id)", owner.started, folder.path]
        // The writing end stays open until this process ends, which wakes the watchdog.
        guard let (lifeline, _) = Syscall.makePipe() else {
            throw .operation("cannot start the watchdog", reason: systemReason())
        }
        defer { close(lifeline) }
        let shell = try Spawn.detached(
            executable: "/bin/sh", arguments: ["-c", "exec 3<&0; \"$@\" <&3 3<&- &", "sh"] + command, log: "/dev/null",
            input: lifeline)
        guard await Spawn.exitCode(of: shell, within: Readiness.deadline) == 0 else {
            throw .operation("cannot start the watchdog", reason: "/bin/sh failed")
        }
        try System.makeDirectory(folder.path, mode: 0o700)
        TemporaryDirectories.add(folder.path)
    }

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

    /// Waits for the end of `owner`, however it ends, and then removes the network.
    package func remove(after owner: ProcessIdentity) async throws(TestnetError) {
        if Syscall.isPipe(STDIN_FILENO) {
            // Whatever ends the read, the process table decides.
            _ = Syscall.readAll(STDIN_FILENO, bytesMax: 0)
        }
        if await Poll(every: Self.exitPollInterval).until({ owner.state == .stopped }) { try await remove() }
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
        if try folder.holdsNetwork() {
            _ = try await together(folder.members) { node throws(TestnetError) in try await node.kill() }
        }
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
