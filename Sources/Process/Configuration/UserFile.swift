import Platform
package import Primitives

/// A path that the user has named for output. It may be a symbolic link, a pipe or a device, and stays one.
package struct UserFile: Sendable {
    package let path: String

    package init(_ path: String) { self.path = path }

    private var status: stat? {
        var status: stat = .init()
        return unsafe stat(path, &status) == 0 ? status : nil
    }

    private var type: mode_t? { status.map { $0.st_mode & S_IFMT } }
    private var directory: UserFile { UserFile(URL(filePath: path).deletingLastPathComponent().path) }

    /// Whether it is, or leads to, a regular file.
    package var isRegular: Bool { type == S_IFREG }
    /// Whether it exists and is no regular file, so that it cannot be read back or replaced.
    package var isSpecial: Bool { type.map { $0 != S_IFREG } ?? false }
    package var isSocket: Bool { type == S_IFSOCK }

    /// Whether writing one would overwrite the other, under whatever names.
    package func isSameFile(as other: UserFile) -> Bool {
        func isSame(_ one: stat?, _ two: stat?) -> Bool {
            one != nil && (one?.st_dev, one?.st_ino) == (two?.st_dev, two?.st_ino)
        }
        guard status == nil else { return isRegular && isSame(status, other.status) }
        return isSame(directory.status, other.directory.status)
            && URL(filePath: path).lastPathComponent == URL(filePath: other.path).lastPathComponent
    }

    /// For a command that writes the file only after a long time. It creates nothing.
    package func requireWritable() throws(ConfigurationError) {
        guard type != S_IFDIR, !path.isEmpty, !path.hasSuffix("/") else {
            throw .inaccessible(file: path, reason: "expected the name of a file, not of a directory")
        }
        guard unsafe access(status == nil ? directory.path + "/." : path, W_OK) == 0 else {
            throw SettingsFile.refusal(path)
        }
    }

    /// The contents of a regular file. Empty for anything else.
    package func contents() throws(ConfigurationError) -> Bytes { isRegular ? try SettingsFile.read(path) : [] }

    /// Opens the path and writes to it, as a shell's `>` does.
    ///
    /// - Parameter isPrivate: Whether only the owner may read a regular file.
    package func write(_ bytes: Bytes, isPrivate: Bool = false) throws(ConfigurationError) {
        let file: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_NOCTTY | O_CLOEXEC, isPrivate ? 0o600 : 0o666)
        guard file >= 0 else { throw SettingsFile.refusal(path) }
        defer { close(file) }
        let isRegular: Bool = isRegular
        if isRegular, isPrivate { try SettingsFile.makePrivate(path) }
        guard !isRegular || ftruncate(file, 0) == 0, Syscall.writeAll(bytes, to: file), !isRegular || Syscall.sync(file)
        else { throw SettingsFile.refusal(path) }
    }

    /// For a file whose old contents cannot be produced again. A regular one is replaced atomically, and keeps its mode.
    package func replace(with bytes: Bytes) throws(ConfigurationError) {
        guard isRegular else { return try write(bytes) }
        let target: String = URL(filePath: path).resolvingSymlinksInPath().path
        try SettingsFile.write(bytes, to: target, mode: SettingsFile.mode(target) ?? 0o644)
    }
}
