public import Primitives

/// An event with the Swift types of its fields: the one declaration for emitting it and for reading its logs.
///
///     static let transfer = ContractEvent<Address, Address, UInt256>(
///         "Transfer", .indexed("from"), .indexed("to"), .plain("value"))
public struct ContractEvent<each Field: ABICodable>: Sendable {
    public let declaration: ABIEvent
    /// The first topic of its logs.
    public let topic: Hash32

    public init(_ name: String, _ fields: repeat EventField<each Field>) {
        var declared: [ABIEvent.Field] = []
        repeat declared.append((each fields).declaration)
        declaration = ABIEvent(name, fields: declared)
        topic = declaration.topic
    }

    /// The fields of a log in the order of their declaration, or nil if the log is of another event.
    ///
    /// - Throws: If the log has this event's topic but not its fields. An indexed `bytes` or `string` field also
    ///   throws, because the log holds only its hash.
    public func decode(topics: [Hash32], data: Bytes) throws(ABIError) -> (repeat each Field)? {
        guard topics.first == topic else { return nil }
        var values = DecodedValues(try declaration.values(topics: topics.dropFirst(), data: data))
        return (repeat try values.next(as: (each Field).self))
    }

    /// The fields in the data of a log that is known to be of this event. The indexed fields are returned as zero.
    public func decode(data: Bytes) throws(ABIError) -> (repeat each Field) {
        let zeros = declaration.fields.filter(\.isIndexed).map { _ in Hash32.zero }
        var values = DecodedValues(try declaration.values(topics: zeros[...], data: data))
        return (repeat try values.next(as: (each Field).self))
    }
}

/// A field of an event, and whether clients can search by it.
public struct EventField<Value: ABICodable>: Sendable {
    let declaration: ABIEvent.Field

    public static func indexed(_ name: String) -> EventField {
        EventField(declaration: ABIEvent.Field(ABIParameter(name, Value.abiType), isIndexed: true))
    }

    public static func plain(_ name: String) -> EventField {
        EventField(declaration: ABIEvent.Field(ABIParameter(name, Value.abiType), isIndexed: false))
    }
}

extension ABIEvent {
    /// One value for each field, the indexed ones from `topics` and the others from `data`.
    fileprivate func values(topics: ArraySlice<Hash32>, data: Bytes) throws(ABIError) -> [ABIValue] {
        let (indexedFields, plainFields) = (fields.filter(\.isIndexed), fields.filter { !$0.isIndexed })
        let words = topics.flatMap(\.bytes)
        var indexed = try ABIValue.decode(words[...], as: indexedFields.map(\.parameter.type))[...]
        var plain = try ABIValue.decode(data[...], as: plainFields.map(\.parameter.type))[...]
        return fields.map { $0.isIndexed ? indexed.removeFirst() : plain.removeFirst() }
    }
}
