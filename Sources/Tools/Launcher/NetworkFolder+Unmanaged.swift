internal import Configuration
internal import Platform
internal import Primitives

// A process is unmanaged if it runs in this directory, but no launcher that shares our process table has started it.
// Nodes and services lock their databases, and a lock is visible from every PID and network namespace.
extension NetworkFolder {
    private static let lockSuffix: String = ".sqlite.lock"

    /// Those of the nodes and services that are unmanaged.
    func unmanaged(among names: [String]) throws(TestnetError) -> [String] {
        func isUnknown(_ name: String) -> Bool { NodeProcess(name, in: self).state == .stopped }
        var locked: [String] = []
        for name in names.filter(isUnknown) where try hasLockedData(name) { locked.append(name) }
        guard !locked.isEmpty else { return [] }
        let launched: [String] = try askSystem(strays).map(\.name)
        return locked.filter { !launched.contains($0) && isUnknown($0) }
    }

    /// Whatever deletes or replaces the files of nodes or services calls this before it changes anything.
    ///
    /// - Parameters:
    ///   - names: By default, all of this chain and its descendants, even if a record is damaged.
    ///   - arguments: What the user has to do with the supervisor, in this program's words.
    package func requireNoUnmanaged(among names: [String]? = nil, to doing: String, instead arguments: String = "down")
        throws(TestnetError)
    {
        var found: [String] = try unmanaged(among: names ?? System.names(in: path))
        for (name, child) in names == nil ? descendants : [] {
            found += try child.unmanaged(among: System.names(in: child.path)).map { "\(name)/\($0)" }
        }
        guard !found.isEmpty else { return }
        let advice: String =
            NetworkLocation(of: self).supervisorAdvice(arguments)
            ?? "use the supervisor, container or terminal that started \(found.count == 1 ? "it" : "them")"
        throw .operation(
            "cannot \(doing)",
            reason: "\(found.enumeration) \(found.count == 1 ? "is" : "are") running, and not under the control of "
                + "this command; \(advice)")
    }

    func hasLockedData(_ name: String) throws(TestnetError) -> Bool {
        let own: String = directory(of: name)
        var locks: [String] = System.names(in: own).filter { $0.hasSuffix(Self.lockSuffix) }.map { "\(own)/\($0)" }
        // A service has another kind of configuration, and that of a node may be damaged.
        let data: String = (try? NodeConfiguration(file: configPath(of: name)))?.dataDirectory ?? "\(own)/data"
        locks.append("\(data)/chain\(Self.lockSuffix)")
        for lock in locks where try Self.isLocked(lock) { return true }
        return false
    }

    private static func isLocked(_ path: String) throws(TestnetError) -> Bool {
        let file: Int32 = unsafe open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        if file < 0, errno == ENOENT || errno == ENOTDIR { return false }
        defer { if file >= 0 { close(file) } }
        // A process that starts at this moment waits for a shared lock to end.
        guard file >= 0, flock(file, LOCK_SH | LOCK_NB) == 0 else {
            let code: Int32 = errno
            if code == EWOULDBLOCK { return true }
            throw .operation("cannot check whether a running process has locked \(path)", reason: systemReason(code))
        }
        _ = flock(file, LOCK_UN)
        return false
    }
}

extension NodeProcess {
    /// The last check before its files are deleted. It also finds a process whose id the launcher has lost.
    func requireStopped() throws(TestnetError) {
        let doing: String = "delete the files of \(name)"
        try folder.requireNoUnmanaged(among: [name], to: doing, instead: "stop \(name)")
        guard try folder.hasLockedData(name) else { return }
        throw .operation(
            "cannot \(doing)", reason: "it is still running; run `\(Invocation.testnet("down", in: folder.path))`")
    }
}
