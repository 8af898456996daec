import Primitives

/// The JSON form of a Swift value: its reader, its writer and its schema.
///
/// A type can have several formats, because the released interfaces differ. An amount is `.quantity` in JSON-RPC and
/// `.decimal` in the HTTP APIs, for example. That is why formats are values and not `Codable` conformances, which also
/// have no place for a range, a default or a schema.
///
/// Every reader is strict: it throws a `JSONMismatch` for a missing or malformed value, and never substitutes zero.
public final class JSONFormat<Value>: Sendable {
    public typealias Read = @Sendable (JSONValue) throws(JSONMismatch) -> Value
    public typealias Write = @Sendable (Value) -> JSONValue

    /// Completes "expected …" in errors, and describes the format in the reference.
    public let expected: String
    /// JSON Schema, draft 7.
    public let schema: JSONValue
    public let read: Read
    public let write: Write

    public init(_ expected: String, schema: JSONValue, read: @escaping Read, write: @escaping Write) {
        (self.expected, self.schema, self.read, self.write) = (expected, schema, read, write)
    }

    /// A format without nested values. `parse` returns nil for a malformed value.
    package static func scalar(
        _ expected: String, schema: JSONValue, parse: @escaping @Sendable (JSONValue) -> Value?, write: @escaping Write
    ) -> JSONFormat<Value> {
        let read: Read = { json throws(JSONMismatch) in
            guard let value = parse(json) else { throw JSONMismatch(expected: expected, found: json) }
            return value
        }
        return JSONFormat(expected, schema: schema, read: read, write: write)
    }

    /// A value that is written as a string.
    package static func text(
        _ expected: String, schema: JSONValue = JSONSchema.text, parse: @escaping @Sendable (String) -> Value?,
        write: @escaping @Sendable (Value) -> String
    ) -> JSONFormat<Value> {
        scalar(expected, schema: schema, parse: { $0.string.flatMap(parse) }, write: { .string(write($0)) })
    }

    /// The same JSON form for another Swift type.
    package func map<Other>(
        _ convert: @escaping @Sendable (Value) throws(JSONMismatch) -> Other, back: @escaping @Sendable (Other) -> Value
    ) -> JSONFormat<Other> {
        JSONFormat<Other>(
            expected, schema: schema, read: { json throws(JSONMismatch) in try convert(self.read(json)) },
            write: { self.write(back($0)) })
    }

    /// Accepts only the values that `isValid` accepts. Every error says that `expected` was expected.
    package func requiring(_ expected: String, _ isValid: @escaping @Sendable (Value) -> Bool) -> JSONFormat<Value> {
        .scalar(
            expected, schema: schema, parse: { (try? self.read($0)).flatMap { isValid($0) ? $0 : nil } }, write: write)
    }

    /// The same reader and writer with another description.
    package func described(as expected: String, schema: JSONValue? = nil) -> JSONFormat<Value> {
        JSONFormat(expected, schema: schema ?? self.schema, read: read, write: write)
    }

    package static func nullable<Wrapped>(_ format: JSONFormat<Wrapped>) -> JSONFormat<Value> where Value == Wrapped? {
        JSONFormat(
            "\(format.expected) or null", schema: JSONSchema.orNull(format.schema),
            read: { json throws(JSONMismatch) in json.isNull ? nil : try format.read(json) },
            write: { $0.map(format.write) ?? .null })
    }

    /// - Parameter max: The maximum number of items. By default, only the size of the document limits them.
    package static func array<Item>(_ item: JSONFormat<Item>, max: Int = .max) -> JSONFormat<Value>
    where Value == [Item] {
        JSONFormat(
            "an array", schema: JSONSchema.array(of: item.schema),
            read: { json throws(JSONMismatch) in try json.readItems(max: max, item.read) },
            write: { .array($0.map(item.write)) })
    }

    /// An object whose keys are data, such as names or addresses. `key` must write strings.
    package static func dictionary<Key: Sendable, Item>(_ key: JSONFormat<Key>, _ item: JSONFormat<Item>) -> JSONFormat<
        Value
    >
    where Value == [Key: Item] {
        let read: Read = { json throws(JSONMismatch) in
            var items: [Key: Item] = [:]
            for field in try JSONReader(json).fields.members {
                do throws(JSONMismatch) { items[try key.read(.string(field.name))] = try item.read(field.value) } catch
                {
                    throw error.within(field.name.escapingControls())
                }
            }
            return items
        }
        let schema: JSONValue = ["type": "object", "additionalProperties": item.schema]
        return JSONFormat("an object", schema: schema, read: read) { items in
            var fields: [String: JSONValue] = [:]
            for entry in items {
                guard let name = key.write(entry.key).string else { preconditionFailure("a key must be a string") }
                fields[name] = item.write(entry.value)
            }
            return .object(fields)
        }
    }
}

/// A type that has exactly one JSON form.
package protocol JSONDocument: Sendable {
    static var format: JSONFormat<Self> { get }
}

extension JSONDocument {
    package init(json: JSONValue) throws(JSONMismatch) {
        self = try Self.format.read(json)
    }

    package var json: JSONValue { Self.format.write(self) }
}
