package import JSON
package import Primitives
package import RPCServer

/// Clients write these numbers in both ways.
func looseQuantity(_ value: JSONValue) throws(ArgumentError) -> UInt64 {
    guard let number = try looseWideQuantity(value).asUInt64 else { throw ArgumentError("expected a value below 2^64") }
    return number
}

/// As tools write numbers to such nodes: 1, "1", "0x1" and "0x01".
package func looseWideQuantity(_ value: JSONValue) throws(ArgumentError) -> UInt256 {
    var decimal = value.string.flatMap { !$0.isEmpty && $0.allSatisfy(\.isWholeNumber) ? $0 : nil }
    if case .number(let digits) = value { decimal = String(digits) }
    if let digits = decimal {
        guard let number = try? UInt256(decimal: digits) else {
            throw ArgumentError(
                "expected an integer from 0 to 2^256 - 1, found \(digits.prefix(RPCError.echoedTextMax))")
        }
        return number
    }
    let digits = value.string.flatMap { $0.hasPrefix("0x") ? $0.dropFirst(2) : nil }
    guard let digits, digits.count > 1, digits.first == "0" else { return try wideQuantityArgument(value) }
    let significant = digits.drop { $0 == "0" }
    return try wideQuantityArgument(.string("0x" + (significant.isEmpty ? "0" : significant)))
}

/// A timestamp, or anvil's {timestamp, blocks}.
func miningOptions(_ value: JSONValue) throws(ArgumentError) -> (timestamp: UInt64?, blocks: UInt64) {
    guard let object = value.object else { return (try looseQuantity(value), 1) }
    return (try member(object, "timestamp", looseQuantity), try member(object, "blocks", looseQuantity) ?? 1)
}

/// A storage slot or its value: a number, or up to 32 bytes in hex.
func looseWord(_ value: JSONValue) throws(ArgumentError) -> UInt256 {
    if case .number = value { return try looseWideQuantity(value) }
    return try storageKeyArgument(value).slot
}
