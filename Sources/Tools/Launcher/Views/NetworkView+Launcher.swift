import Configuration

extension NetworkView {
    /// The directory of a network whose processes this command may start and stop.
    ///
    /// - Parameters:
    ///   - doing: Completes "cannot …", such as "stop cn1".
    ///   - arguments: This program's arguments for it. The refusal has the supervisor's equivalent.
    package func requireLauncher(to doing: String, instead arguments: String) throws(TestnetError) -> LocalNetwork {
        guard let launched else { throw location.refusal(to: doing, instead: arguments) }
        // A single node that runs by hand, as under a debugger, leaves the others to the launcher.
        if launched.runningNodes.isEmpty {
            try launched.folder.requireNoUnmanaged(among: record.nodes.map(\.name), to: doing, instead: arguments)
        }
        return launched
    }
}

extension LocalNetwork {
    /// Refuses to start or end what a supervisor starts and ends.
    package func requireOwnProcesses(to doing: String, instead arguments: String = "up") throws(TestnetError) {
        _ = try requireLauncher(to: doing, instead: arguments)
    }

    /// The supervisor that the directory was prepared for. Nil if the launcher is in charge.
    var preparedSupervisor: Supervisor? {
        guard record.hosts != nil else { return record.supervisor.flatMap { runningNodes.isEmpty ? $0 : nil } }
        return record.supervisor ?? Supervisor(record.hosts == .byName ? .compose : .other)
    }
}
