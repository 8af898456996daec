/// Why an answer is not the block, the transaction or the receipt that it should be.
public struct AnswerFault: Error, Hashable, Sendable, CustomStringConvertible {
    /// The member at fault, such as `transactions[2].accessList[0].address`; empty for the answer as a whole.
    public private(set) var field: String
    public let expected: String
    public let found: String

    public init(_ field: String = "", expected: String, found: String) {
        (self.field, self.expected, self.found) = (field, expected, found)
    }

    /// What was found is told in a few words of ours, a text in quotes and without characters that a terminal obeys.
    public init(_ field: String = "", expected: String, found value: JSONValue?) {
        let found = value?.string.map { String($0.prefix(JSONValue.echoedTextMax)).debugDescription }
        self.init(field, expected: expected, found: found ?? value?.kind ?? "nothing")
    }

    /// The same fault, seen from the object that has the faulty one as `member`.
    public func within(_ member: String) -> AnswerFault {
        var fault = self
        fault.field = field.isEmpty || field.hasPrefix("[") ? member + field : "\(member).\(field)"
        return fault
    }

    public var description: String {
        "\(field.isEmpty ? "the response" : field): expected \(expected), found \(found)"
    }
}

/// The members of an object in another node's answer, read one by one. Null is as good as absent, and nobody minds
/// members that we do not know.
public struct AnswerMembers {
    @usableFromInline let object: JSONObject

    public init(_ value: JSONValue) throws(AnswerFault) {
        guard let object = value.object else { throw AnswerFault(expected: "an object", found: value) }
        self.object = object
    }

    public subscript(name: String) -> JSONValue? {
        guard let value = object[name], !value.isNull else { return nil }
        return value
    }

    /// - Parameter other: The name that some nodes give to the same member.
    @inlinable public func optional<Value: HexReadable>(_ name: String, or other: String? = nil) throws(AnswerFault)
        -> Value?
    {
        guard let found = self[name] else {
            guard let other else { return nil }
            return try optional(other)
        }
        guard case .string(let text) = found, let value = Value(hexText: text) else {
            throw AnswerFault(name, expected: Value.form, found: found)
        }
        return value
    }

    @inlinable public func required<Value: HexReadable>(_ name: String, or other: String? = nil) throws(AnswerFault)
        -> Value
    {
        guard let value: Value = try optional(name, or: other) else {
            throw AnswerFault(name, expected: Value.form, found: object[name])
        }
        return value
    }

    /// The elements of the array of that name, each read by `read`; nil where there is none.
    @inlinable public func list<Element>(
        _ name: String, _ read: (JSONValue) throws(AnswerFault) -> Element
    ) throws(AnswerFault) -> [Element]? {
        guard let found = self[name] else { return nil }
        do throws(AnswerFault) {
            return try elements(of: found, read)
        } catch {
            throw error.within(name)
        }
    }
}

/// What `read` makes of each element of an array.
@inlinable public func elements<Element>(
    of value: JSONValue, _ read: (JSONValue) throws(AnswerFault) -> Element
) throws(AnswerFault) -> [Element] {
    guard let array = value.array else { throw AnswerFault(expected: "an array", found: value) }
    var elements: [Element] = []
    elements.reserveCapacity(array.count)
    for (index, element) in array.enumerated() {
        do throws(AnswerFault) {
            elements.append(try read(element))
        } catch {
            throw error.within("[\(index)]")
        }
    }
    return elements
}

extension HexReadable {
    /// An element of an array.
    @inlinable public init(json: JSONValue) throws(AnswerFault) {
        guard case .string(let text) = json, let value = Self(hexText: text) else {
            throw AnswerFault(expected: Self.form, found: json)
        }
        self = value
    }
}
