import Chain
import Crypto
package import JSON
package import Primitives

// The formats of values in files that people write. They accept any letter case, and the white space that copying leaves
// around a value.

extension JSONValue {
    private static let wordBytesMax: Int = 4_096

    /// The string without the white space around a single word. Nil if this is not a string.
    package var trimmedString: String? {
        guard let text = string else { return nil }
        if text.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7f }) { return text }
        // Splitting megabytes into characters takes seconds. Only code is that long, and its white space is ASCII.
        let words: [Substring] =
            text.utf8.count > Self.wordBytesMax
            ? text.utf8.split(maxSplits: 2) { $0 <= 0x20 }.filter { $0.contains { $0 > 0x20 } }.map(Substring.init)
            : text.split(whereSeparator: \.isWhitespace)
        return words.count == 1 ? String(words[0]) : text
    }
}

extension JSONFormat where Value: Sendable {
    /// An object in which an unknown key or a null is an error.
    package static func settings(
        _ title: String, blank: Value, _ declare: (inout FieldTable<Value>) -> Void
    ) -> JSONFormat<Value> {
        object(title, blank: blank) { fields in
            (fields.rejectsUnknownKeys, fields.options) = (true, .readsNull)
            declare(&fields)
        }
    }

    /// A value that is written as a string. `parse` receives the trimmed string.
    package static func word(
        _ expected: String, parse: @escaping @Sendable (String) -> Value?, write: @escaping @Sendable (Value) -> String
    ) -> JSONFormat<Value> {
        scalar(
            expected, schema: JSONSchema.text, parse: { $0.trimmedString.flatMap(parse) }, write: { .string(write($0)) }
        )
    }

    /// One of `choices`, by its name in any letter case.
    package static func keyword(among choices: [Value], by name: @escaping @Sendable (Value) -> String) -> JSONFormat<
        Value
    > {
        word(
            "one of \(choices.map(name).joined(separator: ", "))",
            parse: { word in choices.first { name($0).lowercased() == word.lowercased() } }, write: name)
    }

    /// Reads the settings file at `path`. An error about a key names its line and column.
    package func load(file path: String) throws(ConfigurationError) -> Value {
        try JSONValue.reading(path) { document throws(ConfigurationError) in try load(document, file: path) }
    }

    /// Reads a parsed document. `file` only names it in errors.
    package func load(_ document: JSONValue, file: String) throws(ConfigurationError) -> Value {
        do { return try read(document) } catch { throw ConfigurationError(error, file: file) }
    }
}

extension JSONFormat where Value: RawRepresentable<String> & CaseIterable & Sendable {
    package static var keyword: JSONFormat<Value> { keyword(among: Array(Value.allCases)) { $0.rawValue } }
}

extension JSONFormat where Value: FixedWidthInteger & Sendable {
    /// A non-negative integer, as a number or in a string.
    package static func integer(in range: ClosedRange<Value>) -> JSONFormat<Value> {
        let bounds: String =
            range.upperBound == UInt64.max
            ? "of at least \(range.lowerBound)" : "from \(range.lowerBound) to \(range.upperBound)"
        let schema: JSONValue = [
            "type": "integer", "minimum": .integer(range.lowerBound), "maximum": .integer(range.upperBound),
        ]
        return scalar("an integer \(bounds)", schema: schema) { json in
            let number: Value? = (json.trimmedString.map(JSONValue.string) ?? json).unsigned.flatMap(
                Value.init(exactly:))
            return number.flatMap { range.contains($0) ? $0 : nil }
        } write: {
            .integer($0)
        }
    }
}

extension JSONFormat<UInt256> {
    /// It is written in peb.
    package static let amount: JSONFormat<UInt256> = .scalar(
        "an amount such as \"5000 KLAY\", or peb below 2^256 as an integer, a decimal string or a 0x hex string",
        schema: ["type": ["string", "integer"]]
    ) { json in
        if case .number(let digits) = json { return try? UInt256(decimal: digits) }
        guard let word = json.trimmedString else { return nil }
        return (try? UInt256(decimal: word)) ?? (try? UInt256(hex: word)) ?? UInt256(withUnit: word)
    } write: {
        .string($0.description)
    }
}

extension JSONFormat<Address> {
    /// It is written with the checksum of EIP-55, which is not checked when it is read.
    package static let checksummedAddress: JSONFormat<Address> = .word(
        "an address: 0x and 40 hex digits", parse: { try? Address(hex: $0) }, write: { $0.checksummed })
}

extension JSONFormat<Bytes> {
    /// The 0x may be missing, because compilers print code without it.
    package static let code: JSONFormat<Bytes> = .word(
        "bytes: 0x and an even number of hex digits", parse: { (try? Bytes(hex: $0)) ?? (try? Bytes(hex: "0x" + $0)) },
        write: { $0.hex })
}

extension JSONFormat<Duration> {
    package static let duration: JSONFormat<Duration> = .word(
        "a duration such as \"1s\", \"250ms\" or \"0\"", parse: { Duration(text: $0.lowercased()) }, write: { $0.text })
}

extension JSONFormat<Endpoint> {
    package static let endpoint: JSONFormat<Endpoint> = .word(
        "host:port, for example 127.0.0.1:8545", parse: { try? Endpoint(parsing: $0) }, write: { $0.description })
}

extension ConfigurationError {
    package init(_ mismatch: JSONMismatch, file: String) {
        self =
            switch mismatch.problem {
            case .missing(let expected): .missing(file: file, keyPath: mismatch.path, expected: expected)
            case .wrong(let expected, let found):
                .wrong(file: file, keyPath: mismatch.path, expected: expected, found: found)
            case .unknownKey(let known): .unknownKey(file: file, keyPath: mismatch.path, known: known)
            case .invalid: .senseless(file: file, reason: mismatch.description)
            }
    }
}
