package import Primitives

// Readers of JSON-RPC arguments. They are as strict as geth and use its wording, because libraries match on it.

package func textArgument(_ value: JSONValue) throws(JSONMismatch) -> String {
    guard let text = value.string else { throw JSONMismatch("expected a string, found \(value.kind)") }
    return text
}

/// The hex digits of a JSON string after 0x.
package func hexDigitsArgument(_ value: JSONValue) throws(JSONMismatch) -> Substring.UTF8View {
    guard let text = value.string else { throw JSONMismatch("expected a hex string, found \(value.kind)") }
    guard !text.isEmpty else { throw JSONMismatch("empty hex string") }
    guard text.hasPrefix("0x") || text.hasPrefix("0X") else { throw JSONMismatch("hex string without 0x prefix") }
    return text.dropFirst(2).utf8
}

/// Bytes in hex: an even number of digits.
package func dataArgument(_ value: JSONValue) throws(JSONMismatch) -> Bytes {
    let digits = try hexDigitsArgument(value)
    guard let bytes = value.string.flatMap(Bytes.init(hexText:)) else {
        let isHex = digits.allSatisfy { hexValue($0) != nil }
        throw JSONMismatch(isHex ? "hex string of odd length" : "invalid hex string")
    }
    return bytes
}

package func addressArgument(_ value: JSONValue) throws(JSONMismatch) -> Address {
    let bytes = try dataArgument(value)
    guard bytes.count == 20 else {
        throw JSONMismatch("hex string has length \(2 * bytes.count), want 40 for address")
    }
    return Address(bytes)
}

package func hashArgument(_ value: JSONValue) throws(JSONMismatch) -> Hash32 {
    let bytes = try dataArgument(value)
    guard bytes.count == 32 else {
        throw JSONMismatch("hex string has length \(2 * bytes.count), want 64 for hash")
    }
    return Hash32(bytes)
}

/// A hex number of at most `digitsMax` digits, without leading zeros, as big-endian bytes.
private func numberArgument(_ value: JSONValue, digitsMax: Int) throws(JSONMismatch) -> Bytes {
    let digits = try hexDigitsArgument(value)
    guard let first = digits.first else { throw JSONMismatch("hex string \"0x\"") }
    guard first != UInt8(ascii: "0") || digits.count == 1 else {
        throw JSONMismatch("hex number with leading zero digits")
    }
    guard digits.count <= digitsMax else { throw JSONMismatch("hex number > \(4 * digitsMax) bits") }
    var bytes = Bytes()
    var isHigh = digits.count.isMultiple(of: 2)
    for digit in digits {
        guard let nibble = hexValue(digit) else { throw JSONMismatch("invalid hex string") }
        if isHigh || bytes.isEmpty { bytes.append(0) }
        bytes[bytes.count - 1] = bytes[bytes.count - 1] << 4 | nibble
        isHigh.toggle()
    }
    return bytes
}

/// A hex number of 64 bits.
package func quantityArgument(_ value: JSONValue) throws(JSONMismatch) -> UInt64 {
    try numberArgument(value, digitsMax: 16).reduce(0) { $0 << 8 | UInt64($1) }
}

/// A whole number, as a JSON number or a hex quantity.
package func countArgument(_ value: JSONValue) throws(JSONMismatch) -> Int {
    guard case .number = value else { return Int(clamping: try quantityArgument(value)) }
    guard let number = value.int64, number >= 0 else { throw JSONMismatch("expected a non-negative integer") }
    return Int(number)
}

/// A hex number of 256 bits.
package func wideQuantityArgument(_ value: JSONValue) throws(JSONMismatch) -> UInt256 {
    UInt256(bigEndian: try numberArgument(value, digitsMax: 64))
}

/// As tools write numbers to such nodes: 1, "1", "0x1" and "0x01".
package func looseWideQuantity(_ value: JSONValue) throws(JSONMismatch) -> UInt256 {
    var decimal = value.string.flatMap { !$0.isEmpty && $0.allSatisfy(\.isWholeNumber) ? $0 : nil }
    if case .number(let digits) = value { decimal = String(digits) }
    if let digits = decimal {
        guard let number = try? UInt256(decimal: digits) else {
            throw JSONMismatch(
                "expected an integer from 0 to 2^256 - 1, found \(digits.prefix(JSONValue.echoedTextMax))")
        }
        return number
    }
    let digits = value.string.flatMap { $0.hasPrefix("0x") ? $0.dropFirst(2) : nil }
    guard let digits, digits.count > 1, digits.first == "0" else { return try wideQuantityArgument(value) }
    let significant = digits.drop { $0 == "0" }
    return try wideQuantityArgument(.string("0x" + (significant.isEmpty ? "0" : significant)))
}

/// A storage key: up to 32 bytes, also with an odd number of digits, and whether it was written out in full.
package func storageKeyArgument(_ value: JSONValue) throws(JSONMismatch) -> (slot: UInt256, isFull: Bool) {
    guard let text = value.string else {
        throw JSONMismatch("unable to decode storage key: expected a hex string, found \(value.kind)")
    }
    let digits = text.hasPrefix("0x") || text.hasPrefix("0X") ? text.dropFirst(2).utf8 : text[...].utf8
    guard digits.count <= 64 else {
        throw JSONMismatch(
            "storage key too long (want at most 32 bytes): \"\(text.prefix(JSONValue.echoedTextMax))\"")
    }
    var bytes = Bytes(repeating: 0, count: 32)
    for (place, digit) in digits.reversed().enumerated() {
        guard let nibble = hexValue(digit) else {
            throw JSONMismatch("unable to decode storage key: invalid hex string")
        }
        bytes[31 - place / 2] |= place.isMultiple(of: 2) ? nibble : nibble << 4
    }
    return (UInt256(bigEndian: bytes), digits.count >= 63)
}

package func booleanArgument(_ value: JSONValue) throws(JSONMismatch) -> Bool {
    guard let flag = value.bool else { throw JSONMismatch("expected true or false, found \(value.kind)") }
    return flag
}
