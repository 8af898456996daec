/// The last lines of a node's log, for an error message.
public struct LogTail: Sendable, CustomStringConvertible {
    public let path: String
    public let lines: [String]

    public static let lineMax = 15
    package static let bytesMax = 64 << 10

    public init(path: String, lines: Int = Self.lineMax) {
        self.path = path
        var found: [String] = Self.lastLines(of: path)
        if found.count < lines { found = Self.lastLines(of: path + LogRotation.previousSuffix) + found }
        self.lines = found.suffix(lines)
    }

    private static func lastLines(of path: String) -> [String] {
        guard let file = LogFile(path) else { return [] }
        let start: UInt64 = file.size - min(file.size, UInt64(bytesMax))
        let all: [Substring] = String(decoding: file.read(from: start), as: UTF8.self).split(separator: "\n")
        // A tail that starts inside the file most likely starts inside a line.
        return all.dropFirst(start > 0 ? 1 : 0).map(String.init)
    }

    public var description: String {
        guard !lines.isEmpty else { return "    (nothing in its log, \(path))" }
        return (["    last lines of \(path):"] + lines.map { "    | \($0)" }).joined(separator: "\n")
    }
}
