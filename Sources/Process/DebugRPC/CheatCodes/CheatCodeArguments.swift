import JSON
import Primitives

/// A storage slot or its value: a number, or up to 32 bytes in hex.
func looseWord(_ value: JSONValue) throws(JSONMismatch) -> UInt256 {
    if case .number = value { return try looseWideQuantity(value) }
    return try storageKeyArgument(value).slot
}
