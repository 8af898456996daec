public import Primitives

/// A strict reader of RFC 8259, total over all inputs: every byte string gives a value or an error.
///
/// Ours instead of Foundation's: a call is read in about a microsecond instead of five, without the
/// memory Foundation maps, and depth and size are bounded while reading. A lone surrogate escape,
/// which no Unicode text can hold, becomes U+FFFD as in geth; bytes that are not UTF-8 are refused.
///
/// The lenient mode is for files that people write. It also accepts comments (`//`, `/* */`), trailing commas, Unicode
/// white space, a byte-order mark and UTF-16. It refuses lone surrogates, and its errors name a line and a column.
public struct JSONParser {
    private let input: Bytes
    private let limits: JSONLimits
    private var position = 0
    private var valuesLeft: Int
    private var treeBytes: Int = 0
    private var stackedMarks: Int = 0
    private let mode: Mode
    private var search: Search?

    private enum Mode {
        case strict
        /// Of two equal keys the later one counts.
        case lenient
        /// A key that occurs twice is an error, because only one of its values could count.
        case lenientWithUniqueKeys
    }

    /// Bytes of memory, with the average spare capacity of an array.
    private enum Cost {
        static var value: Int { 40 }
        static var key: Int { 24 }
        static var array: Int { 32 }
        static var object: Int { 144 }

        /// Up to 15 bytes need no allocation.
        static func text(_ byteCount: Int) -> Int { byteCount > 15 ? 48 : 0 }
    }

    /// In the lenient mode, whose errors repeat keys.
    private static let keyBytesMax: Int = 1_024

    private var isLenient: Bool { mode != .strict }
    private var lenientText: LenientText { LenientText(bytes: input) }

    private init(_ input: Bytes, _ limits: JSONLimits, mode: Mode = .strict) {
        (self.input, self.limits, self.mode) = (input, limits, mode)
        valuesLeft = limits.valuesMax
        if limits.countsText { treeBytes = input.count }
    }

    /// The value that `input` is, and nothing but white space around it.
    public static func parse(_ input: Bytes, limits: JSONLimits = JSONLimits()) throws(JSONError) -> JSONValue {
        var parser = JSONParser(input, limits)
        let value = try parser.document()
        guard parser.position == input.count else { throw .trailingBytes(at: parser.position) }
        return value
    }

    private mutating func document() throws(JSONError) -> JSONValue {
        try skipSpace()
        let value = try value(depth: 0)
        try skipSpace()
        return value
    }

    private static let anyValue = "a value: \"text\", a number, true, false, null, { or ["

    private mutating func value(depth: Int) throws(JSONError) -> JSONValue {
        guard position < input.count else { throw unexpected(Self.anyValue) }
        guard valuesLeft > 0 else { throw .tooManyValues(limit: limits.valuesMax) }
        valuesLeft -= 1
        treeBytes += Cost.value
        guard treeBytes <= limits.treeBytesMax else { throw .treeTooLarge(limit: limits.treeBytesMax) }
        if depth >= limits.depthMax, limits.skipsDeeperValues, isAt("{") || isAt("[") { return try skipNested() }
        switch input[position] {
        case UInt8(ascii: "{"): return try .object(object(depth: depth + 1))
        case UInt8(ascii: "["): return try .array(array(depth: depth + 1))
        case UInt8(ascii: "\""): return try .string(string())
        case UInt8(ascii: "t"):
            try literal("true")
            return .bool(true)
        case UInt8(ascii: "f"):
            try literal("false")
            return .bool(false)
        case UInt8(ascii: "n"):
            try literal("null")
            return .null
        case UInt8(ascii: "-"), UInt8(ascii: "0")...UInt8(ascii: "9"):
            return try .number(isLenient ? lenientNumber() : number())
        default: throw unexpected(Self.anyValue)
        }
    }

    /// Finds the end of an array or object without recursion. Only its brackets and strings are checked.
    private mutating func skipNested() throws(JSONError) -> JSONValue {
        var open: Int = 0
        repeat {
            guard position < input.count else { throw .unexpectedEnd }
            if isAt("\"") {
                _ = try string()
                continue
            }
            if isAt("{") || isAt("[") { open += 1 } else if isAt("}") || isAt("]") { open -= 1 }
            position += 1
        } while open > 0
        return .null
    }

    private mutating func object(depth: Int) throws(JSONError) -> JSONObject {
        guard depth <= limits.depthMax || isLenient else { throw .tooDeep(limit: limits.depthMax) }
        position += 1
        var members = JSONObject()
        var names: Set<String>?
        if mode == .lenientWithUniqueKeys { names = [] }
        try skipSpace()
        if take("}") { return members }
        treeBytes += Cost.object
        while true {
            treeBytes += Cost.key
            guard isAt("\"") else { throw unexpected("a key in double quotes, or }") }
            let start = position
            let name = try string()
            if isLenient, name.utf8.count > Self.keyBytesMax {
                throw lenientText.failure("expected a key of at most \(Self.keyBytesMax.grouped) bytes", at: start)
            }
            if names?.insert(name).inserted == false {
                throw lenientText.failure("duplicate key \"\(name)\"", at: start)
            }
            try skipSpace()
            guard take(":") else { throw missingColon(after: name) }
            if isLenient {
                members.append(name, try lenientValue(at: ".\(name)", from: start, depth: depth))
            } else {
                try skipSpace()
                members.append(name, try value(depth: depth))
            }
            try skipSpace()
            if take("}") { return members }
            guard take(",") else { throw unexpected("a comma or }") }
            try skipSpace()
            if isLenient, take("}") { return members }
        }
    }

    private mutating func array(depth: Int) throws(JSONError) -> [JSONValue] {
        guard depth <= limits.depthMax || isLenient else { throw .tooDeep(limit: limits.depthMax) }
        position += 1
        var elements: [JSONValue] = []
        try skipSpace()
        if take("]") { return elements }
        treeBytes += Cost.array
        while true {
            if isLenient {
                let index = elements.count
                elements.append(try lenientValue(at: "[\(index)]", from: position, depth: depth))
            } else {
                elements.append(try value(depth: depth))
            }
            try skipSpace()
            if take("]") { return elements }
            guard take(",") else { throw unexpected("a comma or ]") }
            try skipSpace()
            if isLenient, take("]") { return elements }
        }
    }

    private mutating func literal(_ word: String) throws(JSONError) {
        if isLenient, lenientText.word(at: position) != word { throw unexpected(Self.anyValue) }
        let end = position + word.utf8.count
        guard end <= input.count else { throw .unexpectedEnd }
        guard input[position..<end].elementsEqual(word.utf8) else { throw .unexpectedByte(at: position) }
        position = end
    }

    /// -? (0 | [1-9] digits) (. digits)? ([eE] [+-]? digits)?
    private mutating func number() throws(JSONError) -> String {
        let start = position
        if input[position] == UInt8(ascii: "-") { position += 1 }
        let whole = position
        try digits(from: start)
        if input[whole] == UInt8(ascii: "0"), position - whole > 1 { throw .invalidNumber(at: start) }
        if position < input.count, input[position] == UInt8(ascii: ".") {
            position += 1
            try digits(from: start)
        }
        if position < input.count, input[position] | 0x20 == UInt8(ascii: "e") {
            position += 1
            if position < input.count, input[position] == UInt8(ascii: "+") || input[position] == UInt8(ascii: "-") {
                position += 1
            }
            try digits(from: start)
        }
        guard position - start <= limits.numberBytesMax else { throw .numberTooLong(limit: limits.numberBytesMax) }
        treeBytes += Cost.text(position - start)
        return String(decoding: input[start..<position], as: UTF8.self)
    }

    private mutating func digits(from start: Int) throws(JSONError) {
        let first = position
        while position < input.count, input[position] &- 48 < 10 { position += 1 }
        guard position > first else { throw position < input.count ? .invalidNumber(at: start) : .unexpectedEnd }
    }

    private mutating func string() throws(JSONError) -> String {
        position += 1
        let start = position
        var bits: UInt8 = 0
        while position < input.count {
            switch input[position] {
            case UInt8(ascii: "\""):
                let units = input[start..<position]
                treeBytes += Cost.text(units.count)
                // ASCII, as nearly all texts are here, needs no second look.
                let text = try bits < 0x80 ? String(decoding: units, as: UTF8.self) : text(units, from: start)
                position += 1
                return text
            case UInt8(ascii: "\\"): return try escapedString(from: start)
            case 0..<0x20: throw unterminatedString(from: start)
            case let byte:
                bits |= byte
                position += 1
            }
        }
        throw unterminatedString(from: start)
    }

    /// The string that began at `start` and has an escape at `position`.
    private mutating func escapedString(from start: Int) throws(JSONError) -> String {
        var units = Bytes(input[start..<position])
        while position < input.count {
            let byte = input[position]
            switch byte {
            case UInt8(ascii: "\""):
                treeBytes += Cost.text(units.count)
                let text = try text(units[...], from: start)
                position += 1
                return text
            case UInt8(ascii: "\\"):
                let backslash = position
                do {
                    try escape(into: &units)
                } catch {
                    throw isLenient ? invalidEscape(at: backslash, inStringFrom: start) : error
                }
            case 0..<0x20: throw unterminatedString(from: start)
            default:
                units.append(byte)
                position += 1
            }
        }
        throw unterminatedString(from: start)
    }

    private mutating func escape(into units: inout Bytes) throws(JSONError) {
        let start = position
        position += 1
        switch try next() {
        case UInt8(ascii: "\""): units.append(UInt8(ascii: "\""))
        case UInt8(ascii: "\\"): units.append(UInt8(ascii: "\\"))
        case UInt8(ascii: "/"): units.append(UInt8(ascii: "/"))
        case UInt8(ascii: "b"): units.append(8)
        case UInt8(ascii: "f"): units.append(12)
        case UInt8(ascii: "n"): units.append(10)
        case UInt8(ascii: "r"): units.append(13)
        case UInt8(ascii: "t"): units.append(9)
        case UInt8(ascii: "u"): try units.append(contentsOf: Array(String(unicodeEscape(from: start)).utf8))
        default: throw .invalidEscape(at: start)
        }
    }

    /// The character of `\uXXXX`, or of two that are a surrogate pair. A lone surrogate is U+FFFD.
    private mutating func unicodeEscape(from start: Int) throws(JSONError) -> Unicode.Scalar {
        let first = try fourHexDigits(from: start)
        if let scalar = Unicode.Scalar(first) { return scalar }
        guard first < 0xdc00, position + 1 < input.count, input[position] == UInt8(ascii: "\\"),
            input[position + 1] == UInt8(ascii: "u")
        else { return try loneSurrogate(at: start) }
        let resume = position
        position += 2
        let second = try fourHexDigits(from: resume)
        guard (0xdc00..<0xe000).contains(second) else {
            position = resume
            return try loneSurrogate(at: start)
        }
        return Unicode.Scalar(0x10000 + (first - 0xd800) << 10 + (second - 0xdc00)) ?? "\u{fffd}"
    }

    private func loneSurrogate(at start: Int) throws(JSONError) -> Unicode.Scalar {
        guard !isLenient else { throw .invalidEscape(at: start) }
        return "\u{fffd}"
    }

    private mutating func fourHexDigits(from start: Int) throws(JSONError) -> UInt32 {
        var value: UInt32 = 0
        for _ in 0..<4 {
            guard let digit = hexValue(try next()) else { throw .invalidEscape(at: start) }
            value = value << 4 | UInt32(digit)
        }
        return value
    }

    private mutating func text(_ units: ArraySlice<UInt8>, from start: Int) throws(JSONError) -> String {
        guard let text = String(validating: units, as: UTF8.self) else {
            if isLenient { try lenientText.checkUTF8(in: start..<position) }
            throw .invalidUTF8(at: start)
        }
        if limits.stackedMarksMax < .max { try countStackedMarks(in: text) }
        return text
    }

    private mutating func countStackedMarks(in text: String) throws(JSONError) {
        var run: Int = 0
        for scalar in text.unicodeScalars {
            switch scalar.value {
            case ..<0x300: run = 0
            // These Tibetan vowels have no combining class, but decompose into marks.
            case 0xf73, 0xf75, 0xf81: run += 1
            default: run = scalar.properties.canonicalCombiningClass == .notReordered ? 0 : run + 1
            }
            if run > JSONLimits.usualMarks { stackedMarks += 1 }
            guard stackedMarks <= limits.stackedMarksMax else { throw .tooManyMarks(limit: limits.stackedMarksMax) }
        }
    }

    @inline(__always)
    private func isAt(_ character: Unicode.Scalar) -> Bool {
        position < input.count && input[position] == UInt8(ascii: character)
    }

    @inline(__always)
    private mutating func take(_ character: Unicode.Scalar) -> Bool {
        guard isAt(character) else { return false }
        position += 1
        return true
    }

    private mutating func next() throws(JSONError) -> UInt8 {
        guard position < input.count else { throw .unexpectedEnd }
        position += 1
        return input[position - 1]
    }

    @inline(__always)
    private mutating func skipSpace() throws(JSONError) {
        while position < input.count {
            switch input[position] {
            case 0x20, 0x09, 0x0a, 0x0d: position += 1
            default:
                if isLenient { try skipLenientSpace() }
                return
            }
        }
    }
}

// Errors in the form of the current mode. None is inlined, so that the strict mode's loops stay small.
extension JSONParser {
    @inline(never)
    private func unexpected(_ expected: String) -> JSONError {
        if isLenient { return lenientText.unexpected(expected, at: position) }
        return position < input.count ? .unexpectedByte(at: position) : .unexpectedEnd
    }

    @inline(never)
    private func missingColon(after name: String) -> JSONError { unexpected("a colon after the key \"\(name)\"") }

    @inline(never)
    private func unterminatedString(from start: Int) -> JSONError {
        encodingError(in: start..<position) ?? unexpected("a closing double quote")
    }

    @inline(never)
    private func invalidEscape(at backslash: Int, inStringFrom start: Int) -> JSONError {
        encodingError(in: start..<backslash)
            ?? lenientText.failure(
                "expected a JSON escape sequence such as \\n or \\u00e9; write a backslash as \\\\", at: backslash)
    }

    /// A string's encoding is checked at its end, but the lenient mode reports the error that comes first in the file.
    private func encodingError(in range: Range<Int>) -> JSONError? {
        guard isLenient else { return nil }
        do {
            try lenientText.checkUTF8(in: range)
            return nil
        } catch {
            return error
        }
    }
}

// The lenient mode.
extension JSONParser {
    /// Reads a settings file, in which no object may have a key twice.
    package static func parseLeniently(_ bytes: Bytes, limits: JSONLimits = .input) throws(JSONError) -> JSONValue {
        var parser = JSONParser(TextEncoding.utf8(bytes), limits, mode: .lenientWithUniqueKeys)
        let value = try parser.document()
        try parser.expectEndOfFile()
        return value
    }

    /// Reads a value and any objects that follow it, as other programs write them.
    package static func parseSequenceLeniently(_ bytes: Bytes) throws(JSONError) -> [JSONValue] {
        var parser = JSONParser(TextEncoding.utf8(bytes), .state, mode: .lenient)
        var documents: [JSONValue] = []
        repeat {
            documents.append(try parser.document())
        } while parser.isAt("{")
        try parser.expectEndOfFile()
        return documents
    }

    /// The line and column of the key or element at `keyPath` (`limits.hosts[1]`) in the first document of `bytes`.
    package static func place(of keyPath: String, in bytes: Bytes) -> (line: Int, column: Int)? {
        var parser = JSONParser(TextEncoding.utf8(bytes), .state, mode: .lenient)
        parser.search = Search(rest: Bytes(("." + keyPath).utf8)[...])
        // A syntax error after the key does not change where the key is.
        _ = try? parser.document()
        return parser.search?.found.map(parser.lenientText.place)
    }

    private struct Search {
        /// What the wanted path has beyond the current one. Nil outside of it.
        var rest: ArraySlice<UInt8>?
        var found: Int?
    }

    private func expectEndOfFile() throws(JSONError) {
        guard position == input.count else { throw unexpected("the end of the file") }
    }

    /// Reads a value inside an object or array.
    ///
    /// - Parameters:
    ///   - step: What the value adds to the key path.
    ///   - start: Where its key begins, or the value itself in an array.
    @inline(never)
    private mutating func lenientValue(
        at step: @autoclosure () -> String, from start: Int, depth: Int
    ) throws(JSONError) -> JSONValue {
        let outer: ArraySlice<UInt8>? = search?.rest
        if let outer, case let step = step().utf8 {
            search?.rest = outer.starts(with: step) ? outer.dropFirst(step.count) : nil
            if search?.rest?.isEmpty == true { search?.found = start }
        }
        guard depth <= limits.depthMax else {
            throw lenientText.failure(JSONError.tooDeep(limit: limits.depthMax).description, at: position)
        }
        try skipSpace()
        let value = try value(depth: depth)
        search?.rest = outer
        return value
    }

    @inline(never)
    private mutating func lenientNumber() throws(JSONError) -> String {
        let digits = try lenientText.number(at: position, bytesMax: limits.numberBytesMax)
        position += digits.utf8.count
        // This mode accepts a few numbers that are not JSON, such as `1.e3`.
        return JSONValue.canonical(number: digits)
    }

    @inline(never)
    private mutating func skipLenientSpace() throws(JSONError) {
        position = try lenientText.endOfSpace(from: position)
    }
}
