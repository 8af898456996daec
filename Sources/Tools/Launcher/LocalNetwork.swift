package import Chain
internal import ChainClient
package import Configuration
internal import Primitives

/// A network of processes on this machine: its folder, and what can be done to it.
public struct LocalNetwork: Sendable {
    public let folder: NetworkFolder
    public let record: NetworkRecord

    /// Opens the network in `folder`, running or not.
    public init(_ folder: NetworkFolder) throws(TestnetError) {
        self.folder = folder
        record = try folder.record()
    }

    init(folder: NetworkFolder, record: NetworkRecord) {
        (self.folder, self.record) = (folder, record)
    }

    /// What the chain began with.
    package func genesis() throws(TestnetError) -> Genesis {
        try configured { () throws(ConfigurationError) in try folder.genesis() }
    }

    public func process(_ node: NodeRecord) -> NodeProcess { NodeProcess(node.name, in: folder) }

    /// The nodes whose process exists, paused ones too.
    public var runningNodes: [NodeRecord] { record.nodes.filter { process($0).state != .stopped } }

    /// Starts a node's process and waits until its JSON-RPC answers, for as long as it makes progress.
    ///
    /// - Returns: false if it ran already.
    /// - Throws: `.late` and `.interrupted` leave it running.
    public func start(
        _ node: NodeRecord, executable: String, within deadline: Duration = Readiness.deadline,
        report: @Sendable @escaping (String) -> Void = { _ in }
    ) async throws(TestnetError) -> Bool {
        let lock = try FolderLock(folder)
        defer { _ = lock }
        return try await startLocked(node, executable: executable, within: deadline, report: report)
    }

    func startLocked(
        _ node: NodeRecord, executable: String, within deadline: Duration = Readiness.deadline,
        report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) -> Bool {
        try requireOwnProcesses(to: "start \(node.name)", instead: "start \(node.name)")
        guard process(node).state == .stopped else { return false }
        try process(node).requireManaged(to: "start")
        try await requireNoOtherProcess(of: [node], to: "start \(node.name)")
        try await PortClaim.check(try PortClaim.all(of: [node], in: folder), canMove: false, report)
        let identity = try process(node).start(executable: executable)
        let readiness = Readiness(network: self, report: report)
        try await readiness.wait(for: node, identity, height: 0, within: deadline)
        guard !Task.isCancelled else { throw .interrupted(running: [node.name], directory: folder.path) }
        return true
    }

    /// Returns how far the other nodes have the chain of a stopped node, or throws to keep its data. The launcher reads no
    /// database.
    package typealias CopySearch = @Sendable (LocalNetwork, NodeRecord) async throws(TestnetError) -> ResyncTarget

    /// Stops a node, deletes its data but never its key, and starts it again: it fetches the chain from the others.
    ///
    /// - Throws: `.onlyNode` before anything is done where no other node runs that could give it the chain.
    package func resync(
        _ node: NodeRecord, after findCopy: CopySearch, executable: String,
        within deadline: Duration = Readiness.deadline,
        report: @Sendable @escaping (String) -> Void
    ) async throws(TestnetError) {
        let lock = try FolderLock(folder)
        defer { _ = lock }
        try requireOwnProcesses(to: "delete the data of \(node.name)", instead: "resync \(node.name)")
        guard record.nodes.contains(where: { $0.name != node.name && process($0).state == .running }) else {
            throw .onlyNode(node: node.name, hasOthers: record.nodes.count > 1, directory: folder.path)
        }
        try await requireNoOtherProcess(of: [node], to: "delete the data of \(node.name)")
        let data = try dataDirectory(of: node)
        let end: NodeProcess.End = try await process(node).stop()
        report(end.text(node.name))
        try process(node).requireStopped()
        do throws(TestnetError) {
            let target: ResyncTarget = try await findCopy(self, node)
            try System.makeDirectories(data)
            try configured { () throws(ConfigurationError) in try target.write(in: data) }
        } catch {
            if end != .wasNotRunning {
                _ = try await startLocked(node, executable: executable, within: deadline, report: report)
                report("started \(node.name) again")
            }
            throw error
        }
        try NetworkFolder.chainData.remove(in: data)
        report("deleted the data of \(node.name)")
        _ = try await startLocked(node, executable: executable, within: deadline, report: report)
    }

    func dataDirectory(of node: NodeRecord) throws(TestnetError) -> String {
        try configured { () throws(ConfigurationError) in
            System.absolute(try NodeConfiguration(file: folder.configPath(of: node.name)).dataDirectory)
        }
    }

    /// Ends a node's process with SIGTERM, and with SIGKILL after `NodeProcess.stopDeadline`.
    public func stop(_ node: NodeRecord) async throws(TestnetError) -> NodeProcess.End { try await stop(process(node)) }

    package func stop(_ node: NodeProcess) async throws(TestnetError) -> NodeProcess.End {
        try requireOwnProcesses(to: "stop \(node.name)", instead: "stop \(node.name)")
        let lock = try FolderLock(folder)
        defer { _ = lock }
        return try await node.stop()
    }

    /// Ends a node's process with SIGKILL, as a crash would.
    public func kill(_ node: NodeRecord) async throws(TestnetError) -> NodeProcess.End { try await kill(process(node)) }

    package func kill(_ node: NodeProcess) async throws(TestnetError) -> NodeProcess.End {
        try requireOwnProcesses(to: "kill \(node.name)", instead: "kill \(node.name)")
        let lock = try FolderLock(folder)
        defer { _ = lock }
        return try await node.kill()
    }

    /// Freezes a node with SIGSTOP, or lets it go on.
    public func setPaused(_ paused: Bool, _ node: NodeRecord) async throws(TestnetError) {
        let words: String = "\(paused ? "pause" : "resume") \(node.name)"
        try requireOwnProcesses(to: words, instead: words)
        try await process(node).setPaused(paused)
    }

    /// Stops every node at the same time.
    ///
    /// - Returns: How each of them ended, in the record's order.
    public func down() async throws(TestnetError) -> [(node: NodeRecord, end: NodeProcess.End)] {
        let lock = try FolderLock(folder)
        defer { _ = lock }
        try await recordMovedNodes()
        return try await stopAll(record.nodes)
    }

    func stopAll(_ nodes: [NodeRecord]) async throws(TestnetError) -> [(node: NodeRecord, end: NodeProcess.End)] {
        // One that will not end must not keep the others from being stopped.
        let ends = try await together(nodes) { node throws(TestnetError) -> Result<NodeProcess.End, TestnetError> in
            do throws(TestnetError) { return .success(try await process(node).stop()) } catch { return .failure(error) }
        }
        var stopped: [(node: NodeRecord, end: NodeProcess.End)] = []
        for (node, end) in zip(nodes, ends) { stopped.append((node: node, end: try end.get())) }
        return stopped
    }
}

/// Does `work` for all items at once, and returns or throws when all of it has ended.
///
/// The first failure cancels the rest, and is thrown.
package func together<Item: Sendable, Value: Sendable>(
    _ items: [Item], _ work: @Sendable @escaping (Item) async throws(TestnetError) -> Value
) async throws(TestnetError) -> [Value] {
    let outcome = await withTaskGroup(
        of: (Int, Result<Value, TestnetError>).self, returning: Result<[Value], TestnetError>.self
    ) { group in
        for (index, item) in items.enumerated() {
            group.addTask {
                do throws(TestnetError) {
                    return (index, .success(try await work(item)))
                } catch {
                    return (index, .failure(error))
                }
            }
        }
        var values: [(Int, Value)] = []
        var failure: TestnetError?
        for await (index, result) in group {
            switch result {
            case .success(let value): values.append((index, value))
            case .failure(let error) where failure == nil:
                failure = error
                group.cancelAll()
            case .failure: break
            }
        }
        return failure.map { .failure($0) } ?? .success(values.sorted { $0.0 < $1.0 }.map(\.1))
    }
    return try outcome.get()
}
