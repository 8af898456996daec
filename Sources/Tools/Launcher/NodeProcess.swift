internal import ChainClient
internal import Configuration
internal import Platform
internal import Waiting

/// The process of one node, found again by its pid file.
///
/// The file names the process and when it started, so that a number that the system gave to somebody else in the
/// meantime is never signalled.
public struct NodeProcess: Sendable {
    public let name: String
    let folder: NetworkFolder

    public init(_ name: String, in folder: NetworkFolder) {
        self.name = name
        self.folder = folder
    }

    /// The process last started, running or not; nil if none was.
    public var identity: ProcessIdentity? {
        guard let identity = ProcessIdentity(pidFile: folder.processPath(of: name)) else { return nil }
        return isOfCopy(identity) ? nil : identity
    }

    /// Whether the process belongs to the network that this folder was copied from: it writes its log there.
    private func isOfCopy(_ identity: ProcessIdentity) -> Bool {
        guard let node = LaunchedNode(process: identity.id), node.identity == identity, !node.isDeleted else {
            return false
        }
        return node.directory != System.absolute(folder.path)
    }

    public var state: ProcessState { identity?.state ?? .stopped }

    public var log: LogTail { LogTail(path: folder.logPath(of: name)) }

    /// Starts `node run` unless it runs already.
    ///
    /// - Parameter command: For a service: the command that has `run` as its subcommand.
    package func start(executable: String, command: [String] = []) throws(TestnetError) -> ProcessIdentity {
        try requireManaged(to: "start")
        if let identity, identity.state != .stopped { return identity }
        // What it said before a crash is not what it does now.
        System.removeFile(folder.progressPath(of: name))
        let config = System.absolute(folder.configPath(of: name))
        let environment = TemporaryDirectories.environment(for: config).merging(try LogRotation.environment()) { $1 }
        return try LaunchHandshake.launch(pidFile: folder.processPath(of: name)) {
            variables, input throws(TestnetError) in
            let id = try Spawn.detached(
                executable: executable, arguments: command + ["run", "--config", config],
                adding: environment.merging(variables) { $1 }, log: folder.logPath(of: name), input: input)
            guard let identity = ProcessIdentity(running: id) else { throw .died(node: name, log: log) }
            return identity
        }
    }

    /// Refuses if it runs although it has no process id here. `action` is the name of a command.
    package func requireManaged(to action: String) throws(TestnetError) {
        try restorePIDFile()
        try folder.requireNoUnmanaged(among: [name], to: "\(action) \(name)", instead: "\(action) \(name)")
    }

    /// Without the file, `start` would start a second process, and `kill` would miss the first.
    private func restorePIDFile() throws(TestnetError) {
        guard state == .stopped, try folder.hasLockedData(name) else { return }
        let stray: LaunchedNode? = try askSystem(folder.strays).first { $0.name == name && !$0.isDeleted }
        try stray?.identity.write(toPIDFile: folder.processPath(of: name))
    }

    /// How a node came to its end.
    public enum End: String, Sendable {
        case wasNotRunning
        /// Within the deadline, after SIGTERM.
        case stopped
        /// By SIGKILL.
        case killed

        /// "cn1 stopped", "cn1 killed: it did not stop within 10s".
        public func text(_ node: String) -> String {
            switch self {
            case .wasNotRunning: "\(node) was not running"
            case .stopped: "\(node) stopped"
            case .killed: "\(node) killed: it did not stop within \(NodeProcess.stopDeadline.text)"
            }
        }
    }

    /// A node has this long to stop by itself after SIGTERM.
    public static let stopDeadline = Duration.seconds(10)
    /// After SIGKILL a process is gone as soon as the kernel gets to it.
    static let killDeadline = Duration.seconds(5)

    /// Asks the node to stop, and kills it if it has not within `deadline`.
    package func stop(within deadline: Duration = Self.stopDeadline) async throws(TestnetError) -> End {
        try requireManaged(to: "stop")
        defer { forgetEnded() }
        guard let identity, identity.state != .stopped else { return .wasNotRunning }
        return try await Self.stop(identity, name: name, within: deadline)
    }

    /// Waits for a node that stops by itself. Until it has exited, `start` takes it for a running one.
    ///
    /// - Returns: False if it is still running after `stopDeadline`.
    package func waitForExit() async -> Bool {
        guard let identity else { return true }
        return await Self.ended(identity, within: Self.stopDeadline)
    }

    /// Ends the node at once, as a crash would.
    package func kill() async throws(TestnetError) -> End {
        try requireManaged(to: "kill")
        defer { forgetEnded() }
        guard let identity, identity.state != .stopped else { return .wasNotRunning }
        return try await Self.kill(identity, name: name)
    }

    package static func stop(
        _ identity: ProcessIdentity, name: String, within deadline: Duration = Self.stopDeadline
    ) async throws(TestnetError) -> End {
        identity.send(SIGTERM)
        // A paused process acts on the signal only once it may run again.
        identity.send(SIGCONT)
        return await ended(identity, within: deadline) ? .stopped : try await kill(identity, name: name)
    }

    private static func kill(_ identity: ProcessIdentity, name: String) async throws(TestnetError) -> End {
        identity.send(SIGKILL)
        guard await ended(identity, within: killDeadline) else { throw .immortal(node: name, process: identity.id) }
        return .killed
    }

    /// Pauses the node (SIGSTOP) or resumes it (SIGCONT), and returns once that has taken effect.
    package func setPaused(_ paused: Bool) async throws(TestnetError) {
        guard let identity, identity.send(paused ? SIGSTOP : SIGCONT) else { throw .notRunning(node: name) }
        // SIGCONT acts at once, but a process stops only when it next gets a core.
        guard paused else { return }
        _ = await Poll(every: .milliseconds(1), atMost: Self.stopDeadline).until { identity.state != .running }
        switch identity.state {
        case .paused: return
        case .stopped: throw .notRunning(node: name)
        case .running: throw .operation("cannot pause \(name)", reason: "it is still running after SIGSTOP")
        }
    }

    private static func ended(_ identity: ProcessIdentity, within deadline: Duration) async -> Bool {
        // A cancelled command still stops its nodes.
        await Task { await Poll(every: .milliseconds(20), atMost: deadline).until { identity.state == .stopped } }.value
    }

    private func forgetEnded() {
        if state == .stopped { System.removeFile(folder.processPath(of: name)) }
    }
}
