import Primitives

/// Reads the fields of one JSON object by their formats. Every error names the path of the field.
///
/// A `FieldTable` reads through this type. Use it directly only for the formats of other programs.
package struct JSONReader: Sendable {
    package struct Options: OptionSet, Sendable {
        package let rawValue: UInt8

        package init(rawValue: UInt8) {
            self.rawValue = rawValue
        }

        /// A null is passed to the field's format. By default, it counts as a missing field.
        package static let readsNull: Options = .init(rawValue: 1)
        /// Keys match in any letter case, as they do for programs in Go.
        package static let ignoresKeyCase: Options = .init(rawValue: 2)
    }

    package let fields: JSONObject
    /// The path of this object, which errors start with.
    package let path: String
    private let options: Options

    package init(_ value: JSONValue, at path: String = "", options: Options = []) throws(JSONMismatch) {
        guard let fields = value.object else { throw JSONMismatch(expected: "an object", found: value, at: path) }
        (self.fields, self.path, self.options) = (fields, path, options)
    }

    package func required<Value>(_ key: String, _ format: JSONFormat<Value>) throws(JSONMismatch) -> Value {
        guard let value = try optional(key, format) else { throw mismatch(key, expected: format.expected) }
        return value
    }

    package func optional<Value>(_ key: String, _ format: JSONFormat<Value>) throws(JSONMismatch) -> Value? {
        try optional(key, with: format.read)
    }

    /// For a value that has a reader but no format.
    package func optional<Value>(
        _ key: String, with read: (JSONValue) throws(JSONMismatch) -> Value
    ) throws(JSONMismatch) -> Value? {
        guard let field = field(key) else { return nil }
        do { return try read(field.value) } catch { throw error.within(path(of: key)) }
    }

    /// The items of an array, or nil if the field is missing.
    package func items<Item>(
        _ key: String, _ read: (JSONValue) throws(JSONMismatch) -> Item
    ) throws(JSONMismatch) -> [Item]? {
        try optional(key) { value throws(JSONMismatch) in try value.readItems(read) }
    }

    /// A reader for a nested object, with the same options.
    package func object(_ key: String) throws(JSONMismatch) -> JSONReader? {
        guard let field = field(key) else { return nil }
        return try JSONReader(field.value, at: path(of: key), options: options)
    }

    package func has(_ key: String) -> Bool { field(key) != nil }

    /// The path of a field, with the key spelled as in the document.
    package func path(of key: String) -> String { JSONMismatch.join(path, field(key)?.name ?? key) }

    package func mismatch(_ key: String, expected: String) -> JSONMismatch {
        JSONMismatch(expected: expected, found: field(key)?.value ?? fields[key], at: path(of: key))
    }

    package func rejectKeys(otherThan known: [String]) throws(JSONMismatch) {
        guard let key = fields.members.map(\.name).filter({ !known.contains($0) }).min() else { return }
        let shown: String = String(key.prefix(JSONValue.echoedTextMax)).escapingControls()
        throw JSONMismatch(.unknownKey(known: known), at: JSONMismatch.join(path, shown))
    }

    private func field(_ key: String) -> JSONObject.Member? {
        func counts(_ value: JSONValue) -> Bool { !value.isNull || options.contains(.readsNull) }
        guard options.contains(.ignoresKeyCase) else {
            return fields[key].flatMap { counts($0) ? JSONObject.Member(key, $0) : nil }
        }
        // Of several spellings, the greatest counts, whatever their order in the file.
        let wanted: String = key.lowercased()
        return fields.members.reversed().filter { $0.name.lowercased() == wanted && counts($0.value) }.max {
            $0.name < $1.name
        }
    }
}

extension JSONValue {
    /// Reads each item of an array. An error names the item's index.
    package func readItems<Item>(
        max: Int = .max, _ read: (JSONValue) throws(JSONMismatch) -> Item
    ) throws(JSONMismatch) -> [Item] {
        guard let array else { throw JSONMismatch(expected: "an array", found: self) }
        guard array.count <= max else {
            throw JSONMismatch(expected: "an array of at most \(max.counted("item"))", found: self)
        }
        return try array.indices.map { index throws(JSONMismatch) in
            do throws(JSONMismatch) { return try read(array[index]) } catch { throw error.within("[\(index)]") }
        }
    }
}
