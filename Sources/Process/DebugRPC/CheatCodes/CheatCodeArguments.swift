import JSON
import Primitives
import RPCServer

/// Clients write these numbers in both ways.
func looseQuantity(_ value: JSONValue) throws(JSONMismatch) -> UInt64 {
    guard let number = try looseWideQuantity(value).asUInt64 else { throw JSONMismatch("expected a value below 2^64") }
    return number
}

/// A timestamp, or anvil's {timestamp, blocks}.
func miningOptions(_ value: JSONValue) throws(JSONMismatch) -> (timestamp: UInt64?, blocks: UInt64) {
    guard let object = value.object else { return (try looseQuantity(value), 1) }
    return (try member(object, "timestamp", looseQuantity), try member(object, "blocks", looseQuantity) ?? 1)
}

/// A storage slot or its value: a number, or up to 32 bytes in hex.
func looseWord(_ value: JSONValue) throws(JSONMismatch) -> UInt256 {
    if case .number = value { return try looseWideQuantity(value) }
    return try storageKeyArgument(value).slot
}
