import Crypto
package import JSON
package import Primitives

// The parts that several formats of this module share.

extension JSONFormat {
    /// For a value that is nil while its key is absent. Null is not accepted.
    static func optional<Wrapped>(_ format: JSONFormat<Wrapped>) -> JSONFormat<Value> where Value == Wrapped? {
        JSONFormat(format.expected, schema: format.schema, read: format.read) { $0.map(format.write) ?? .null }
    }

    func written(as write: @escaping Write) -> JSONFormat<Value> {
        JSONFormat(expected, schema: schema, read: read, write: write)
    }

    /// The same format with another reader, which usually accepts a short form and passes the rest to this one.
    func reading(
        _ read: @escaping @Sendable (JSONValue, JSONFormat<Value>) throws(JSONMismatch) -> Value
    ) -> JSONFormat<Value> {
        JSONFormat(expected, schema: [:], read: { json throws(JSONMismatch) in try read(json, self) }, write: write)
    }

    /// Errors do not show the value, because it may be a private key that is only slightly wrong.
    package var concealed: JSONFormat<Value> {
        reading { json, format throws(JSONMismatch) in
            do throws(JSONMismatch) { return try format.read(json) } catch {
                guard case .wrong(let expected, _) = error.problem else { throw error }
                throw JSONMismatch(.wrong(expected: expected, found: "an invalid value (not shown)"), at: error.path)
            }
        }.described(as: expected, schema: schema)
    }
}

extension JSONValue {
    /// Reads an object whose keys are data, in the order of its keys. An error names the key.
    func readEntries<Entry>(
        _ read: (String, JSONValue) throws(JSONMismatch) -> Entry
    ) throws(JSONMismatch) -> [Entry] {
        try JSONReader(self).fields.sortedFields.map { key, value throws(JSONMismatch) in
            do throws(JSONMismatch) { return try read(key, value) } catch { throw error.within(key) }
        }
    }
}

extension JSONFormat<UInt64> {
    static let unsigned: JSONFormat<UInt64> = .integer(in: 0...UInt64.max)
    static let percent: JSONFormat<UInt64> = .integer(in: 0...100)
}

extension JSONFormat<String> {
    static let trimmed: JSONFormat<String> = .word("a string", parse: { $0 }, write: { $0 })
}

extension JSONFormat<Address> {
    static let lowercaseAddress: JSONFormat<Address> = checksummedAddress.written { .string($0.hex) }
}

extension JSONFormat<NodePublicKey> {
    static let nodePublicKey: JSONFormat<NodePublicKey> = .scalar(
        "a P-256 public key: 0x and 128 hex digits, x then y, on the curve", schema: JSONSchema.text
    ) { json in
        guard let bytes = try? JSONFormat<Bytes>.code.read(json), bytes.count == 64 else { return nil }
        return try? NodePublicKey(checking: bytes)
    } write: {
        .string($0.bytes.hex)
    }
}

extension JSONFormat where Value: Hashable & Sendable {
    /// For a value in an owner-only file.
    package var secret: JSONFormat<Secret<Value>> { concealed.map({ Secret($0) }, back: { $0.revealed }) }
}
