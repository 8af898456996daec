/// The last lines of a node's log, for an error message.
public struct LogTail: Sendable, CustomStringConvertible {
    public let path: String
    public let lines: [String]

    public static let lineMax = 15
    /// Per line of `description`.
    private static let charactersMax: Int = 4_096

    public init(path: String, lines: Int = Self.lineMax) {
        (self.path, self.lines) = (path, LogCursor(atEndOf: path, follows: false).lastLines(lines))
    }

    public var description: String {
        guard !lines.isEmpty else { return "    (nothing in its log, \(path))" }
        let quoted: [String] = lines.map { "    | \($0.prefix(Self.charactersMax))" }
        return (["    last lines of \(path):"] + quoted).joined(separator: "\n")
    }
}
