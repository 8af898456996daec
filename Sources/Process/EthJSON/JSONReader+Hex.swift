import JSON

// Every scalar of a block is a hex string, so its Swift type determines its format. These functions are specialized for
// each type, which a call through a `JSONFormat` is not, and a block has thousands of fields.
extension JSONReader {
    /// - Parameter alias: The name that some nodes give to the same field.
    func optional<Value: HexReadable>(_ key: String, or alias: String? = nil) throws(JSONMismatch) -> Value? {
        guard let json = fields[key], !json.isNull else {
            guard let alias else { return nil }
            return try optional(alias)
        }
        guard case .string(let text) = json, let value = Value(hexText: text) else {
            throw mismatch(key, expected: Value.form)
        }
        return value
    }

    func required<Value: HexReadable>(_ key: String, or alias: String? = nil) throws(JSONMismatch) -> Value {
        guard let value: Value = try optional(key, or: alias) else { throw mismatch(key, expected: Value.form) }
        return value
    }
}
