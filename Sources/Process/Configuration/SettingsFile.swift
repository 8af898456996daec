import Platform
public import Primitives

/// Reads and writes small files, with the operating system's reason in the error.
public enum SettingsFile {
    /// No file of settings is larger; a genesis with ten thousand accounts fits.
    public static let bytesMax = 64 << 20

    /// Of a JSON file other than a genesis or a state file. The largest fault file fits.
    package static let jsonBytesMax: Int = 32 << 20

    /// `write` appends this and its process id to the name of a file that is not complete yet.
    package static let draftInfix: String = ".draft-"

    /// The whole content of the file at `path`.
    public static func read(
        _ path: String, bytesMax: Int = SettingsFile.bytesMax
    ) throws(ConfigurationError) -> Bytes {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw refusal(path) }
        defer { close(file) }
        var status: stat = .init()
        guard unsafe fstat(file, &status) == 0 else { throw refusal(path) }
        // A pipe has no size, so reading checks the limit too.
        if status.st_mode & S_IFMT != S_IFREG || status.st_size <= bytesMax {
            if let bytes = Syscall.readAll(file, bytesMax: bytesMax) { return bytes }
            guard errno == EFBIG else { throw refusal(path) }
        }
        throw .inaccessible(file: path, reason: "larger than \(bytesMax.grouped) bytes")
    }

    /// Writes `bytes` to a new file beside `path` and renames it: readers see the old content or the new, also after
    /// the machine has lost its power. For a path that the user has named, use `UserFile`.
    ///
    /// - Parameter mode: Permission bits; 0o600 for secrets.
    public static func write(_ bytes: Bytes, to path: String, mode: UInt16 = 0o644) throws(ConfigurationError) {
        let draft = "\(path)\(draftInfix)\(getpid())"
        _ = unsafe unlink(draft)
        let file = unsafe open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode_t(mode))
        guard file >= 0 else { throw refusal(path) }
        guard Syscall.writeAll(bytes, to: file), TemporaryDirectories.contain(path) || Syscall.sync(file),
            unsafe rename(draft, path) == 0
        else {
            let error = refusal(path)
            close(file)
            _ = unsafe unlink(draft)
            throw error
        }
        close(file)
        try syncFolder(of: path)
    }

    /// Deletes a file of this program by its exact name, if it is there. It never deletes a directory.
    package static func remove(_ path: String) throws(ConfigurationError) {
        guard unsafe unlink(path) == 0 || errno == ENOENT else { throw refusal(path) }
    }

    /// Makes the name of what is at `path` durable. Without this a new file may be gone after a loss of power.
    public static func syncFolder(of path: String) throws(ConfigurationError) {
        try sync(path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? ".")
    }

    /// Makes a file durable, or the names in a directory.
    package static func sync(_ path: String) throws(ConfigurationError) {
        guard !TemporaryDirectories.contain(path) else { return }
        let file: Int32 = unsafe open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
        defer { if file >= 0 { close(file) } }
        guard file >= 0, Syscall.sync(file) else { throw refusal(path) }
    }

    /// The permission bits of the file at `path`, or nil if there is none.
    package static func mode(_ path: String) -> UInt16? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        return UInt16(status.st_mode & 0o777)
    }

    /// The permission bits of the secret at `path` where others may read it whom nobody meant to; else nil.
    ///
    /// A group may read what belongs to somebody else: so Kubernetes hands secrets to a process without rights.
    static func exposure(_ path: String) -> UInt16? {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        let mode = UInt16(status.st_mode & 0o777)
        return mode & (status.st_uid == geteuid() ? 0o077 : 0o037) == 0 ? nil : mode
    }

    /// Takes the file at `path` from the eyes of everybody but its owner, where it is there and open to others.
    public static func makePrivate(_ path: String) throws(ConfigurationError) {
        guard let mode = mode(path), mode & 0o077 != 0 else { return }
        guard unsafe chmod(path, mode_t(mode & 0o700)) == 0 else { throw refusal(path) }
    }

    static func refusal(_ path: String) -> ConfigurationError {
        .inaccessible(file: path, reason: reason(path))
    }

    /// Why the system has just refused `path`. A container's volume often belongs to somebody else.
    public static func reason(_ path: String) -> String {
        let code = errno
        let words = systemReason(code)
        guard code == EACCES else { return words }
        var (place, status) = (path, stat())
        while unsafe stat(place, &status) != 0 {
            guard place != ".", place != "/" else { return words }
            place = place.lastIndex(of: "/").map { $0 == place.startIndex ? "/" : String(place[..<$0]) } ?? "."
        }
        guard status.st_uid != geteuid() else { return words }
        return "\(words): \(place == "." ? "the current directory" : place) belongs to user \(status.st_uid), "
            + "but this program runs as user \(geteuid())"
    }
}

/// Paths as settings write them: relative ones start at the folder of the file that names them,
/// so that a network's folder can be moved as a whole.
public enum SettingsPath {
    /// `path` as seen from the folder of `file`; absolute paths stay.
    public static func resolve(_ path: String, besides file: String) -> String {
        if path.hasPrefix("/") { return path }
        guard let slash = file.lastIndex(of: "/") else { return path }
        return file[...slash] + path
    }
}
