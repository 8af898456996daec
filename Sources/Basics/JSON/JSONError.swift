import Primitives

/// Why bytes are not a JSON document that we read.
public enum JSONError: Error, Equatable, Sendable, CustomStringConvertible {
    case unexpectedEnd
    case unexpectedByte(at: Int)
    case invalidNumber(at: Int)
    case invalidEscape(at: Int)
    case invalidUTF8(at: Int)
    case trailingBytes(at: Int)
    case tooDeep(limit: Int)
    case tooManyValues(limit: Int)
    case treeTooLarge(limit: Int)
    case tooManyMarks(limit: Int)
    case numberTooLong(limit: Int)
    /// Every error of the lenient mode. Lines and columns count from 1, columns in characters.
    indirect case misplaced(line: Int, column: Int, reason: String)

    /// Whether the text may be valid JSON.
    package var isLimit: Bool {
        switch self {
        case .tooDeep, .tooManyValues, .treeTooLarge, .tooManyMarks, .numberTooLong: true
        default: false
        }
    }

    public var description: String {
        switch self {
        case .unexpectedEnd: "unexpected end of JSON"
        case .unexpectedByte(let offset): "unexpected byte at offset \(offset)"
        case .invalidNumber(let offset): "invalid number at offset \(offset)"
        case .invalidEscape(let offset): "invalid escape sequence at offset \(offset)"
        case .invalidUTF8(let offset): "invalid UTF-8 in the string at offset \(offset)"
        case .trailingBytes(let offset): "trailing bytes at offset \(offset)"
        case .tooDeep(let limit): "nested deeper than \(limit) levels"
        case .tooManyValues(let limit): "more than \(limit.counted("value"))"
        case .treeTooLarge(let limit): "too many values: they need more than \(limit >> 20) MiB (treeBytesMax)"
        case .tooManyMarks(let limit): "more than \(limit.counted("stacked combining mark")) (stackedMarksMax)"
        case .numberTooLong(let limit): "number longer than \(limit.counted("digit"))"
        case .misplaced(let line, let column, let reason): "line \(line), column \(column): \(reason)"
        }
    }
}
