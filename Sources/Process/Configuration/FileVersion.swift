package import Platform

/// Tells the versions of a file apart without reading it.
package struct FileVersion: Equatable, Sendable {
    private let number: UInt64?
    package let size: UInt64
    package let modified: Date?

    /// Nil if there is no such file.
    package init?(of path: String) {
        guard let found = try? FileManager.default.attributesOfItem(atPath: path) else { return nil }
        (number, size) = (found[.systemFileNumber] as? UInt64, found[.size] as? UInt64 ?? 0)
        modified = found[.modificationDate] as? Date
    }
}
