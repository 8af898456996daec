import Platform
package import Primitives

/// A file of 32-byte words that several processes change under a lock.
package struct WordFile: Sendable {
    private let path: String

    package init(path: String) { self.path = path }

    /// Empty if the file does not exist.
    package func read() throws -> [UInt256] {
        guard FileManager.default.fileExists(atPath: path) else { return [] }
        let bytes: Bytes = try SettingsFile.read(path)
        return stride(from: 32, through: bytes.count, by: 32).map { UInt256(bigEndian: bytes[$0 - 32..<$0]) }
    }

    /// It does not wait for the disk, because each snapshot of a test suite changes such a file.
    package func change<Value>(_ body: (inout [UInt256]) -> Value) throws -> Value {
        let file: Int32 = unsafe open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0o644)
        defer { if file >= 0 { close(file) } }
        if file >= 0, flock(file, LOCK_EX) == 0 {
            var words: [UInt256] = try read()
            let value: Value = body(&words)
            let bytes: Bytes = words.flatMap(\.hash.bytes)
            if Syscall.writeAll(bytes, to: file), ftruncate(file, off_t(bytes.count)) == 0 { return value }
        }
        throw ConfigurationError.inaccessible(file: path, reason: SettingsFile.reason(path))
    }
}
