import Primitives

/// An optional value as an RLP list of no or one item, where zero is a value too.
struct OptionalItem<Value: RLPEncodable & RLPDecodable>: RLPEncodable, RLPDecodable {
    let value: Value?

    init(_ value: Value?) { self.value = value }

    func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in if let value { list.append(value) } }
    }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list = try decoder.list()
        value = list.isAtEnd ? nil : try Value(from: &list)
        try list.finish()
    }
}
