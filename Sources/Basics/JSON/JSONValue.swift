import Primitives

/// One JSON value, as it was read: numbers keep their text, objects keep their order.
///
/// Keeping a number's text lets a request's id be echoed digit for digit and leaves `1e999999` a
/// harmless string until somebody asks for its value.
public enum JSONValue: Hashable, Sendable {
    case null
    case bool(Bool)
    /// The digits as they stood in the input; always a valid JSON number.
    case number(String)
    case string(String)
    case array([JSONValue])
    case object(JSONObject)

    /// The longest piece of a peer's own text that an error repeats, in characters.
    package static let echoedTextMax = 100

    public static func integer(_ value: some BinaryInteger) -> JSONValue { .number(String(value)) }

    /// A number, or a string if `value` is not finite.
    package static func fraction(_ value: Double) -> JSONValue {
        value.isFinite ? .number(String(value)) : .string(String(value))
    }

    package static func quantity(_ value: UInt64) -> JSONValue { .string(value.quantity) }

    package static func texts(_ items: [some CustomStringConvertible]) -> JSONValue {
        .array(items.map { .string($0.description) })
    }

    /// An object with its fields sorted by key.
    public static func object(_ fields: [String: JSONValue]) -> JSONValue {
        .object(JSONObject(fields.sorted { $0.key < $1.key }.map { JSONObject.Member($0.key, $0.value) }))
    }

    public var isNull: Bool { if case .null = self { true } else { false } }

    public var string: String? {
        if case .string(let text) = self { text } else { nil }
    }

    public var bool: Bool? {
        if case .bool(let value) = self { value } else { nil }
    }

    public var array: [JSONValue]? {
        if case .array(let elements) = self { elements } else { nil }
    }

    public var object: JSONObject? {
        if case .object(let members) = self { members } else { nil }
    }

    /// The value of a whole number without fraction or exponent that fits 64 bits, else nil.
    public var int64: Int64? {
        if case .number(let text) = self { Int64(text) } else { nil }
    }

    /// The nearest finite floating-point value, or nil: `1e999999` has none.
    public var double: Double? {
        guard case .number(let text) = self, let value = Double(text), value.isFinite else { return nil }
        return value
    }

    /// A non-negative integer, given as a number, as a hex quantity ("0x1f") or as decimal digits in a string.
    public var unsigned: UInt64? {
        switch self {
        case .number(let digits): UInt64(digits) ?? UInt64(Self.canonical(number: digits))
        case .string(let text) where text.hasPrefix("0x"): UInt64(text.dropFirst(2), radix: 16)
        case .string(let text): UInt64(text)
        default: nil
        }
    }

    /// The object with these fields added or replaced. Any other value is returned as it is.
    package func setting(_ changes: [String: JSONValue]) -> JSONValue {
        guard let fields = object else { return self }
        // One pass, because a client's state dump can supply any number of changes.
        var unused: [String: JSONValue] = changes
        let kept: [JSONObject.Member] = fields.members.compactMap { field in
            guard changes.keys.contains(field.name) else { return field }
            return unused.removeValue(forKey: field.name).map { JSONObject.Member(field.name, $0) }
        }
        return .object(JSONObject(kept + unused.sorted { $0.key < $1.key }.map { JSONObject.Member($0.key, $0.value) }))
    }

    /// The member of that name, or nil where there is none or this is no object.
    public subscript(name: String) -> JSONValue? { object?[name] }

    /// What this value is, for an error message.
    public var kind: String {
        switch self {
        case .null: "null"
        case .bool: "a boolean"
        case .number: "a number"
        case .string: "a string"
        case .array: "an array"
        case .object: "an object"
        }
    }

    /// A short description of this value for an error message. Control characters are escaped.
    public var summary: String {
        switch self {
        case .null: "null"
        case .bool(let value): String(value)
        case .number(let digits): digits
        case .string(let text): "the string \"\(Self.shortened(text.withoutURLSecrets ?? text).escapingControls())\""
        case .array(let items): "an array of \(items.count.counted("item"))"
        case .object(let fields): "an object with \(fields.members.count.counted("key"))"
        }
    }

    private static func shortened(_ text: String) -> String {
        // One character can have any number of scalars.
        text.unicodeScalars.dropFirst(80).isEmpty ? text : String(text.unicodeScalars.prefix(77)) + "..."
    }
}
