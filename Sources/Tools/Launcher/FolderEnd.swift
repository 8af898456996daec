internal import Configuration
internal import Primitives

extension NetworkFolder {
    /// The name of a file in the directory of each service.
    package static let serviceMarker = "service"

    /// Stops every node that was started from this folder, also where the folder has been deleted since, and those of all
    /// chains below.
    ///
    /// - Parameter report: Is given a line for each of them.
    public func down(report: (String) -> Void) async throws(TestnetError) {
        guard try holdsNetwork() else {
            if try await endStrays(report) { return }
            throw .noNetwork(directory: path)
        }
        try LocalNetwork(self).requireOwnProcesses(to: "stop the network", instead: "down")
        // Children first, so that none reports its parent as missing.
        for (name, child) in descendants.reversed() where try !LocalNetwork(child).runningNodes.isEmpty {
            try await child.stopNodes { report("\(name): \($0)") }
        }
        try await stopNodes(report)
        try requireNoUnmanaged(to: "stop the whole network")
    }

    private func stopNodes(_ report: (String) -> Void) async throws(TestnetError) {
        let network = try LocalNetwork(self)
        // First, because stopping them by name would restore their pid files, which needs disk space.
        try await network.removeTwins()
        try await endStrays(report)
        for service in services where service.state != .stopped { report(try await service.stop().text(service.name)) }
        let ends: [(node: NodeRecord, end: NodeProcess.End)] = try await network.down()
        let isLarge: Bool = ends.count > NetworkSize.smallMax
        for (node, end) in ends where !isLarge || end != .stopped { report(end.text(node.name)) }
        let stopped: [String] = ends.filter { $0.end == .stopped }.map(\.node.name)
        if isLarge, !stopped.isEmpty { report(NodeProcess.End.stopped.text(stopped.listing)) }
    }

    /// Stops every node that was started from this folder and deletes the network's files, and the folder if it is then
    /// empty. One that is a link or another's to remove stays.
    ///
    /// Also removes what an interrupted `up` left; refuses a folder that is not ours.
    /// - Returns: The names that remain in the folder.
    @discardableResult
    public func reset(includingSnapshots: Bool = false, report: (String) -> Void = { _ in }) async throws(TestnetError)
        -> [String]
    {
        guard System.exists(path) else {
            if try await endStrays(report) { return [] }
            throw .noNetwork(directory: path)
        }
        _ = try holdsNetwork()
        try requireNoUnmanaged(to: "delete \(path)", instead: "reset")
        let lock = try FolderLock(self)
        defer { _ = lock }
        for (_, child) in children { try await child.reset(report: report) }
        // By the files of processes alone: a damaged record must not keep anybody from starting anew.
        let running = members.filter { $0.state != .stopped }
        _ = try await together(running) { process throws(TestnetError) in try await process.stop() }
        try await endStrays(report)
        // Without a readable record, the ports stay claimed until this process exits.
        if let record = try? record() { Ports.release(base: record.basePort, nodes: record.nodes.count) }
        let kept: [String] = try remove(includingSnapshots: includingSnapshots)
        let shown: [String] = kept.map { System.isDirectory("\(path)/\($0)") ? "\($0)/" : $0 }
        report(
            kept.isEmpty
                ? "\(System.exists(path) ? "emptied" : "removed") \(path)"
                : "deleted the network in \(path), and kept \(shown.joined(separator: ", "))")
        return kept
    }

    /// Ends the nodes that the folder no longer knows.
    ///
    /// - Returns: Whether there were any.
    @discardableResult
    func endStrays(onlyDeleted: Bool = false, _ report: (String) -> Void) async throws(TestnetError) -> Bool {
        let strays = try askSystem(strays).filter { $0.isDeleted || !onlyDeleted }
        guard !strays.isEmpty else { return false }
        _ = try await together(strays) { stray throws(TestnetError) in
            try await NodeProcess.stop(stray.identity, name: stray.name)
        }
        let names = strays.map(\.text).joined(separator: ", ")
        report("stopped \(names), left running after \(path) was deleted or changed")
        return true
    }
}
