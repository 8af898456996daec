import Synchronization

/// The directories that are deleted when their owner exits. Only their files may skip disk syncs.
///
/// They are known by absolute path, so a copy of a network, or a cache that it shares, is synced as usual.
package enum TemporaryDirectories {
    /// Passes one directory on to the processes that work in it.
    private static let variable: String = "FIRETOWER_TEMPORARY_DIRECTORY"
    private static let paths: Mutex<[String]> = Mutex(environmentValue(variable).map { [$0] } ?? [])

    package static func add(_ path: String) { paths.withLock { $0.append(path) } }

    package static func contain(_ path: String) -> Bool { directory(of: path) != nil }

    /// The environment variables for a process whose files are at `path`.
    package static func environment(for path: String) -> [String: String] {
        directory(of: path).map { [variable: $0] } ?? [:]
    }

    private static func directory(of path: String) -> String? {
        let found: String? = paths.withLock { $0.first { (path + "/").utf8.starts(with: ($0 + "/").utf8) } }
        return found == nil || path.utf8.split(separator: UInt8(ascii: "/")).contains { $0.elementsEqual("..".utf8) }
            ? nil : found
    }
}

/// An environment variable of this process. Nil if it is unset or empty.
package func environmentValue(_ name: String) -> String? {
    guard let value = unsafe getenv(name), unsafe value.pointee != 0 else { return nil }
    return unsafe String(cString: value)
}
