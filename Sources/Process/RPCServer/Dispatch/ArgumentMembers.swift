package import JSON
import Primitives

// Members of objects that callers give, read one by one. Every failure names the member.

/// The member of that name, read by `read`; nil where it is missing or null.
package func member<Value>(
    _ object: JSONObject, _ name: String, _ read: (JSONValue) throws(JSONMismatch) -> Value
) throws(JSONMismatch) -> Value? {
    guard let value = object[name], !value.isNull else { return nil }
    do {
        return try read(value)
    } catch {
        throw JSONMismatch("\(name): \(error.description)")
    }
}

/// The elements of the array of that name; nil where it is missing or null.
package func optionalElements<Value>(
    _ object: JSONObject, _ name: String, _ read: (JSONValue) throws(JSONMismatch) -> Value
) throws(JSONMismatch) -> [Value]? {
    try member(object, name) { value throws(JSONMismatch) in
        guard let elements = value.array else { throw JSONMismatch("expected an array, found \(value.kind)") }
        var values: [Value] = []
        values.reserveCapacity(elements.count)
        for element in elements { values.append(try read(element)) }
        return values
    }
}

/// The elements of the array of that name; none where it is missing or null.
package func elements<Value>(
    _ object: JSONObject, _ name: String, _ read: (JSONValue) throws(JSONMismatch) -> Value
) throws(JSONMismatch) -> [Value] {
    try optionalElements(object, name, read) ?? []
}

/// The member of that name of an object, which must be there.
package func required<Value>(
    _ value: JSONValue, _ name: String, _ read: (JSONValue) throws(JSONMismatch) -> Value
) throws(JSONMismatch) -> Value {
    guard let found = try member(try objectArgument(value), name, read) else {
        throw JSONMismatch("\(name) is missing")
    }
    return found
}

package func objectArgument(_ value: JSONValue) throws(JSONMismatch) -> JSONObject {
    guard let object = value.object else { throw JSONMismatch("expected an object, found \(value.kind)") }
    return object
}
