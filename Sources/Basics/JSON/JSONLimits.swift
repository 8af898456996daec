/// How much JSON one document may hold.
public struct JSONLimits: Sendable {
    /// Arrays and objects inside each other.
    public var depthMax: Int = 64
    /// Whether an array or object below `depthMax` is read as null instead of failing the document.
    package var skipsDeeperValues: Bool = false
    /// Values in the whole document, so that a body of `[0,0,0,…` costs bounded memory.
    public var valuesMax: Int = 1_000_000
    /// Bytes of one number.
    public var numberBytesMax: Int = 128
    /// The estimated memory of the parsed values, without their text. Five bytes of input can take 200.
    package var treeBytesMax: Int = .max
    /// Whether the text counts towards `treeBytesMax` too, because the size of the request does not bound it.
    private(set) var countsText: Bool = false
    /// Combining marks in the whole document that follow `usualMarks` others. Swift sorts the marks of a character
    /// whenever it compares or hashes a string, which takes quadratic time.
    package var stackedMarksMax: Int = .max
    static let usualMarks: Int = 4

    public init() {}

    /// For a state file, a genesis or a trace, which may have any number of values.
    package static var state: JSONLimits {
        var limits: JSONLimits = .input
        (limits.valuesMax, limits.treeBytesMax) = (.max, .max)
        return limits
    }

    /// For a client's request, and for any other file.
    package static var input: JSONLimits {
        var limits: JSONLimits = .init()
        (limits.treeBytesMax, limits.stackedMarksMax) = (64 << 20, 64)
        return limits
    }

    /// For a file of `byteCount` bytes, which may be compressed, inside a request.
    ///
    /// The limit grows only for requests above the default 5 MiB, which the node's user must have allowed.
    package static func attachment(byteCount: Int) -> JSONLimits {
        var limits: JSONLimits = .input
        (limits.valuesMax, limits.treeBytesMax) = (.max, max(512 << 20, 200 * byteCount))
        limits.countsText = true
        return limits
    }
}
