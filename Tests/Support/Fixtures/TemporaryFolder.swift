public import Foundation

/// A folder of its own for one test, removed with everything in it.
public final class TemporaryFolder: Sendable {
    public let path: String

    /// The number of this process follows it, so that a later run can tell what a dead one left behind.
    public static let prefix = "firetower-test-"

    public init() throws {
        let name = "\(Self.prefix)\(ProcessInfo.processInfo.processIdentifier)-\(UUID().uuidString.prefix(8))"
        let url = FileManager.default.temporaryDirectory.appending(path: name)
        try FileManager.default.createDirectory(at: url, withIntermediateDirectories: true)
        path = url.path(percentEncoded: false)
    }

    deinit {
        // A folder that cannot be removed is the system's to clean: it lies among temporary files.
        try? FileManager.default.removeItem(atPath: path)
    }

    /// An empty file.
    public func file(_ name: String) throws -> URL {
        let url = URL(filePath: "\(path)/\(name)")
        try Data().write(to: url)
        return url
    }

    @discardableResult
    public func write(_ text: String, to name: String, mode: Int = 0o644) throws -> String {
        let file = "\(path)/\(name)"
        if mode & 0o100 == 0 {
            try Data(text.utf8).write(to: URL(filePath: file))
        } else {
            // A process that another test is starting would inherit the open file, and Linux would refuse to run it.
            let writer = try Process.run(
                URL(filePath: "/bin/sh"), arguments: ["-c", #"printf %s "$1" > "$0""#, file, text])
            writer.waitUntilExit()
        }
        try FileManager.default.setAttributes([.posixPermissions: mode], ofItemAtPath: file)
        return file
    }

    public func text(_ name: String) throws -> String {
        try String(contentsOf: URL(filePath: "\(path)/\(name)"), encoding: .utf8)
    }
}
