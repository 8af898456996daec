import Platform

/// An exclusive lock on an existing file or directory. It ends with its process at the latest.
package final class AdvisoryLock: Sendable {
    private let file: Int32

    package init(on path: String) throws(ConfigurationError) {
        let opened: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard opened >= 0 else { throw .inaccessible(file: path, reason: SettingsFile.reason(path)) }
        file = opened
    }

    deinit { close(file) }

    /// False if another has the lock. A file system without locks grants it to everyone.
    package func take() -> Bool { flock(file, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK }

    package func release() { _ = flock(file, LOCK_UN) }

    package static func isTaken(on path: String) -> Bool {
        let file: Int32 = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return false }
        defer { close(file) }
        return flock(file, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK
    }
}
