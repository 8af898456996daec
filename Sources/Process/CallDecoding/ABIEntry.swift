import ABI
import Crypto
import JSON
import Primitives

/// A function, event or error of a contract's ABI.
struct ABIEntry: Hashable, Sendable {
    enum Kind: String, Sendable {
        case function, event, error
    }

    struct Field: Hashable, Sendable {
        let name: String
        /// As it is written in a signature.
        let type: String
        var isIndexed = false
    }

    let kind: Kind
    let name: String
    let inputs: [Field]
    var outputs: [Field] = []

    var signature: String { name + inputs.typeList }

    /// The first topic of an event; the selector of a function or an error.
    var identifier: Bytes { Bytes(keccak256(Bytes(signature.utf8)).bytes.prefix(kind == .event ? 32 : 4)) }

    /// Decodes call data or revert data, which starts with the selector. Nil if it does not match the inputs.
    func decode(_ data: Bytes) -> DecodedEntry? {
        inputs.decode(data.dropFirst(4)).map { DecodedEntry(entry: self, arguments: $0) }
    }

    /// Decodes a log. Nil if it does not match the inputs.
    func decode(topics: [Hash32], data: Bytes) -> DecodedEntry? {
        guard topics.count == 1 + inputs.count(where: \.isIndexed),
            var plain = inputs.filter({ !$0.isIndexed }).decode(data[...])?[...]
        else { return nil }
        var topics = topics.dropFirst()
        let arguments = inputs.compactMap { $0.isIndexed ? $0.decode(topic: topics.removeFirst()) : plain.popFirst() }
        return arguments.count == inputs.count ? DecodedEntry(entry: self, arguments: arguments) : nil
    }
}

extension ABIEntry.Field {
    fileprivate func decode(topic: Hash32) -> DecodedArgument? {
        // The topic of a string, bytes, an array or a tuple is only its hash.
        guard ABIType.elementaryTypes[type]?.isDynamic == false else {
            return DecodedArgument(field: self, value: .fixedBytes(topic.bytes))
        }
        return [self].decode(topic.bytes[...])?.first
    }
}

extension [ABIEntry.Field] {
    var typeList: String { "(" + map(\.type).joined(separator: ",") + ")" }

    /// Nil if `data` does not encode these fields, or if a type is not supported.
    func decode(_ data: ArraySlice<UInt8>) -> [DecodedArgument]? {
        guard let types = ABIType.list(parsing: typeList), types.count == count,
            let values = ABIValue.displayed(data, as: types)
        else { return nil }
        return zip(self, values).map { DecodedArgument(field: $0, value: $1) }
    }
}

/// A call, a log or revert data that matches an entry.
struct DecodedEntry {
    let entry: ABIEntry
    let arguments: [DecodedArgument]

    var name: String { entry.name.escapingControls() }
    var text: String { "\(name)(\(arguments.text))" }
    var json: JSONValue {
        ["name": .string(entry.name), "signature": .string(entry.signature), "arguments": arguments.json]
    }
}

struct DecodedArgument {
    let field: ABIEntry.Field
    let value: ABIValue
}

extension [DecodedArgument] {
    var text: String {
        map { $0.field.name.isEmpty ? $0.value.literal : "\($0.field.name.escapingControls()): \($0.value.literal)" }
            .joined(separator: ", ")
    }

    var json: JSONValue {
        .array(map { ["name": .string($0.field.name), "type": .string($0.field.type), "value": $0.value.json] })
    }
}
