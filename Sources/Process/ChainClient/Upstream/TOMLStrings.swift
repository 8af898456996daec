/// Finds the strings in a TOML document, and skips its other values. Of the escapes, it decodes those that a URL can have.
struct TOMLStrings {
    struct InvalidLine: Error {
        let line: Int
    }

    private var rest: Substring
    private var found: [[String]: [String]] = [:]

    private static let depthMax: Int = 32

    /// By the path of their key. The strings of an array share its path.
    static func read(_ text: String) throws(InvalidLine) -> [[String]: [String]] {
        var (reader, table): (TOMLStrings, [String]) = (.init(rest: text.trimmingPrefix("\u{feff}")), [])
        while reader.skipBlanks() {
            if reader.take("[") {
                let end: String = reader.take("[") ? "]]" : "]"
                table = try reader.key(before: end)
            } else {
                try reader.value(at: table + reader.key(before: "="), depth: 0)
            }
        }
        return reader.found
    }

    private var failure: InvalidLine { InvalidLine(line: rest.base[..<rest.startIndex].count(where: \.isNewline) + 1) }

    /// Skips white space and comments. Returns false at the end of the document.
    private mutating func skipBlanks() -> Bool {
        while let first = rest.first, first.isWhitespace || first == "#" {
            rest = first == "#" ? rest.drop { !$0.isNewline } : rest.dropFirst()
        }
        return !rest.isEmpty
    }

    private mutating func take(_ mark: String) -> Bool {
        rest = rest.drop { $0 == " " || $0 == "\t" }
        guard rest.hasPrefix(mark) else { return false }
        rest.removeFirst(mark.count)
        return true
    }

    private mutating func word(until marks: String) throws(InvalidLine) -> String {
        let word: Substring = rest.prefix { !$0.isNewline && !marks.contains($0) }
        guard !word.isEmpty else { throw failure }
        rest = rest[word.endIndex...]
        return String(word)
    }

    private mutating func key(before end: String) throws(InvalidLine) -> [String] {
        var path: [String] = []
        repeat {
            if let quoted = try string() { path.append(quoted) } else { path.append(try word(until: " \t.=]#")) }
        } while path.count < Self.depthMax && take(".")
        guard take(end) else { throw failure }
        return path
    }

    private mutating func value(at path: [String], depth: Int) throws(InvalidLine) {
        guard depth < Self.depthMax else { throw failure }
        if let text = try string() { return found[path, default: []].append(text) }
        guard let end = take("[") ? "]" : take("{") ? "}" : nil else { return _ = try word(until: ",]}#") }
        while skipBlanks() {
            if take(end) { return }
            if !take(",") { try value(at: end == "]" ? path : path + key(before: "="), depth: depth + 1) }
        }
        throw failure
    }

    /// Nil if no string begins here.
    private mutating func string() throws(InvalidLine) -> String? {
        guard let quote = ["\"\"\"", "'''", "\"", "'"].first(where: { take($0) }) else { return nil }
        let isMultiline: Bool = quote.count > 1
        var text: String = ""
        if isMultiline, rest.first?.isNewline == true { rest.removeFirst() }
        while !rest.hasPrefix(quote) || (isMultiline && rest.dropFirst().hasPrefix(quote)) {
            guard let character = rest.first, isMultiline || !character.isNewline else { throw failure }
            rest.removeFirst()
            text += character == "\\" && quote.first == "\"" ? try escape() : String(character)
        }
        rest.removeFirst(quote.count)
        return text
    }

    private mutating func escape() throws(InvalidLine) -> String {
        guard let mark = rest.popFirst() else { throw failure }
        if mark.isWhitespace {
            rest = rest.drop(while: \.isWhitespace)
            return ""
        }
        guard mark == "u" || mark == "U" else { return mark.isLetter ? "\\\(mark)" : String(mark) }
        let digits: Substring = rest.prefix(mark == "u" ? 4 : 8)
        guard let scalar = UInt32(digits, radix: 16).flatMap(Unicode.Scalar.init) else { throw failure }
        rest = rest[digits.endIndex...]
        return String(scalar)
    }
}
