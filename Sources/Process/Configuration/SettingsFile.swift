public import Primitives

#if canImport(Glibc)
    internal import Glibc
#else
    internal import Darwin
#endif

/// Reads and writes small files, with the operating system's reason in the error.
public enum SettingsFile {
    /// No file of settings is larger; a genesis with ten thousand accounts fits.
    public static let bytesMax = 64 << 20

    /// The whole content of the file at `path`.
    public static func read(
        _ path: String, bytesMax: Int = SettingsFile.bytesMax
    ) throws(ConfigurationError) -> Bytes {
        let file = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw refusal(path) }
        defer { close(file) }
        var bytes = Bytes()
        var chunk = Bytes(repeating: 0, count: 64 << 10)
        while true {
            let count = unsafe chunk.withUnsafeMutableBytes { unsafe Self.readSome(file, $0) }
            guard count >= 0 else { throw refusal(path) }
            guard count > 0 else { return bytes }
            guard bytes.count + count <= bytesMax else {
                throw .inaccessible(file: path, reason: "larger than \(bytesMax.grouped) bytes")
            }
            bytes += chunk[..<count]
        }
    }

    private static func readSome(_ file: Int32, _ buffer: UnsafeMutableRawBufferPointer) -> Int {
        while true {
            #if canImport(Glibc)
                let count = unsafe Glibc.read(file, buffer.baseAddress, buffer.count)
            #else
                let count = unsafe Darwin.read(file, buffer.baseAddress, buffer.count)
            #endif
            if count < 0, errno == EINTR { continue }
            return count
        }
    }

    /// Writes `bytes` to a new file beside `path` and renames it: readers see the old content or the new, also after
    /// the machine has lost its power.
    ///
    /// - Parameter mode: Permission bits; 0o600 for secrets.
    public static func write(_ bytes: Bytes, to path: String, mode: UInt16 = 0o644) throws(ConfigurationError) {
        let draft = "\(path).draft-\(getpid())"
        _ = unsafe unlink(draft)
        let file = unsafe open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode_t(mode))
        guard file >= 0 else { throw refusal(path) }
        guard writeAll(bytes, to: file), sync(file), unsafe rename(draft, path) == 0 else {
            let error = refusal(path)
            close(file)
            _ = unsafe unlink(draft)
            throw error
        }
        close(file)
        try syncFolder(of: path)
    }

    /// Makes the name of what is at `path` durable. Without this a new file may be gone after a loss of power.
    public static func syncFolder(of path: String) throws(ConfigurationError) {
        let parent = path.lastIndex(of: "/").map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
        let folder = unsafe open(parent, O_RDONLY | O_CLOEXEC)
        guard folder >= 0 else { throw refusal(parent) }
        defer { close(folder) }
        // Some file systems keep names without being asked, and refuse the question.
        guard fsync(folder) == 0 || errno == EINVAL || errno == ENOTSUP else { throw refusal(parent) }
    }

    private static func writeAll(_ bytes: Bytes, to file: Int32) -> Bool {
        var offset = 0
        while offset < bytes.count {
            let count = unsafe bytes.withUnsafeBytes { buffer in
                unsafe systemWrite(file, buffer.baseAddress.map { unsafe $0 + offset }, buffer.count - offset)
            }
            if count < 0, errno == EINTR { continue }
            guard count > 0 else { return false }
            offset += count
        }
        return true
    }

    private static func sync(_ file: Int32) -> Bool {
        #if canImport(Darwin)
            // There fsync leaves the bytes in the drive's cache.
            if fcntl(file, F_FULLFSYNC) == 0 { return true }
        #endif
        return fsync(file) == 0
    }

    private static func systemWrite(_ file: Int32, _ bytes: UnsafeRawPointer?, _ count: Int) -> Int {
        #if canImport(Glibc)
            unsafe Glibc.write(file, bytes, count)
        #else
            unsafe Darwin.write(file, bytes, count)
        #endif
    }

    /// The permission bits of the file at `path`, or nil if there is none.
    static func mode(_ path: String) -> UInt16? {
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

    private static func refusal(_ path: String) -> ConfigurationError {
        .inaccessible(file: path, reason: reason(path))
    }

    /// Why the system has just refused `path`. A container's volume often belongs to somebody else.
    public static func reason(_ path: String) -> String {
        let code = errno
        let words = unsafe String(cString: strerror(code))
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
