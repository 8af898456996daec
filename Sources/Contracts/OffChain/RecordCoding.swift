package import Primitives

// Messages and records are RLP lists of their fields.

extension RLPEncoder {
    package mutating func fields<each Field: RLPEncodable>(_ fields: repeat each Field) {
        var contents = RLPEncoder(capacity: 256)
        repeat (each fields).encode(into: &contents)
        list { $0.appendRaw(contents.bytes) }
    }

    /// One case of a value that has several.
    package mutating func variant<each Field: RLPEncodable>(_ kind: UInt64, _ fields: repeat each Field) {
        var contents = RLPEncoder(capacity: 256)
        contents.fields(repeat each fields)
        list { encoder in
            encoder.append(kind)
            encoder.appendRaw(contents.bytes)
        }
    }
}

extension RLPDecoder {
    package mutating func fields<each Field: RLPDecodable>() throws(RLPError) -> (repeat each Field) {
        var contents = try list()
        let fields = (repeat try (each Field)(from: &contents))
        try contents.finish()
        return fields
    }

    /// Passes the fields to an initializer or to the case of an enumeration.
    package mutating func make<Value, each Field: RLPDecodable>(_ make: (repeat each Field) -> Value) throws(RLPError)
        -> Value
    {
        var contents = try list()
        let value = make(repeat try (each Field)(from: &contents))
        try contents.finish()
        return value
    }

    /// The kind of a value with several cases, and a decoder for its fields.
    package mutating func variant() throws(RLPError) -> (kind: UInt64, contents: RLPDecoder) {
        var contents = try list()
        let kind = try contents.uint64()
        let rest = RLPDecoder(try contents.rawItem())
        try contents.finish()
        return (kind, rest)
    }
}

/// An array or an optional value as a field.
package struct CodedList<Element: RLPCodable>: RLPCodable {
    package let elements: [Element]

    private static var countMax: Int { 4_096 }

    package init(_ elements: [Element]) { self.elements = elements }

    package init(_ element: Element?) { elements = element.map { [$0] } ?? [] }

    package func encode(into encoder: inout RLPEncoder) { encoder.append(list: elements) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        elements = try decoder.array(of: Element.self, max: Self.countMax)
    }
}

/// An enumeration that is stored as its raw value.
package protocol CodedChoice: RLPCodable, RawRepresentable where RawValue == UInt64 {}

extension CodedChoice {
    package func encode(into encoder: inout RLPEncoder) { encoder.append(rawValue) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let number = try decoder.uint64()
        guard let choice = Self(rawValue: number) else { throw .unknownKind(number, of: "\(Self.self)") }
        self = choice
    }
}

extension RLPError {
    package static func unknownKind(_ kind: UInt64, of type: String) -> RLPError {
        .invalidValue(at: 0, "\(type) has no kind \(kind)")
    }
}

/// A last field that a record may lack.
package struct TrailingField<Value: RLPEncodable & RLPDecodable>: RLPEncodable, RLPDecodable {
    package let value: Value?

    package init(_ value: Value?) { self.value = value }

    package func encode(into encoder: inout RLPEncoder) { value?.encode(into: &encoder) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        value = decoder.isAtEnd ? nil : try Value(from: &decoder)
    }
}
