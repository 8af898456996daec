package import Primitives

// The formats of single values in documents that programs write.

extension JSONFormat<JSONValue> {
    /// Any value, for one that is only passed on.
    package static let any: JSONFormat<JSONValue> = .scalar("any value", schema: [:], parse: { $0 }, write: { $0 })
}

extension JSONFormat<Void> {
    /// The result of a method that returns nothing.
    package static let null: JSONFormat<Void> = constant(.null)

    /// A value that is always the same, such as the result `true` or a version number.
    package static func constant(_ value: JSONValue) -> JSONFormat<Void> {
        let schema: JSONValue = value.isNull ? JSONSchema.null : ["const": value]
        return .scalar(value.summary, schema: schema, parse: { $0 == value ? () : nil }, write: { value })
    }
}

extension JSONFormat<String> {
    package static let string: JSONFormat<String> = .text("a string", parse: { $0 }, write: { $0 })
}

extension JSONFormat<Bool> {
    package static let bool: JSONFormat<Bool> = .scalar(
        "true or false", schema: JSONSchema.boolean, parse: { $0.bool }, write: { .bool($0) })
}

extension JSONFormat<Double> {
    package static let fraction: JSONFormat<Double> = .scalar(
        "a number", schema: ["type": "number"], parse: { $0.double }, write: { .fraction($0) })
}

extension JSONFormat where Value: FixedWidthInteger & Sendable {
    /// A JSON number.
    package static var integer: JSONFormat<Value> {
        .scalar(
            Value.isSigned ? "an integer" : "a non-negative integer", schema: ["type": "integer"],
            parse: { $0.int64.flatMap(Value.init(exactly:)) ?? $0.unsigned.flatMap(Value.init(exactly:)) },
            write: { .integer($0) })
    }
}

extension JSONFormat<UInt64> {
    package static let quantity: JSONFormat<UInt64> = .scalar(
        UInt64.form, schema: JSONSchema.quantity, parse: { $0.unsigned }, write: { .quantity($0) })
}

extension JSONFormat<Int> {
    /// A count, which is never negative.
    package static let quantity: JSONFormat<Int> = .scalar(
        "a hex number below 2^63", schema: JSONSchema.quantity, parse: { $0.unsigned.flatMap(Int.init(exactly:)) },
        write: { .quantity(UInt64($0)) })
}

extension JSONFormat<UInt256> {
    package static let quantity: JSONFormat<UInt256> = .text(
        UInt256.form, schema: JSONSchema.quantity, parse: { $0.utf8.count > 2 ? UInt256(hexText: $0) : nil },
        write: { $0.quantity })

    package static let decimal: JSONFormat<UInt256> = .text(
        "decimal digits in a string", schema: ["type": "string", "pattern": "^[0-9]+$"],
        parse: { try? UInt256(decimal: $0) }, write: { $0.description })
}

extension JSONFormat<Address> {
    /// It is written in lower case, and read in any case.
    package static let address: JSONFormat<Address> = .text(
        Address.form, schema: JSONSchema.address, parse: { Address(hexText: $0) }, write: { $0.hex })
}

extension JSONFormat<Hash32> {
    package static let hash: JSONFormat<Hash32> = .text(
        Hash32.form, schema: JSONSchema.hash, parse: { Hash32(hexText: $0) }, write: { $0.hex })
}

extension JSONFormat<Bytes> {
    package static let data: JSONFormat<Bytes> = .text(
        Bytes.form, schema: JSONSchema.bytes, parse: { Bytes(hexText: $0) }, write: { $0.hex })
}

extension JSONFormat where Value: RLPDecodable & RLPEncodable & Sendable {
    /// The value's RLP in hex.
    package static var rlp: JSONFormat<Value> {
        JSONFormat<Bytes>.data.map { bytes throws(JSONMismatch) in
            do throws(RLPError) { return try Value(rlp: bytes) } catch { throw JSONMismatch("invalid RLP: \(error)") }
        } back: {
            $0.rlp
        }
    }
}

extension JSONFormat where Value: Sendable {
    /// One of `choices`, by its exact name.
    package static func choice(among choices: [Value], by name: @escaping @Sendable (Value) -> String) -> JSONFormat<
        Value
    > {
        let names: [String] = choices.map(name)
        return .text(
            "one of \(names.joined(separator: ", "))", schema: ["type": "string", "enum": .texts(names)],
            parse: { names.firstIndex(of: $0).map { choices[$0] } }, write: name)
    }
}

extension JSONFormat where Value: RawRepresentable<String> & CaseIterable & Sendable {
    package static var choice: JSONFormat<Value> { choice(among: Array(Value.allCases)) { $0.rawValue } }
}
