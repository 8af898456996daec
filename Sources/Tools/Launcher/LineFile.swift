public import Configuration
import Platform
public import Primitives

/// A text that grows line by line.
public struct LineFile: Sendable {
    public let path: String

    /// Makes the folder where it lies; the file comes with its first line.
    public init(_ name: String, in folder: String) throws(TestnetError) {
        try System.makeDirectories(folder)
        path = "\(folder)/\(name)"
    }

    /// - Throws: Where there is a file that cannot be read.
    public func lines() throws(ConfigurationError) -> [Bytes] {
        guard System.exists(path) else { return [] }
        return try SettingsFile.read(path).split(separator: UInt8(ascii: "\n")).map(Bytes.init)
    }

    /// - Parameter line: Without its end.
    public func append(_ line: Bytes) throws(TestnetError) {
        let file = unsafe open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw .operation("cannot open \(path)", reason: systemReason()) }
        defer { close(file) }
        let text = line + [UInt8(ascii: "\n")]
        let count = unsafe text.withUnsafeBytes { unsafe write(file, $0.baseAddress, $0.count) }
        guard count == text.count else { throw .operation("cannot write \(path)", reason: systemReason()) }
    }
}
