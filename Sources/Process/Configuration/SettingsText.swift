internal import Primitives

/// Reads JSON as people write and save it: files of settings, not what programs send one another.
///
/// Beyond RFC 8259 it takes comments (`//` up to the end of the line, `/* */`), a comma behind the last of several, a
/// byte-order mark and UTF-16. A key that stands twice is an error: only one of its values could count.
struct SettingsText {
    private let text: Bytes
    private let file: String
    private var position = 0
    private var search: Search?
    /// Whether the later of two equal keys counts, instead of being an error.
    private var allowsDuplicates = false

    /// - Throws: `.misplaced` at the first place that cannot be read.
    static func parse(_ bytes: Bytes, file: String) throws(ConfigurationError) -> JSONTree {
        var text = SettingsText(text: TextEncoding.utf8(bytes), file: file)
        let value = try text.value(depth: 0)
        try text.skipSpace()
        guard text.next == nil else { throw text.unexpected("the end of the file") }
        return value
    }

    /// Reads one value after another, as other programs write them: of two equal keys the later one counts.
    static func parseSequence(_ bytes: Bytes, file: String) throws(ConfigurationError) -> [JSONTree] {
        var text = SettingsText(text: TextEncoding.utf8(bytes), file: file)
        text.allowsDuplicates = true
        var values: [JSONTree] = []
        repeat {
            values.append(try text.value(depth: 0))
            try text.skipSpace()
        } while text.next == UInt8(ascii: "{")
        guard text.next == nil else { throw text.unexpected("the end of the file") }
        return values
    }

    /// Where the key or item at `keyPath` stands, as errors name places, in text that `parse` has read.
    static func place(of keyPath: String, in bytes: Bytes) -> (line: Int, column: Int)? {
        var text = SettingsText(text: TextEncoding.utf8(bytes), file: "")
        (text.search, text.allowsDuplicates) = (Search(wanted: "." + keyPath), true)
        _ = try? text.value(depth: 0)
        return text.search?.found.map { text.place(at: $0) }
    }

    private struct Search {
        let wanted: String
        var path = ""
        var found: Int?
    }

    private init(text: Bytes, file: String) {
        (self.text, self.file) = (text, file)
    }

    private var next: UInt8? { position < text.count ? text[position] : nil }

    private mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard next == UInt8(ascii: character) else { return false }
        position += 1
        return true
    }

    // MARK: Values

    private static let words: [(String, JSONTree)] = [("true", true), ("false", false), ("null", nil)]

    private mutating func value(depth: Int) throws(ConfigurationError) -> JSONTree {
        guard depth <= JSONTree.depthMax else { throw failure("nested deeper than \(JSONTree.depthMax) levels") }
        try skipSpace()
        switch next {
        case UInt8(ascii: "{"): return .object(try members(depth: depth))
        case UInt8(ascii: "["): return .array(try items(depth: depth))
        case UInt8(ascii: "\""): return .string(try string())
        case UInt8(ascii: "-"), .some(UInt8(ascii: "0")...UInt8(ascii: "9")): return try number()
        default:
            let found = word
            guard let value = Self.words.first(where: { $0.0 == found }) else {
                throw unexpected("a value: \"text\", a number, true, false, null, { or [")
            }
            position += found.utf8.count
            return value.1
        }
    }

    private mutating func members(depth: Int) throws(ConfigurationError) -> [String: JSONTree] {
        position += 1
        var members: [String: JSONTree] = [:]
        while true {
            try skipSpace()
            if take("}") { return members }
            guard next == UInt8(ascii: "\"") else { throw unexpected("a key in double quotes, or }") }
            let start = position
            let key = try string()
            guard allowsDuplicates || members[key] == nil else {
                position = start
                throw failure("duplicate key \"\(key)\"")
            }
            try skipSpace()
            guard take(":") else { throw unexpected("a colon after the key \"\(key)\"") }
            members[key] = try value(at: ".\(key)", from: start, depth: depth)
            try skipSpace()
            guard take(",") || next == UInt8(ascii: "}") else { throw unexpected("a comma or }") }
        }
    }

    private mutating func items(depth: Int) throws(ConfigurationError) -> [JSONTree] {
        position += 1
        var items: [JSONTree] = []
        while true {
            try skipSpace()
            if take("]") { return items }
            items.append(try value(at: "[\(items.count)]", from: position, depth: depth))
            try skipSpace()
            guard take(",") || next == UInt8(ascii: "]") else { throw unexpected("a comma or ]") }
        }
    }

    /// A value inside another one, which begins with its key at `start`.
    private mutating func value(
        at step: @autoclosure () -> String, from start: Int, depth: Int
    ) throws(ConfigurationError) -> JSONTree {
        guard let outer = search?.path else { return try value(depth: depth + 1) }
        search?.path += step()
        if search?.path == search?.wanted { search?.found = start }
        let value = try value(depth: depth + 1)
        search?.path = outer
        return value
    }

    /// Digits that are a number by RFC 8259, so that none means one thing here and another elsewhere (010).
    private mutating func number() throws(ConfigurationError) -> JSONTree {
        let start = position
        while let next, Self.isPartOfNumber(next) { position += 1 }
        let digits = String(decoding: text[start..<position], as: UTF8.self)
        let whole = digits.drop { $0 == "-" }.prefix { $0.isNumber }
        let isPlain = !whole.isEmpty && (whole.first != "0" || whole.count == 1) && digits.last != "."
        guard isPlain, let number = Double(digits), number.isFinite else {
            position = start
            throw unexpected("a number without leading zeros")
        }
        if let integer = Int64(digits) { return .integer(integer) }
        if let wide = try? UInt256(decimal: digits) { return .wide(wide) }
        return Int64(exactly: number).map { .integer($0) } ?? .number(number)
    }

    private static func isPartOfNumber(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "+"), UInt8(ascii: "-"), UInt8(ascii: "."),
            UInt8(ascii: "e"), UInt8(ascii: "E"):
            true
        default: false
        }
    }

    // MARK: Text in quotes

    private mutating func string() throws(ConfigurationError) -> String {
        position += 1
        var bytes = Bytes()
        while let byte = next {
            switch byte {
            case UInt8(ascii: "\""):
                position += 1
                return String(decoding: bytes, as: UTF8.self)
            case UInt8(ascii: "\\"): bytes += String(try escape()).utf8
            case 0..<0x20: throw unexpected("a closing double quote")
            case 0x80...:
                let length = try characterLength()
                bytes += text[position..<position + length]
                position += length
            default:
                bytes.append(byte)
                position += 1
            }
        }
        throw unexpected("a closing double quote")
    }

    private static let escapes: [UInt8: Unicode.Scalar] = [
        UInt8(ascii: "\""): "\"", UInt8(ascii: "\\"): "\\", UInt8(ascii: "/"): "/", UInt8(ascii: "b"): "\u{8}",
        UInt8(ascii: "f"): "\u{c}", UInt8(ascii: "n"): "\n", UInt8(ascii: "r"): "\r", UInt8(ascii: "t"): "\t",
    ]

    private mutating func escape() throws(ConfigurationError) -> Character {
        let start = position
        position += 1
        if let next, let scalar = Self.escapes[next] {
            position += 1
            return Character(scalar)
        }
        if take("u"), let first = hexUnit() {
            if let scalar = Unicode.Scalar(first) { return Character(scalar) }
            // Beyond 16 bits two escapes stand for one character.
            if first < 0xdc00, take("\\"), take("u"), let second = hexUnit(), 0xdc00..<0xe000 ~= second,
                let pair = Unicode.Scalar(0x1_0000 + UInt32(first - 0xd800) << 10 + UInt32(second - 0xdc00))
            {
                return Character(pair)
            }
        }
        position = start
        throw failure("expected a JSON escape sequence such as \\n or \\u00e9; write a backslash as \\\\")
    }

    private mutating func hexUnit() -> UInt16? {
        guard position + 4 <= text.count else { return nil }
        var unit: UInt16 = 0
        for digit in text[position..<position + 4] {
            guard let value = hexValue(digit) else { return nil }
            unit = unit << 4 | UInt16(value)
        }
        position += 4
        return unit
    }
}

// Between the values, and where something is.
extension SettingsText {
    private mutating func skipSpace() throws(ConfigurationError) {
        while let byte = next {
            switch byte {
            case UInt8(ascii: " "), UInt8(ascii: "\t"), UInt8(ascii: "\n"), UInt8(ascii: "\r"): position += 1
            case UInt8(ascii: "/"): try skipComment()
            case 0x80...:
                // What web pages and word processors put in the place of a space.
                let length = try characterLength()
                let scalar = String(decoding: text[position..<position + length], as: UTF8.self).unicodeScalars.first
                guard let scalar, scalar.properties.isWhitespace || scalar == "\u{feff}" else { return }
                position += length
            default: return
            }
        }
    }

    /// Comments may hold any bytes: those of another encoding do no harm there.
    private mutating func skipComment() throws(ConfigurationError) {
        let start = position
        position += 1
        if take("/") {
            while let next, next != UInt8(ascii: "\n"), next != UInt8(ascii: "\r") { position += 1 }
            return
        }
        if take("*") {
            while next != nil {
                if take("*") {
                    if take("/") { return }
                } else {
                    position += 1
                }
            }
            position = start
            throw failure("unterminated comment: expected */")
        }
        position = start
        throw unexpected("a comment, // or /*")
    }

    /// The bytes of the character here, which is not ASCII.
    private func characterLength() throws(ConfigurationError) -> Int {
        var rest = text[position...].makeIterator()
        var parser = Unicode.UTF8.ForwardParser()
        guard case .valid(let encoded) = parser.parseScalar(from: &rest) else {
            throw failure(
                "expected UTF-8, found the byte 0x\(String(text[position], radix: 16)); the file may use a Windows code "
                    + "page: save it as UTF-8")
        }
        return encoded.count
    }

    /// The letters, digits and underscores that begin here.
    private var word: String {
        let isPart = { (byte: UInt8) in
            byte == UInt8(ascii: "_") || byte < 0x80 && Character(Unicode.Scalar(byte)).isLetter
                || (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
        }
        return String(decoding: text[position...].prefix(while: isPart), as: UTF8.self)
    }

    private func unexpected(_ expected: String) -> ConfigurationError {
        guard let next else { return failure("expected \(expected), found the end of the file") }
        let found: String
        switch next {
        case UInt8(ascii: "\n"), UInt8(ascii: "\r"): found = "the end of the line"
        case 0..<0x20: found = "the control character \(next)"
        case 0x80...:
            do throws(ConfigurationError) {
                found = String(decoding: text[position..<position + (try characterLength())], as: UTF8.self)
            } catch {
                return error
            }
        default: found = word.isEmpty ? String(Unicode.Scalar(next)) : String(word.prefix(40))
        }
        return failure("expected \(expected), found \(found)")
    }

    /// What is wrong at the present position.
    private func failure(_ reason: String) -> ConfigurationError {
        let (line, column) = place(at: position)
        return .misplaced(file: file, line: line, column: column, reason: reason)
    }

    private func place(at position: Int) -> (line: Int, column: Int) {
        // One line break may be two bytes, and is one Character.
        let lines = String(decoding: text[..<position], as: UTF8.self)
            .split(omittingEmptySubsequences: false) { $0.isNewline }
        return (lines.count, (lines.last?.count ?? 0) + 1)
    }
}
