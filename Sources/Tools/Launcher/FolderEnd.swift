internal import Configuration
internal import Primitives

extension NetworkFolder {
    /// The processes that features run beside the nodes, such as channel nodes. They stop with the network, and its
    /// snapshots include their directories.
    package var services: [NodeProcess] {
        System.names(in: path).filter { System.exists("\(directory(of: $0))/\(Self.serviceMarker)") }
            .map { NodeProcess($0, in: self) }
    }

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
        try await endStrays(report)
        for service in services where service.state != .stopped { report(try await service.stop().text(service.name)) }
        let ends: [(node: NodeRecord, end: NodeProcess.End)] = try await network.down()
        let isLarge: Bool = ends.count > NetworkSize.smallMax
        for (node, end) in ends where !isLarge || end != .stopped { report(end.text(node.name)) }
        let stopped: [String] = ends.filter { $0.end == .stopped }.map(\.node.name)
        if isLarge, !stopped.isEmpty { report(NodeProcess.End.stopped.text(stopped.listing)) }
    }

    /// Stops every node that was started from this folder and removes the folder with everything in it. One that is a
    /// link or another's to remove stays, empty.
    ///
    /// Also removes what an interrupted `up` left; refuses a folder that is not ours.
    public func reset(report: (String) -> Void = { _ in }) async throws(TestnetError) {
        guard System.exists(path) else {
            if try await endStrays(report) { return }
            throw .noNetwork(directory: path)
        }
        _ = try holdsNetwork()
        try requireNoUnmanaged(to: "delete \(path)", instead: "reset")
        let lock = try FolderLock(self)
        defer { _ = lock }
        for (_, child) in children { try await child.reset(report: report) }
        // By the files of processes alone: a damaged record must not keep anybody from starting anew.
        let running = System.names(in: path).map { NodeProcess($0, in: self) }.filter { $0.state != .stopped }
        _ = try await together(running) { process throws(TestnetError) in try await process.stop() }
        try await endStrays(report)
        // Without a readable record, the ports stay claimed until this process exits.
        if let record = try? record() { Ports.release(base: record.basePort, nodes: record.nodes.count) }
        report(try remove() ? "removed \(path)" : "emptied \(path)")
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
