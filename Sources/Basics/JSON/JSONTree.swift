import Platform
public import Primitives

/// A JSON document as a tree, for small documents whose shape is checked key by key.
public enum JSONTree: Hashable, Sendable {
    case null
    case bool(Bool)
    case integer(Int64)
    /// An integer from 2^63 to 2^256 − 1, in a file of settings: an amount that somebody wrote without quotes.
    case wide(UInt256)
    /// A number with a fraction, or beyond the others. Amounts are written as strings for this reason.
    case number(Double)
    case string(String)
    case array([JSONTree])
    case object([String: JSONTree])

    /// The member `key` of an object; nil for absent members and for everything that is no object.
    public subscript(key: String) -> JSONTree? {
        guard case .object(let members) = self else { return nil }
        return members[key]
    }

    public var text: String? {
        guard case .string(let text) = self else { return nil }
        return text
    }

    public var items: [JSONTree]? {
        guard case .array(let items) = self else { return nil }
        return items
    }

    public var isNull: Bool { self == .null }

    /// The object with these members added or replaced.
    package func setting(_ changes: [String: JSONTree]) -> JSONTree {
        guard case .object(let members) = self else { return self }
        return .object(members.merging(changes) { $1 })
    }

    /// A non-negative integer, given as a number, as a hex quantity ("0x1f") or as decimal digits.
    public var unsigned: UInt64? {
        switch self {
        case .integer(let value): UInt64(exactly: value)
        case .wide(let value): value.asUInt64
        case .string(let text) where text.hasPrefix("0x"): UInt64(text.dropFirst(2), radix: 16)
        case .string(let text): UInt64(text)
        default: nil
        }
    }

    /// How an error message names this value: short, and its kind visible.
    public var summary: String {
        switch self {
        case .null: "null"
        case .bool(let value): value ? "true" : "false"
        case .integer(let value): "\(value)"
        case .wide(let value): "\(value)"
        case .number(let value): "\(value)"
        case .string(let text) where text.count > 80: "the string \"\(text.prefix(77))...\""
        case .string(let text): "the string \"\(text)\""
        case .array(let items): "an array of \(items.count.counted("item"))"
        case .object(let members): "an object with \(members.count.counted("key"))"
        }
    }
}

extension JSONTree: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral, ExpressibleByBooleanLiteral,
    ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral, ExpressibleByNilLiteral
{
    public init(stringLiteral value: String) { self = .string(value) }
    public init(integerLiteral value: Int64) { self = .integer(value) }
    public init(booleanLiteral value: Bool) { self = .bool(value) }
    public init(arrayLiteral elements: JSONTree...) { self = .array(elements) }
    public init(nilLiteral: ()) { self = .null }
    public init(dictionaryLiteral elements: (String, JSONTree)...) {
        self = .object([String: JSONTree](elements, uniquingKeysWith: { _, last in last }))
    }
}

extension JSONTree: Encodable {
    public func encode(to encoder: any Encoder) throws {
        switch self {
        case .object(let members):
            var container = encoder.container(keyedBy: AnyKey.self)
            for (key, value) in members { try container.encode(value, forKey: AnyKey(stringValue: key)) }
        case .array(let items):
            var container = encoder.unkeyedContainer()
            for item in items { try container.encode(item) }
        case .null:
            var container = encoder.singleValueContainer()
            try container.encodeNil()
        case .bool(let value):
            var container = encoder.singleValueContainer()
            try container.encode(value)
        case .integer(let value):
            var container = encoder.singleValueContainer()
            try container.encode(value)
        case .wide(let value):
            // As digits in a string, which every reader of amounts takes and no reader of JSON rounds.
            var container = encoder.singleValueContainer()
            try container.encode(value.description)
        case .number(let value):
            var container = encoder.singleValueContainer()
            try container.encode(value)
        case .string(let value):
            var container = encoder.singleValueContainer()
            try container.encode(value)
        }
    }

    private struct AnyKey: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }
        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }
}

extension JSONTree {
    /// The document as text with sorted keys: equal values give equal bytes. `pretty` ends with a newline.
    ///
    /// A number that JSON cannot write (not finite) becomes a string.
    public func json(pretty: Bool = false) -> Bytes {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        if pretty { encoder.outputFormatting.insert(.prettyPrinted) }
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "Infinity", negativeInfinity: "-Infinity", nan: "NaN")
        // Every case above encodes; the empty answer of a failing encoder would still be refused by each reader.
        let data = (try? encoder.encode(self)) ?? Data()
        return Bytes(data) + (pretty ? [10] : [])
    }
}
