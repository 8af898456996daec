internal import Primitives
public import Wasm

/// How the output of a program is shown to people.
public enum ResultFormat: Sendable {
    case hex
    /// UTF-8 in double quotes, on one line. The output is untrusted, so anything that could control a terminal is escaped.
    case text

    /// Bytes of output in a table cell or a log line: one EVM word.
    private static let abbreviatedBytesMax = 32
    private static let scalarBytesMax = 4
    private static let namedEscapes: [Unicode.Scalar: String] = [
        "\n": #"\n"#, "\r": #"\r"#, "\t": #"\t"#, "\"": #"\""#, "\\": #"\\"#,
    ]

    /// The output of a program, or its trap.
    public func string(for result: RunEnding) -> String {
        result.status == 0 ? string(for: result.output) : result.description
    }

    package func abbreviatedString(for result: RunEnding) -> String {
        guard result.status == 0, result.output.count > Self.abbreviatedBytesMax else { return string(for: result) }
        return string(for: Bytes(result.output.prefix(Self.abbreviatedBytesMax))) + "…"
    }

    func string(for output: Bytes) -> String {
        guard self == .text else { return output.hex }
        var (text, rest) = ("", output[...])
        while let byte = rest.first {
            let scalar = (1...Self.scalarBytesMax).lazy
                .compactMap { [rest] in String(validating: rest.prefix($0), as: UTF8.self)?.unicodeScalars.first }.first
            text += scalar.map(Self.escaped) ?? #"\x"# + [byte].hex.dropFirst(2)
            rest = rest.dropFirst(scalar?.utf8.count ?? 1)
        }
        return "\"\(text)\""
    }

    private static func escaped(_ scalar: Unicode.Scalar) -> String {
        if let escape = namedEscapes[scalar] { return escape }
        switch scalar.properties.generalCategory {
        // Format characters include the overrides that reverse the direction of text.
        case .control, .format, .lineSeparator, .paragraphSeparator, .unassigned:
            return #"\u{"# + String(scalar.value, radix: 16) + "}"
        default: return String(scalar)
        }
    }
}
