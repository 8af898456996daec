internal import Platform

/// A process that a launcher started for a node: it writes to the log beside its configuration.
struct LaunchedNode: Equatable {
    let name: String
    let identity: ProcessIdentity
    /// The network's folder as it is now, also where it was moved; where it was deleted, as it was.
    let directory: String
    /// Whether the folder, or at least the node's log, has been deleted.
    let isDeleted: Bool

    /// nil where `process` is none of these, such as a node that somebody started by hand.
    init?(process: Int32, commandLine: String) throws(PlatformError) {
        guard commandLine.hasSuffix("/config.json"), commandLine.contains(" run --config "),
            let folder = commandLine.split(separator: "/").dropLast().last,
            let log = try ThisMachine.processes.standardOutput(of: process), log.path.hasSuffix("/\(folder)/log"),
            let identity = ProcessIdentity(running: process)
        else { return nil }
        (name, self.identity, isDeleted) = (String(folder), identity, log.isDeleted)
        directory = String(log.path.dropLast("/\(name)/log".count))
    }

    /// Also nil if the system cannot be asked.
    init?(process: Int32) {
        guard let summary = try? ThisMachine.processes.summary(of: process) else { return nil }
        try? self.init(process: process, commandLine: summary.commandLine)
    }
}

extension NetworkFolder {
    /// Nodes that were started from this folder and that it no longer knows: it, or the file with their process's
    /// number, was deleted while they ran.
    func strays() throws(PlatformError) -> [LaunchedNode] {
        let place = System.absolute(path)
        let known = Set(System.names(in: path).compactMap { NodeProcess($0, in: self).identity })
        return try ThisMachine.processes.commandLines()
            .map { entry throws(PlatformError) in try LaunchedNode(process: entry.key, commandLine: entry.value) }
            .compactMap(\.self)
            .filter { $0.directory == place && !known.contains($0.identity) }
            .sorted { $0.name < $1.name }
    }
}

extension LaunchedNode {
    /// "cn1 (123)".
    var text: String { "\(name) (\(identity.id))" }
}
