public import JSON

extension JSONValue {
    /// The document as YAML for people to read and edit, with sorted keys.
    public var yaml: String { lines.joined(separator: "\n") + "\n" }

    /// Block style: members and items on lines of their own, each value that fits behind its key.
    private var lines: [String] {
        switch self {
        case .object(let members) where !members.isEmpty:
            members.sortedFields.flatMap { key, value in Self.entry("\(Self.scalar(key)):", value) }
        case .array(let items) where !items.isEmpty:
            items.flatMap { item in
                let lines = item.lines
                return ["- \(lines[0])"] + lines.dropFirst().map { $0.isEmpty ? "" : "  \($0)" }
            }
        default: [inline]
        }
    }

    private static func entry(_ key: String, _ value: JSONValue) -> [String] {
        switch value {
        case .object(let members) where !members.isEmpty: [key] + value.indented
        case .array(let items) where !items.isEmpty: [key] + value.indented
        case .string(let text) where isBlock(text):
            // The text as it stands, up to the line that is indented less.
            ["\(key) |"] + text.dropLast().split(separator: "\n", omittingEmptySubsequences: false).map { "  \($0)" }
        default: ["\(key) \(value.inline)"]
        }
    }

    private var indented: [String] { lines.map { $0.isEmpty ? "" : "  \($0)" } }

    private var inline: String {
        if case .string(let text) = self { return Self.scalar(text) }
        // Every JSON value is YAML.
        return String(decoding: json(), as: UTF8.self)
    }

    /// Whether `text` can stand as a literal block: lines that YAML gives back byte by byte.
    private static func isBlock(_ text: String) -> Bool {
        text.hasSuffix("\n") && !text.hasSuffix("\n\n") && text.first != " " && text.first != "\n"
            && text.utf8.allSatisfy { $0 == 10 || (32..<127).contains($0) }
    }

    /// Without quotes where no reader can take it for anything but this text.
    private static func scalar(_ text: String) -> String {
        let words = ["true", "false", "null", "yes", "no", "on", "off", "y", "n"]
        let isPlain =
            text.utf8.first.map { (65...90).contains($0 & 0xdf) } == true && !words.contains(text.lowercased())
            && text.utf8.allSatisfy { byte in
                (65...90).contains(byte & 0xdf) || (48...57).contains(byte) || "-_./".utf8.contains(byte)
            }
        return isPlain ? text : String(decoding: JSONValue.string(text).json(), as: UTF8.self)
    }
}
