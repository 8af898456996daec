/// The declaration of a JSON object: one row for each field, from which its reader, writer and schema come.
///
/// The reader starts with a blank value and assigns the fields in their order. The kinds of rows differ in how they treat
/// the absence of a value:
///
/// | row         | is written                              | if it is missing in the input |
/// |-------------|-----------------------------------------|-------------------------------|
/// | `required`  | always                                  | reading fails                 |
/// | `nullable`  | always, and as null for nil             | the blank's value stays       |
/// | `optional`  | unless it is nil                        | the blank's value stays       |
/// | `defaulted` | always                                  | the blank's value stays       |
/// | `sparse`    | unless it equals the blank's value      | the blank's value stays       |
/// | `derived`   | always, from other properties           | it is never read              |
package struct FieldTable<Root: Sendable>: Sendable {
    package typealias Property<Value> = any WritableKeyPath<Root, Value> & Sendable
    package typealias Check = @Sendable (inout Root, JSONReader) throws(JSONMismatch) -> Void

    /// Whether an undeclared key is an error, as it is in input that people write.
    package var rejectsUnknownKeys: Bool = false
    package var options: JSONReader.Options = []

    private let blank: Root?
    private var readers: [Check] = []
    private var writers: [@Sendable (Root, inout JSONObject) -> Void] = []
    private var schemas: JSONObject = .init()
    private var requiredKeys: [String] = []

    /// - Parameter blank: Nil for a table that is only written.
    package init(blank: Root?) {
        self.blank = blank
    }

    package var keys: [String] { schemas.members.map(\.name) }

    package mutating func required<Value>(
        _ key: String, _ property: Property<Value>, _ format: JSONFormat<Value>, _ summary: String? = nil
    ) {
        derived(key, format, summary) { $0[keyPath: property] }
        check { root, reader throws(JSONMismatch) in root[keyPath: property] = try reader.required(key, format)
        }
    }

    package mutating func nullable<Value>(
        _ key: String, _ property: Property<Value?>, _ format: JSONFormat<Value>, _ summary: String? = nil
    ) {
        defaulted(key, property, .nullable(format), summary)
    }

    package mutating func optional<Value>(
        _ key: String, _ property: Property<Value?>, _ format: JSONFormat<Value>, _ summary: String? = nil
    ) {
        computed(key, format, summary, get: { $0[keyPath: property] }, set: { $0[keyPath: property] = $1 })
    }

    package mutating func defaulted<Value>(
        _ key: String, _ property: Property<Value>, _ format: JSONFormat<Value>, _ summary: String? = nil
    ) {
        computed(key, format, summary, get: { .some($0[keyPath: property]) }, set: { $0[keyPath: property] = $1 })
        requiredKeys.append(key)
    }

    package mutating func sparse<Value: Equatable & Sendable>(
        _ key: String, _ property: Property<Value>, _ format: JSONFormat<Value>, _ summary: String? = nil
    ) {
        guard let omitted: Value = blank?[keyPath: property] else { preconditionFailure("\(key) needs a blank") }
        computed(
            key, format, summary, get: { $0[keyPath: property] == omitted ? nil : $0[keyPath: property] },
            set: { $0[keyPath: property] = $1 })
    }

    package mutating func derived<Value>(
        _ key: String, _ format: JSONFormat<Value>, _ summary: String? = nil, get: @escaping @Sendable (Root) -> Value
    ) {
        computed(key, format, summary, get: { .some(get($0)) })
        requiredKeys.append(key)
    }

    /// The general row. The field is left out if `get` returns nil, and `set` is called if the input has the field.
    package mutating func computed<Value>(
        _ key: String, _ format: JSONFormat<Value>, _ summary: String? = nil, get: @escaping @Sendable (Root) -> Value?,
        set: (@Sendable (inout Root, Value) -> Void)? = nil
    ) {
        declare(key, schema: summary.map { format.schema.setting(["description": .string($0)]) } ?? format.schema)
        writers.append { root, fields in
            if let value = get(root) { fields.append(key, format.write(value)) }
        }
        guard let set else { return }
        check { root, reader throws(JSONMismatch) in
            if let value = try reader.optional(key, format) { set(&root, value) }
        }
    }

    /// Includes the fields of another object in this one.
    package mutating func inline<Value>(_ property: Property<Value>, _ format: JSONFormat<Value>) {
        requiredKeys += JSONSchema.requiredKeys(of: format.schema)
        inline(format) { .some($0[keyPath: property]) }
        check { root, reader throws(JSONMismatch) in
            root[keyPath: property] = try format.read(.object(reader.fields))
        }
    }

    /// Includes fields that are present or absent as a group.
    package mutating func inline<Value>(ifPresent property: Property<Value?>, _ format: JSONFormat<Value>) {
        let keys: [String] = JSONSchema.properties(of: format.schema).map(\.name)
        inline(format) { $0[keyPath: property] }
        check { root, reader throws(JSONMismatch) in
            if keys.contains(where: reader.has) { root[keyPath: property] = try format.read(.object(reader.fields)) }
        }
    }

    /// Includes fields that are only written.
    package mutating func inline<Value>(_ format: JSONFormat<Value>, get: @escaping @Sendable (Root) -> Value?) {
        for property in JSONSchema.properties(of: format.schema) { declare(property.name, schema: property.value) }
        writers.append { root, fields in
            for field in get(root).map(format.write)?.object?.members ?? [] { fields.append(field.name, field.value) }
        }
    }

    /// Checks or completes the value after the rows above have been read.
    package mutating func check(_ check: @escaping Check) { readers.append(check) }

    private mutating func declare(_ key: String, schema: JSONValue) {
        precondition(schemas[key] == nil, "the key \(key) is declared twice")
        schemas.append(key, schema)
    }

    package func format(titled title: String) -> JSONFormat<Root> {
        let schema: JSONValue = JSONSchema.object(title, properties: schemas, required: requiredKeys)
        let read: JSONFormat<Root>.Read = { json throws(JSONMismatch) in
            guard var root = blank else { throw JSONMismatch("\(title) is declared for output only") }
            let reader: JSONReader = try .init(json, options: options)
            if rejectsUnknownKeys { try reader.rejectKeys(otherThan: keys) }
            for read in readers { try read(&root, reader) }
            return root
        }
        return JSONFormat("an object", schema: schema, read: read) { root in
            var fields: JSONObject = .init()
            for write in writers { write(root, &fields) }
            return .object(fields)
        }
    }
}

extension JSONFormat where Value: Sendable {
    /// An object with the declared fields.
    ///
    /// - Parameters:
    ///   - title: The name of the document in schemas and in the reference.
    ///   - blank: The value that reading starts with. It provides the defaults.
    package static func object(
        _ title: String, blank: Value, _ declare: (inout FieldTable<Value>) -> Void
    ) -> JSONFormat<Value> {
        var table: FieldTable<Value> = .init(blank: blank)
        declare(&table)
        return table.format(titled: title)
    }

    /// An object that only other programs read, such as the dashboard. Its rows are `derived` or `computed`.
    package static func output(_ title: String, _ declare: (inout FieldTable<Value>) -> Void) -> JSONFormat<Value> {
        var table: FieldTable<Value> = .init(blank: nil)
        declare(&table)
        return table.format(titled: title)
    }
}
