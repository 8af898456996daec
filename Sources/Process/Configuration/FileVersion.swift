package import Platform

/// Tells the versions of a file apart without reading it.
package struct FileVersion: Equatable, Sendable {
    private let number: UInt64
    package let size: UInt64
    package let modified: Date?

    /// Nil if there is no such file.
    package init?(of path: String) {
        // The types of Foundation's numeric attributes differ between systems.
        var status: stat = .init()
        guard unsafe lstat(path, &status) == 0, let found = try? FileManager.default.attributesOfItem(atPath: path)
        else { return nil }
        (number, size) = (UInt64(status.st_ino), UInt64(status.st_size))
        modified = found[.modificationDate] as? Date
    }
}
