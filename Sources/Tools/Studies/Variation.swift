import JSON
import Primitives

/// Why a sweep cannot start.
package struct StudyError: Error, CustomStringConvertible {
    package let description: String

    init(_ description: String) { self.description = description }
}

/// One `--vary KEY=a,b,c`.
struct Variation: Sendable {
    /// These are two names for one key, which a file must not have both of.
    private static let synonyms: [Set<String>] = [["validators", "council"], ["timeout", "patience"]]
    private static let depthMax: Int = 16

    let key: String
    /// As typed.
    let values: [String]

    private var path: [String] { key.split(separator: ".", omittingEmptySubsequences: false).map(String.init) }

    init(_ option: String) throws(StudyError) {
        key = String(option.prefix { $0 != "=" })
        values = Self.split(option.dropFirst(key.count + 1))
        guard !path.contains(""), path.count <= Self.depthMax, !values.contains("") else {
            throw StudyError("--vary \(option): expected a key and its values, such as links.all=50ms,200ms")
        }
        guard key != "seed" else { throw StudyError("--vary \(option): use --seed and --seeds") }
        guard values.distinct == values else { throw StudyError("--vary \(option): a value occurs twice") }
    }

    /// At the commas that are outside of JSON arrays, objects and strings.
    private static func split(_ list: Substring) -> [String] {
        var values: [String] = [""]
        var (depth, isQuoted, isEscaped): (Int, Bool, Bool) = (0, false, false)
        for character in list {
            if character == ",", depth == 0, !isQuoted {
                values.append("")
                continue
            }
            if character == "\"", !isEscaped { isQuoted.toggle() }
            if !isQuoted { depth += "[{".contains(character) ? 1 : "]}".contains(character) ? -1 : 0 }
            isEscaped = isQuoted && !isEscaped && character == "\\"
            if !character.isWhitespace || values.last != "" { values[values.count - 1].append(character) }
        }
        return values
    }

    /// Whether setting this key would replace what the other one has set.
    func overwrites(_ earlier: Variation) -> Bool {
        earlier.path.starts(with: path) { $0.lowercased() == $1.lowercased() }
            || Self.synonyms.contains([key, earlier.key])
    }

    /// Sets the key to one of `values`, and returns that as the document has it.
    func apply(_ text: String, to document: inout JSONValue) throws(StudyError) -> JSONValue {
        if var fields = document.object, let names = Self.synonyms.first(where: { $0.contains(key) }) {
            for name in names { fields[name] = nil }
            document = .object(fields)
        }
        return try set(path[...], in: &document, to: text)
    }

    private func set(_ rest: ArraySlice<String>, in place: inout JSONValue, to text: String) throws(StudyError)
        -> JSONValue
    {
        guard let name = rest.first else {
            // Whatever is no JSON is text, and so is a number in place of text.
            let parsed: JSONValue = (try? JSONParser.parse(Array(text.utf8))) ?? .string(text)
            if case .number = parsed, place.string != nil { place = .string(text) } else { place = parsed }
            return place
        }
        let parent: String = path[..<rest.startIndex].joined(separator: ".")
        if var items = place.array {
            guard let index = Int(name), items.indices.contains(index) else {
                throw StudyError("--vary \(key): \(parent) has \(items.count.counted("item")), numbered from 0")
            }
            defer { place = .array(items) }
            return try set(rest.dropFirst(), in: &items[index], to: text)
        }
        guard var fields = place.isNull ? JSONObject() : place.object else {
            throw StudyError("--vary \(key): \(parent.isEmpty ? "the scenario" : parent) is not an object")
        }
        var child: JSONValue = fields[name] ?? .null
        defer {
            fields[name] = child
            place = .object(fields)
        }
        return try set(rest.dropFirst(), in: &child, to: text)
    }
}
