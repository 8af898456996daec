import Primitives

/// The parts of the parser's lenient mode that need no parser state: the extra syntax, and errors that name a line,
/// a column and what was found there. Positions are byte offsets.
struct LenientText {
    let bytes: Bytes

    /// The longest word that an error repeats, in characters. A longer one may be a token without its quotes.
    private static let quotedWordMax = 15

    private subscript(position: Int) -> UInt8? { position < bytes.count ? bytes[position] : nil }

    // MARK: Syntax

    /// The position after the white space and comments that begin at `start`.
    func endOfSpace(from start: Int) throws(JSONError) -> Int {
        var position = start
        while let byte = self[position] {
            switch byte {
            case UInt8(ascii: " "), UInt8(ascii: "\t"), UInt8(ascii: "\n"), UInt8(ascii: "\r"): position += 1
            case UInt8(ascii: "/"): position = try endOfComment(from: position)
            case 0x80...:
                // Web pages and word processors use other characters in place of a space.
                let scalar = try scalar(at: position)
                guard scalar.properties.isWhitespace || scalar == "\u{feff}" else { return position }
                position += UTF8.width(scalar)
            default: return position
            }
        }
        return position
    }

    /// Comments may contain any bytes, so text in another encoding does no harm there.
    private func endOfComment(from start: Int) throws(JSONError) -> Int {
        switch self[start + 1] {
        case UInt8(ascii: "/"):
            return bytes[start...].firstIndex { $0 == UInt8(ascii: "\n") || $0 == UInt8(ascii: "\r") } ?? bytes.count
        case UInt8(ascii: "*"):
            let end = (start + 2..<bytes.count).first {
                bytes[$0] == UInt8(ascii: "*") && self[$0 + 1] == UInt8(ascii: "/")
            }
            guard let end else { throw failure("unterminated comment: expected */", at: start) }
            return end + 2
        default: throw unexpected("a comment, // or /*", at: start)
        }
    }

    /// The number that begins at `start`. Leading zeros are refused, because some programs read 010 as octal.
    func number(at start: Int, bytesMax: Int) throws(JSONError) -> String {
        let text: ArraySlice<UInt8> = bytes[start...].prefix(bytesMax + 1).prefix(
            while: "0123456789+-.eE".utf8.contains)
        guard text.count <= bytesMax else {
            throw failure(JSONError.numberTooLong(limit: bytesMax).description, at: start)
        }
        let digits = String(decoding: text, as: UTF8.self)
        let whole = digits.drop { $0 == "-" }.prefix { $0.isNumber }
        let isPlain = !whole.isEmpty && (whole.first != "0" || whole.count == 1) && digits.last != "."
        guard isPlain, Double(digits)?.isFinite == true else {
            throw unexpected("a number without leading zeros", at: start)
        }
        return digits
    }

    /// The ASCII letters, digits and underscores that begin at `start`.
    func word(at start: Int) -> String {
        let word = bytes[start...].prefix { byte in
            byte == UInt8(ascii: "_") || (byte | 0x20) &- UInt8(ascii: "a") < 26 || byte &- UInt8(ascii: "0") < 10
        }
        return String(decoding: word, as: UTF8.self)
    }

    /// Throws at the first character that begins in `range` and is not UTF-8.
    func checkUTF8(in range: Range<Int>) throws(JSONError) {
        var position = range.lowerBound
        while position < range.upperBound { position += UTF8.width(try scalar(at: position)) }
    }

    private func scalar(at position: Int) throws(JSONError) -> Unicode.Scalar {
        var rest = bytes[position...].makeIterator()
        var parser = UTF8.ForwardParser()
        guard case .valid(let encoded) = parser.parseScalar(from: &rest) else {
            throw failure(
                "expected UTF-8, found the byte 0x\(String(bytes[position], radix: 16)); the file may use a Windows code "
                    + "page: save it as UTF-8", at: position)
        }
        return UTF8.decode(encoded)
    }

    // MARK: Errors

    func unexpected(_ expected: String, at position: Int) -> JSONError {
        do {
            return failure("expected \(expected), found \(try found(at: position))", at: position)
        } catch {
            return error
        }
    }

    private func found(at position: Int) throws(JSONError) -> String {
        guard let byte = self[position] else { return "the end of the file" }
        switch byte {
        case UInt8(ascii: "\n"), UInt8(ascii: "\r"): return "the end of the line"
        case 0..<0x20: return "the control character \(byte)"
        default:
            let word = word(at: position)
            guard word.count <= Self.quotedWordMax else { return "a word of \(word.count) characters" }
            return word.isEmpty ? String(try scalar(at: position)) : String(word)
        }
    }

    func failure(_ reason: String, at position: Int) -> JSONError {
        let (line, column) = place(at: position)
        return .misplaced(line: line, column: column, reason: reason)
    }

    func place(at position: Int) -> (line: Int, column: Int) {
        // One line break may be two bytes, and is one Character.
        let lines = String(decoding: bytes[..<position], as: UTF8.self)
            .split(omittingEmptySubsequences: false) { $0.isNewline }
        return (lines.count, (lines.last?.count ?? 0) + 1)
    }
}
