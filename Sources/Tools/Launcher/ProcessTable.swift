internal import Configuration

#if canImport(Glibc)
    internal import Glibc
#else
    internal import Darwin
#endif

/// The processes of this machine as far as this user may look into them. Read from /proc: elsewhere there are none.
package enum ProcessTable {
    static var all: [Int32] { System.names(in: "/proc").compactMap { Int32($0) } }

    static func arguments(of process: Int32) -> [String] {
        let bytes = (try? SettingsFile.read("/proc/\(process)/cmdline")) ?? []
        return bytes.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The short name by which the system knows a process.
    static func name(of process: Int32) -> String {
        let bytes = (try? SettingsFile.read("/proc/\(process)/comm")) ?? []
        let name = String(decoding: bytes.prefix { $0 != 10 }, as: UTF8.self)
        return name.isEmpty ? "a program" : name
    }

    /// The path of an open file; a deleted one ends in " (deleted)".
    static func path(ofFile file: String, of process: Int32) -> String? {
        System.target(ofLink: "/proc/\(process)/fd/\(file)")
    }

    /// What the system knows of a process, from its state on: proc(5) counts that as field 3, its parent as 4 and its
    /// start in ticks since boot as 22. nil where there is no such process.
    static func statistics(of process: Int32) -> [Substring]? {
        guard process > 0, let line = try? SettingsFile.read("/proc/\(process)/stat") else { return nil }
        // The second field is the command in parentheses and may hold anything, ")" too.
        let text = String(decoding: line, as: UTF8.self)
        guard let end = text.lastIndex(of: ")") else { return nil }
        let fields = text[text.index(after: end)...].split(separator: " ")
        return fields.count > 19 ? fields : nil
    }

    /// How long all its threads have run; nil where the system does not say.
    package static func processorTime(of process: Int32) -> Duration? {
        #if canImport(Glibc)
            var (clock, time) = (clockid_t(), timespec())
            if unsafe clock_getcpuclockid(process, &clock) == 0, unsafe clock_gettime(clock, &time) == 0 {
                return Duration(time)
            }
        #endif
        return nil
    }

    /// Who has the socket with this inode open. Children inherit what their parent has open: then it is the parent.
    static func owner(ofSocket inode: String) -> Int32? {
        guard inode != "0" else { return nil }
        let wanted = "socket:[\(inode)]"
        let holders = all.filter { process in
            System.names(in: "/proc/\(process)/fd").contains { path(ofFile: $0, of: process) == wanted }
        }
        return eldest(of: holders) { statistics(of: $0).flatMap { Int32($0[1]) } }
    }

    /// The first of `processes` whose parent is none of them.
    static func eldest(of processes: [Int32], parent: (Int32) -> Int32?) -> Int32? {
        processes.first { process in parent(process).map { !processes.contains($0) } ?? false } ?? processes.first
    }
}

/// A process that a launcher started for a node: it writes to the log beside its configuration.
struct LaunchedNode: Equatable {
    let name: String
    let identity: ProcessIdentity
    /// The network's folder as it is now, also where it was moved; where it was deleted, as it was.
    let directory: String
    /// Whether the folder, or at least the node's log, has been deleted.
    let isDeleted: Bool

    /// nil where `process` is none of these, such as a node that somebody started by hand.
    init?(process: Int32) {
        let arguments = ProcessTable.arguments(of: process)
        guard arguments.suffix(3).dropLast() == ["run", "--config"],
            let config = arguments.last?.split(separator: "/"), config.count > 1, config.last == "config.json",
            var log = ProcessTable.path(ofFile: "1", of: process), let identity = ProcessIdentity(running: process)
        else { return nil }
        (name, self.identity) = (String(config[config.count - 2]), identity)
        let deleted = " (deleted)"
        isDeleted = log.hasSuffix(deleted)
        if isDeleted { log.removeLast(deleted.count) }
        guard log.hasSuffix("/\(name)/log") else { return nil }
        directory = String(log.dropLast("/\(name)/log".count))
    }
}

extension NetworkFolder {
    /// Nodes that were started from this folder and that it no longer knows: it, or the file with their process's
    /// number, was deleted while they ran.
    func strays() -> [LaunchedNode] {
        let place = System.absolute(path)
        let known = Set(System.names(in: path).compactMap { NodeProcess($0, in: self).identity })
        return ProcessTable.all.compactMap(LaunchedNode.init(process:))
            .filter { $0.directory == place && !known.contains($0.identity) }
            .sorted { $0.name < $1.name }
    }
}

extension LaunchedNode {
    /// "cn1 (123)".
    var text: String { "\(name) (\(identity.id))" }
}
