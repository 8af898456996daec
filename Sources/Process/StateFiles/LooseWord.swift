package import JSON
package import Primitives

/// A storage slot or its value: a number, or up to 32 bytes in hex.
package func looseWord(_ value: JSONValue) throws(JSONMismatch) -> UInt256 {
    if case .number = value { return try looseWideQuantity(value) }
    return try storageKeyArgument(value).slot
}
