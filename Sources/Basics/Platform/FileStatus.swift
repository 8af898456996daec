/// A file's identity, size and times. Times are in nanoseconds since 1970.
package struct FileStatus: Sendable {
    package let inode: UInt64
    package let size: UInt64
    /// The modification time (mtime), which programs can set.
    package let modified: UInt64
    /// The change time (ctime), which only the system sets.
    package let changed: UInt64

    /// Nil on failure, with the reason in `errno`.
    package init?(descriptor: Int32) {
        var status: stat = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { return nil }
        self.init(status)
    }

    /// Nil on failure, with the reason in `errno`.
    package init?(path: String) {
        var status: stat = stat()
        guard unsafe lstat(path, &status) == 0 else { return nil }
        self.init(status)
    }

    private init(_ status: stat) {
        inode = UInt64(status.st_ino)
        size = UInt64(status.st_size)
        #if canImport(Darwin)
            modified = Self.nanoseconds(status.st_mtimespec)
            changed = Self.nanoseconds(status.st_ctimespec)
        #else
            modified = Self.nanoseconds(status.st_mtim)
            changed = Self.nanoseconds(status.st_ctim)
        #endif
    }

    private static func nanoseconds(_ time: timespec) -> UInt64 {
        UInt64(truncatingIfNeeded: time.tv_sec) &* 1_000_000_000 &+ UInt64(truncatingIfNeeded: time.tv_nsec)
    }
}
