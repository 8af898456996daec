/// Why bytes are no program. The kinds are those of the specification, and our own limits.
public enum WasmError: Error, Hashable, Sendable, CustomStringConvertible {
    /// Not the binary format, or a later part of it.
    case malformed(String, at: Int)
    /// Types or indices do not fit.
    case invalid(String, at: Int)
    /// It imports what is not there, or lacks an export.
    case unlinkable(String)
    case tooLarge(String, limit: Int)

    public var description: String {
        switch self {
        case .malformed(let reason, let offset): "malformed WebAssembly at byte \(offset): \(reason)"
        case .invalid(let reason, let offset): "invalid WebAssembly at byte \(offset): \(reason)"
        case .unlinkable(let reason): reason
        case .tooLarge(let what, let limit): "a program has at most \(limit) \(what)"
        }
    }

    static func limit(_ count: Int, to limit: Int, _ what: String) throws(WasmError) {
        guard count <= limit else { throw .tooLarge(what, limit: limit) }
    }
}

/// What a program may have. These are rules of the chain.
public enum WasmLimits {
    public static let inputBytes: Int = 1 << 16
    /// The step that ends a run reads all of it, and must have a small proof like any other.
    public static let outputBytes: Int = 1 << 10
    /// Of 64 KiB.
    public static let pages: Int = 1 << 12
    public static let tableEntries: Int = 1 << 15
    /// Together with the segments, each of which keeps its length in one.
    public static let globals: Int = 1 << 14
    /// After lowering.
    public static let instructions: Int = 1 << 15
    /// Parameters of one type, and results.
    public static let arity: Int = 128
    /// Parameters, locals and operands of one function.
    public static let frameSlots: Int = 60_000

    /// Values that validation may handle: two bytes can branch with a hundred, and lowering is paid for by the byte.
    static func effort(forBytes count: Int) -> Int { 4 * count + 16_384 }
}
