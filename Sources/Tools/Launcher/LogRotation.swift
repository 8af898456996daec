import Platform
import Synchronization

/// Limits the log of a process that a launcher has started. A full `log` becomes `log.1`, which replaces the one before.
package enum LogRotation {
    package static let previousSuffix: String = ".1"
    static let defaultBytesMax: Int = 16 << 20
    /// Users may set it for the launcher.
    private static let limitVariable: String = "FIRETOWER_LOG_BYTES"
    /// Tells a process that its output is such a log.
    private static let markVariable: String = "FIRETOWER_ROTATES_LOG"
    private static let bytesMin: Int = 1 << 10

    /// Nil unless this process rotates its log.
    private static let bytesMax: Int? = environmentValue(markVariable).map { _ in (try? limit()) ?? defaultBytesMax }
    private static let lock: Mutex<Void> = Mutex(())

    /// The environment variables that make a process rotate its log.
    static func environment() throws(TestnetError) -> [String: String] {
        _ = try limit()
        return [markVariable: "1"]
    }

    private static func limit() throws(TestnetError) -> Int {
        guard let text = environmentValue(limitVariable) else { return defaultBytesMax }
        guard let count = Int(text), count >= bytesMin else {
            throw .operation(
                "cannot use \(limitVariable)",
                reason: "expected at least \(bytesMin) bytes in digits, found \"\(text)\"")
        }
        return count
    }

    /// Runs `write`, which adds `count` bytes to the output, after making room for them.
    static func writing(_ count: Int, _ write: () -> Void) {
        guard let bytesMax else { return write() }
        lock.withLock { _ in
            var status: stat = stat()
            if unsafe fstat(STDERR_FILENO, &status) == 0, status.st_size > 0, Int(status.st_size) + count > bytesMax {
                rotate()
            }
            write()
        }
    }

    /// If the disk refuses, the line goes to the full log, and the next one tries again.
    private static func rotate() {
        // The network's directory may have been moved. Commands that a node runs have other outputs.
        guard let log = try? ThisMachine.processes.standardOutput(of: getpid()), !log.isDeleted,
            log.path.hasSuffix("/log")
        else { return }
        let draft: String = log.path + ".new"
        let file: Int32 = unsafe open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND | O_CLOEXEC, 0o644)
        guard file >= 0 else { return }
        defer { close(file) }
        guard unsafe rename(log.path, log.path + previousSuffix) == 0 else { return }
        if unsafe rename(draft, log.path) == 0 {
            for output in [STDOUT_FILENO, STDERR_FILENO] { dup2(file, output) }
        } else {
            _ = unsafe rename(log.path + previousSuffix, log.path)
        }
    }
}
