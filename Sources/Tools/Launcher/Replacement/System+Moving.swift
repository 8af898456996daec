internal import Configuration
internal import Platform

// The system calls that a replacement of the chain needs.
extension System {
    /// Unlike `exists`, it is true for a symbolic link that leads nowhere.
    static func isPresent(_ path: String) -> Bool { exists(path) || isLink(path) }

    static func directory(of path: String) -> String { path.lastIndex(of: "/").map { String(path[..<$0]) } ?? "." }

    static func move(_ source: String, to target: String) throws(TestnetError) {
        guard unsafe rename(source, target) != 0 else { return }
        throw .operation("cannot move \(source) to \(target)", reason: SettingsFile.reason(target))
    }

    /// Gives a file a second name, or copies it if the file system cannot. Neither may be changed while both exist.
    package static func share(_ source: String, as target: String) throws {
        try makeDirectories(directory(of: target))
        if unsafe link(source, target) != 0 { try FileManager.default.copyItem(atPath: source, toPath: target) }
    }

    static func sync(_ path: String) throws(TestnetError) {
        try configured { () throws(ConfigurationError) in try SettingsFile.sync(path) }
    }

    static func syncTree(_ path: String) throws(TestnetError) {
        var status: stat = .init()
        guard unsafe lstat(path, &status) == 0 else { throw .operation("cannot read \(path)", reason: systemReason()) }
        // A shared file is as durable as its original. Closing it would also end this process's SQLite locks on it.
        guard status.st_mode & S_IFMT == S_IFDIR || (status.st_mode & S_IFMT == S_IFREG && status.st_nlink == 1) else {
            return
        }
        for name in names(in: path) { try syncTree("\(path)/\(name)") }
        try sync(path)
    }
}
